/** Reads and guarded writes of entries. Keys are sent in the query, where a browser leaves `.` and `..` alone. */
import type { Bytes } from "../model/Value.ts"
import type { Entry, Listed } from "../model/Wire.ts"
import { status } from "../state/Monitor.ts"
import { writes } from "../state/Polling.ts"
import { call, hasCode, nullIf, type Options, type Query, Refused } from "./Http.ts"

/** Without a leader, the node's own copy is all there is. The page then says that it may be out of date. */
const read = <A>(query: Query, signal: AbortSignal): Promise<A> =>
  call("v1/kv", { ...query, consistency: status.value.cluster?.leader === null ? "stale" : undefined }, { signal })

export const list = (query: Query, signal: AbortSignal): Promise<Listed> => read(query, signal)

export const entryAt = (key: string, atRevision: number | undefined, signal: AbortSignal): Promise<Entry | null> =>
  read<Entry>({ key, atRevision }, signal).catch(nullIf("KeyNotFound"))

export interface Current {
  readonly entry: Entry | null
  /** A revision of the store at which this was true. */
  readonly revision: number
}

/** Transfers the value only if it differs from that of `last`. */
export const currentOf = async (key: string, last: Current | undefined, signal: AbortSignal): Promise<Current> => {
  const { entries: [found], revision } = await list({ prefix: key, limit: 1, keysOnly: true }, signal)
  if (found?.key !== key) return { entry: null, revision: Number(revision) }
  const known = found.modRevision === last?.entry?.modRevision
    ? last.entry
    : await entryAt(key, Number(revision), signal)
  return { entry: known === null ? null : { ...found, value: known.value }, revision: Number(revision) }
}

/** `base` is the revision that the key must still have, or null if it must not exist. */
const write = async (query: Query, base: string | null, options: Options): Promise<void> => {
  try {
    await call("v1/kv", query, {
      ...options,
      headers: base === null ? { "if-none-match": "*" } : { "if-match": `"${base}"` }
    })
  } catch (cause) {
    const { message } = cause as Error
    if (cause instanceof Refused && cause.problem.applied !== "unknown") {
      const conflict = base === null ? "the key already exists" : "the key has changed in the meantime"
      throw new Error(`nothing was changed: ${hasCode(cause, "CompareFailed") ? conflict : message}`, { cause })
    }
    throw new Error(`the change may or may not have been made: ${message}. It is safe to try again`, { cause })
  } finally {
    writes.set(writes.value + 1)
  }
}

/**
 * Without a `ttl`, the key keeps its lease or the time it has left. `keepLease` is sent only if there is one to keep,
 * because a cluster that is being upgraded may not support it yet.
 */
export const save = (key: string, value: Bytes, base: Entry | null, ttl: string): Promise<void> => {
  const keeps = ttl === "" && base !== null && (base.lease !== null || typeof base.ttl === "number")
  return write({ key, ttl, keepLease: keeps || undefined }, base?.modRevision ?? null, { method: "PUT", body: value })
}

export const remove = ({ key, modRevision }: Entry): Promise<void> => write({ key }, modRevision, { method: "DELETE" })
