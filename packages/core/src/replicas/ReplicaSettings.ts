/** Decides from a node's settings and its transport if it is a replica, and with which settings. */
import { Context, Duration, Result } from "effect"
import { platformSettings, replicaSettings, type SettingsInput, type Start, startSettings } from "../DistKvSettings.ts"
import type { ReplicaSettings } from "../raft/membership/ReplicaState.ts"
import * as Setting from "../Setting.ts"

const defaultExpect = 3
const defaultForgetAfterMs = 600_000
/** In election timeouts. */
const defaultReplaceAfter = 10
/** In election timeouts. A leader needs this long to tell a silent member from a late one. */
const shortestSilence = 2

const nonVoterWithoutPeers = "voter: false (DISTKV_VOTER) needs a secret, and peers or join, because such a member " +
  "never founds a cluster. Leave it out for a node that runs alone"

/** True in `distkv start`, whose voters keep their votes when they close, whatever `expect` is. */
export const KeepsVotes = Context.Reference<boolean>("@distkv/core/KeepsVotes", { defaultValue: () => false })

/** `start` as `Settings` has it. A replica awaits its cluster, which it finds by itself. */
export const plainStart = (start: SettingsInput["start"]): SettingsInput["start"] & (Start | undefined) =>
  (typeof start === "object" && start !== null && "peers" in start ? "await" : start) as Start | undefined

/** Checks the settings of a replica. Null if the node is none. Fails with the first flaw. */
export const resolveReplica = (
  input: SettingsInput,
  electionTimeout: Duration.Duration,
  hasSecret: boolean,
  hasBucket = false,
  keepsVotes = false
): Result.Result<ReplicaSettings | null, string> =>
  Result.gen(function*() {
    const start = typeof input.start === "object" && input.start !== null ? input.start : { join: [] }
    if ("peers" in start && "join" in start) return yield* Result.fail("start must have peers or join, not both")
    const given = "peers" in start ? { ...start, peers: start.peers ?? [] } : { expect: start.expect }
    const { expect, peers } = yield* Setting.resolve(startSettings, given, "start.")
    const times = yield* Setting.resolve(replicaSettings, input)
    const { voter, ...platform } = yield* Setting.resolve(platformSettings, input)
    const timeoutMs = Duration.toMillis(electionTimeout)
    for (const [name, time] of Object.entries(times)) {
      if (time !== null && Duration.toMillis(time) < shortestSilence * timeoutMs) {
        return yield* Result.fail(`${name} must be at least two election timeouts, ${shortestSilence * timeoutMs}ms`)
      }
    }
    const addresses = "peers" in start ? start.peers : start.join
    if (!voter && addresses.length === 0) return yield* Result.fail(nonVoterWithoutPeers)
    if (peers === null && !hasSecret) {
      if (!voter) return yield* Result.fail(nonVoterWithoutPeers)
      if (expect !== null) return yield* Result.fail("expect needs peers, or join and a secret for the transport")
      const [unused] =
        Object.entries({ ...times, ...platform, ...(hasBucket && { ephemeral: false }) }).find(([, one]) =>
          one !== null && one !== false
        ) ?? []
      return unused === undefined ? null : yield* Result.fail(`${unused} needs peers, or a secret for the transport`)
    }
    return {
      ...platform,
      voter,
      peers: addresses,
      mayFound: voter && peers !== null,
      expect: expect ?? (peers === null ? null : defaultExpect),
      mayShrink: !keepsVotes && !platform.ephemeral && (expect === null || expect < defaultExpect),
      replaceAfterMs: Duration.toMillis(times.replaceAfter ?? defaultReplaceAfter * timeoutMs),
      forgetAfterMs: Duration.toMillis(times.forgetAfter ?? defaultForgetAfterMs)
    }
  })
