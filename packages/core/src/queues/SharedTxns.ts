/**
 * Joins the guarded writes that a process makes at the same time into one txn. If that is refused, it has changed
 * nothing, and each write is sent by itself.
 */
import { Deferred, Effect } from "effect"
import type { DistKv } from "../DistKv.ts"
import type { ServiceError } from "../DistKvError.ts"
import { maxTxnOperations } from "../domain/Command.ts"
import { isTransient } from "../recipes/Store.ts"
import type { Guards, Ops } from "../Txn.ts"

/** It must not depend on the order in which it and concurrent writes are executed. */
export interface Write {
  readonly if: Guards
  readonly then: Ops
}

/** Returns whether the guards held. `alone` replaces the txn that sends the write by itself. */
export type SharedTxn = (
  write: Write,
  alone?: Effect.Effect<boolean, ServiceError>
) => Effect.Effect<boolean, ServiceError>

interface Batch {
  readonly writes: Array<Write>
  /** False if the writes have to be sent one by one. */
  readonly isDone: Deferred.Deferred<boolean, ServiceError>
  operations: number
  bytes: number
}

/** Roughly the most bytes of values in a shared txn. */
export const maxSharedBytes: number = 256 * 1024

/** The operations of a job's commit have not been checked yet. */
export const countValueBytes = ({ then }: Write): number =>
  then.reduce((sum, op) => sum + (Number((op as { set?: { value?: { length?: number } } }).set?.value?.length) || 0), 0)

export const makeSharedTxn = (kv: DistKv["Service"]): SharedTxn => {
  let open: Batch | null = null

  const send = (batch: Batch): Effect.Effect<boolean, ServiceError> =>
    Effect.suspend(() => {
      if (open === batch) open = null
      const { writes } = batch
      if (writes.length === 1) return Effect.succeed(false)
      return kv.txn({ if: writes.flatMap((write) => write.if), then: writes.flatMap(({ then }) => then) }).pipe(
        Effect.map(({ succeeded }) => succeeded),
        Effect.catch((error) => isTransient(error) ? Effect.fail(error) : Effect.succeed(false))
      )
    })

  const join = (write: Write): Effect.Effect<Batch> => {
    const operations = Math.max(write.if.length, write.then.length)
    const bytes = countValueBytes(write)
    const fits = open !== null && open.operations + operations <= maxTxnOperations &&
      open.bytes + bytes <= maxSharedBytes
    const batch = open = fits ? open! : { writes: [], isDone: Deferred.makeUnsafe(), operations: 0, bytes: 0 }
    batch.writes.push(write)
    batch.operations += operations
    batch.bytes += bytes
    // The fiber starts after the others that are ready to run, and must outlive this caller.
    return fits ? Effect.succeed(batch) : Effect.as(Effect.forkDetach(Deferred.into(send(batch), batch.isDone)), batch)
  }

  return (write, alone) =>
    Effect.uninterruptible(Effect.suspend(() => join(write))).pipe(
      Effect.flatMap(({ isDone }) => Deferred.await(isDone)),
      Effect.flatMap((isDone) =>
        isDone ? Effect.succeed(true) : alone ?? Effect.map(kv.txn(write), (result) => result.succeeded)
      )
    )
}
