/**
 * Joins the guarded writes that a process makes at the same time into one txn. If that is refused, it has changed
 * nothing, and each write is sent by itself.
 */
import { Deferred, Effect } from "effect"
import type { DistKv } from "../DistKv.ts"
import type { ServiceError } from "../DistKvError.ts"
import { maxTxnOperations } from "../domain/Command.ts"
import type { Guards, Ops } from "../Txn.ts"

/** It must not depend on the order in which it and concurrent writes are executed. */
export interface Write {
  readonly if: Guards
  readonly then: Ops
}

/** Succeeds whether or not the guards hold. */
export type SharedTxn = (write: Write) => Effect.Effect<void, ServiceError>

interface Batch {
  readonly writes: Array<Write>
  /** False if the writes have to be sent one by one. */
  readonly isDone: Deferred.Deferred<boolean, ServiceError>
  operations: number
  bytes: number
}

/** Roughly the most bytes of values in a shared txn. */
const maxBytes = 256 * 1024

export const makeSharedTxn = (kv: DistKv["Service"]): SharedTxn => {
  let open: Batch | null = null

  const send = (batch: Batch): Effect.Effect<boolean, ServiceError> =>
    Effect.suspend(() => {
      if (open === batch) open = null
      const { writes } = batch
      if (writes.length === 1) return Effect.as(kv.txn(writes[0]!), true)
      return kv.txn({ if: writes.flatMap((write) => write.if), then: writes.flatMap(({ then }) => then) }).pipe(
        Effect.map(({ succeeded }) => succeeded),
        Effect.catchTag(["InvalidRequest", "StorageFull"], () => Effect.succeed(false))
      )
    })

  const join = (write: Write): Effect.Effect<Batch> => {
    const operations = Math.max(write.if.length, write.then.length)
    const bytes = write.then.reduce((sum, op) => sum + ("set" in op ? op.set.value.length : 0), 0)
    const fits = open !== null && open.operations + operations <= maxTxnOperations && open.bytes + bytes <= maxBytes
    const batch = open = fits ? open! : { writes: [], isDone: Deferred.makeUnsafe(), operations: 0, bytes: 0 }
    batch.writes.push(write)
    batch.operations += operations
    batch.bytes += bytes
    // The fiber starts after the others that are ready to run, and must outlive this caller.
    return fits ? Effect.succeed(batch) : Effect.as(Effect.forkDetach(Deferred.into(send(batch), batch.isDone)), batch)
  }

  return (write) =>
    Effect.uninterruptible(Effect.suspend(() => join(write))).pipe(
      Effect.flatMap(({ isDone }) => Deferred.await(isDone)),
      Effect.flatMap((isDone) => isDone ? Effect.void : Effect.asVoid(kv.txn(write)))
    )
}
