/** A write that a transaction holds back until its commit, and how the transaction's own reads see it. */
import { Effect } from "effect"
import type { InvalidRequest } from "../DistKvError.ts"
import type { Entry, Key } from "../domain/Entry.ts"
import { withTtl } from "../domain/Lease.ts"
import type { Revision } from "../domain/Position.ts"
import type { Attached } from "../requests/AttachChecks.ts"
import type { Op } from "../Txn.ts"

/** The bytes of a value. It is an `Exit`, unless an asynchronous schema is still checking them. */
export type Encoded = Effect.Effect<Uint8Array, InvalidRequest>

interface Put {
  /** Null keeps the stored value. */
  readonly value: Encoded | null
  readonly attached: Attached
}

export type Write = Put | "delete"

/** A txn changes each key once, so a set that keeps something takes it from the set before it. */
export const combine = (earlier: Put | undefined, later: Put): Put =>
  earlier === undefined ? later : {
    value: later.value ?? earlier.value,
    attached: later.attached.keepLease === true ? earlier.attached : later.attached
  }

/** For a key that is created, and so has no lease to keep. */
export const withoutKeptLease = (write: Write): Write =>
  write !== "delete" && write.attached.keepLease === true ? { ...write, attached: { leaseId: null } } : write

const uncommitted = 0 as Revision

export const readThrough = (
  key: string,
  stored: Entry | null,
  write: Write | undefined
): Effect.Effect<Entry | null, InvalidRequest> => {
  if (write === undefined) return Effect.succeed(stored)
  if (write === "delete") return Effect.succeed(null)
  const { leaseId, ttl } = write.attached.keepLease === true ? stored ?? write.attached : write.attached
  return Effect.mapEager(write.value ?? Effect.succeed(stored?.value ?? new Uint8Array()), (value) =>
    withTtl<Entry>({
      key: key as Key,
      value,
      createRevision: stored?.createRevision ?? uncommitted,
      modRevision: uncommitted,
      version: (stored?.version ?? 0) + 1,
      leaseId
    }, ttl))
}

export const toOp = (key: string, write: Write): Effect.Effect<Op, InvalidRequest> => {
  if (write === "delete") return Effect.succeed({ delete: { key } })
  const { leaseId, ...rest } = write.attached
  const options = leaseId === null ? rest : { lease: leaseId }
  return write.value === null
    ? Effect.succeed({ set: { key, value: "", keepValue: true, ...options } })
    : Effect.mapEager(write.value, (value) => ({ set: { key, value, ...options } }))
}
