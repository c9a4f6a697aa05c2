/** The Go tests that cannot apply. They are run all the same, and must end for the reason given here. */
import type { Difference } from "../Differences.ts"

export interface Exception {
  readonly tests: ReadonlyArray<string>
  readonly reason: string
  /** Matches the test's output. */
  readonly output: RegExp
  /** The difference that makes distkv fail. Without one, the test cannot pass here on a real etcd either. */
  readonly difference?: Difference
}

export const exceptions: ReadonlyArray<Exception> = [
  {
    tests: ["TestTLSGRPCRejectInsecureClient", "TestTLSGRPCAcceptSecureAll"],
    reason: "it needs TLS between etcd's peers",
    output: /judge: settings of etcd/
  },
  {
    tests: ["TestTLSReloadAtomicReplace", "TestTLSReloadCopy", "TestTLSReloadCopyIPOnly"],
    reason: "it replaces the certificates of etcd's peers",
    output: /open : no such file/
  },
  {
    tests: ["TestKVPutError", "TestV3StorageQuotaAPI", "TestV3LeaseCheckpoint"],
    reason: "it needs etcd's quota, or its checkpoints of leases",
    output: /judge: settings of etcd/
  },
  { tests: ["TestV3LeaseFailover"], reason: "it cuts a member off from its peers", output: /judge: cuts peers off/ },
  {
    tests: ["TestKVForLearner", "TestBalancerSupportLearner"],
    reason: "it adds a learner to etcd's cluster",
    output: /judge: changes members/
  },
  {
    tests: ["TestLeaseKeepAliveHandleFailure", "TestTxnReadRetry"],
    reason: "it always skips itself",
    output: /--- SKIP/
  },
  {
    tests: ["TestLeaseRenewLostQuorum"],
    reason: "it skips itself unless two members stop and start within two seconds",
    output: /waited too long for server stop and restart/
  },
  {
    tests: ["TestV3LeaseNegativeID"],
    reason: "it chooses lease ids below 1 and above 2^53",
    output: /InvalidArgument.*lease/,
    difference: "leaseIds"
  },
  {
    tests: ["TestKVLargeRequests"],
    reason: "it puts a value of 5 MiB",
    output: /^(?!.*#[02-9]: ).*#1: expected <nil>, got etcdserver: request is too large/s,
    difference: "writeSize"
  },
  {
    tests: ["TestWatchFragmentDisable"],
    reason: "it expects ten revisions of 1 MiB in one response",
    output: /expected 10 events with watch fragmentation, got 3/,
    difference: "joinedRevisions"
  },
  {
    tests: ["TestMaintenanceSnapshotErrorInflight"],
    reason: "it opens the database file of an etcd in its own process",
    output: /cannot open database/
  },
  {
    tests: ["TestMaintenanceSnapshotError"],
    reason: "it calls Snapshot",
    output: /Unimplemented/,
    difference: "snapshot"
  }
]
