/** The metrics that only a replica has. Addresses and reasons are in its status; here they are only counted. */
import type { Status } from "@distkv/core"
import type { Exposition } from "./Exposition.ts"

export const writeReplicaMetrics = (out: Exposition, { members, ready, replica }: Status): void => {
  if (replica === undefined) return
  out.gauge(
    "replica_waiting",
    "1 while this replica lacks a cluster, a leader or a voter. distkv status says which.",
    replica.waiting === null ? 0 : 1
  )
  out.gauge(
    "replica_missing_addresses",
    "Discovered addresses that do not answer, and names without an address.",
    replica.missing.length
  )
  out.gauge("replica_other_clusters", "Other clusters that this replica can see.", replica.otherClusters.length)
  if (replica.expect === null) return
  out.gauge("cluster_expected_voters", "Voters that the cluster keeps, or is to be bootstrapped with.", replica.expect)
  out.gauge(
    "cluster_standby_learners",
    "Learners that may take a voter's place, without the silent ones.",
    members.filter(({ connected, healthy, standing }) => standing === "joining" && (healthy ?? connected) === true)
      .length
  )
  // A new replica replays the log, so its count would leap from 0 to that of the cluster.
  if (!ready.member) return
  out.counter(
    "cluster_automatic_changes_total",
    "Promotions, demotions and drops of members that the cluster's leaders have made by themselves.",
    replica.changeCount
  )
}
