/** The store's time on any node, and what it leaves of a time to live. */
import type { Entry } from "../domain/Entry.ts"
import type { Assembly } from "../node/Assembly.ts"
import { toStoreTime } from "../raft/leases/Downtime.ts"

/** The parts of a node that a read of entries needs. */
export type ReadableNode = Pick<Assembly, "state" | "storeClock">

/** The store's time, as far as this node knows it. */
export const readStoreTime = ({ state, storeClock }: ReadableNode): number => {
  const { machine: { leases }, now, parts } = state
  const at = Math.max(now, parts.clock())
  // Heartbeats carry the time only once the leader has applied a timed key.
  storeClock.catchUp(leases.clock, at)
  // Until a leader tells the time after a start, only this node's wall clock knows how long it was down.
  const noted = storeClock.isLive || !parts.countDowntime ? null : toStoreTime(leases, parts.wallClock())
  return Math.max(storeClock.time(at), noted ?? 0)
}

/** The entry with its time to live, if it is the present one of its key and has one. Throws `StorageFailed`. */
export const withTime = <E extends Entry>(node: ReadableNode, entry: E): E => {
  const time = node.state.machine.ends.timeOf(entry.key, entry.modRevision)
  if (time === undefined) return entry
  const left = Math.ceil(time.until - readStoreTime(node))
  return { ...entry, ttl: time.ttl, expiresInMs: Math.min(time.ttl, Math.max(0, left)) }
}
