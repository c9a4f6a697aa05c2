/** Adds the remaining time to live. */
import type { Entry } from "../domain/Entry.ts"
import type { Assembly } from "../node/Assembly.ts"

/** The parts of a node that a read of entries needs. */
export type ReadableNode = Pick<Assembly, "state" | "storeClock">

/** The entry with its time to live, if it is the present one of its key and has one. Throws `StorageFailed`. */
export const withTime = <E extends Entry>({ state, storeClock }: ReadableNode, entry: E): E => {
  const { machine, now, parts } = state
  const time = machine.ends.timeOf(entry.key, entry.modRevision)
  if (time === undefined) return entry
  const at = Math.max(now, parts.clock())
  // Heartbeats carry the time only once the leader has applied a timed key.
  storeClock.catchUp(machine.leases.clock, at)
  const left = Math.ceil(time.until - storeClock.time(at))
  return { ...entry, ttl: time.ttl, expiresInMs: Math.min(time.ttl, Math.max(0, left)) }
}
