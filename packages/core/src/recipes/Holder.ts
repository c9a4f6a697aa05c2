/**
 * The description of a lock's holder or waiter: `{"host":"web-1","pid":4711,"requestedAt":"2026-01-02T03:04:05.678Z"}`.
 *
 * It is the value of an exclusive lock's entry. The value of a semaphore's entry is `{"permits":3}`,
 * so its description is a second entry, with `.who` after the key.
 */
import { Clock, Context, DateTime, Effect, Predicate, Result } from "effect"
import { identifyProcess } from "./ThisProcess.ts"

/** The identity that a process writes into the entries of its locks. */
export interface LockHolder {
  readonly host?: string | undefined
  readonly pid?: number | undefined
}

/** Provide it to name another host or process in the entries of locks, or none. Default: this host and process. */
export const LockHolder: Context.Reference<LockHolder> = Context.Reference<LockHolder>("@distkv/core/LockHolder", {
  defaultValue: identifyProcess
})

/** A description as it was read. Anyone with the right to write can have stored it. */
export interface HolderInfo extends LockHolder {
  /** When the lock was requested, by the requester's clock. A waiter becomes the holder later, without a write. */
  readonly requestedAt: string
}

/** It fits into a key after the longest name and lease id. */
export const holderSuffix = ".who"

/** The longest name of a host in DNS. */
export const maxHostLength = 253

/** The description of the caller, at this moment. */
export const describeHolder: Effect.Effect<string> = Effect.zipWith(
  LockHolder,
  Clock.currentTimeMillis,
  ({ host, pid }, ms) =>
    JSON.stringify({
      host: host?.slice(0, maxHostLength),
      pid,
      requestedAt: DateTime.formatIso(DateTime.makeUnsafe(ms))
    })
)

const decoder = new TextDecoder()

/** Null for any other value, such as an empty one. */
export const readHolder = (value: Uint8Array): HolderInfo | null => {
  const json = Result.getOrNull(Result.try((): unknown => JSON.parse(decoder.decode(value))))
  if (!Predicate.isObject(json)) return null
  const { host, pid, requestedAt } = json
  if (typeof requestedAt !== "string" || !/^\d{4}-\d\d-\d\dT[\d:.]{8,12}Z$/.test(requestedAt)) return null
  return {
    ...(typeof host === "string" && { host: host.slice(0, maxHostLength) }),
    ...(typeof pid === "number" && Number.isSafeInteger(pid) && { pid }),
    requestedAt
  }
}
