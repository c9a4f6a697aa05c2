/**
 * Joins the guarded writes that a process makes at the same time into one txn. If that is refused, it has changed
 * nothing, and each write is sent by itself.
 */
import {
  type DistKv,
  type Guards,
  type IncrementOp,
  maxTxnOperations,
  Op,
  type Ops,
  type ServiceError
} from "@distkv/core/internal/contract"
import { findOwnTxn, isTransient } from "@distkv/core/internal/jobs"
import { Deferred, Effect } from "effect"

/** It must not depend on the order in which it and concurrent writes are executed. */
export interface Write {
  readonly if: Guards
  readonly then: Ops
  /** For a write that adds a due job, or ends one and so frees a slot: the fetcher of that queue in this process. */
  readonly carrier?: Carrier | undefined
  /** For the latter. The carrier calls it before it hands out the next jobs. */
  readonly freeSlot?: (() => void) | undefined
}

export interface Carrier {
  /** Sends the txn together with a claim, or returns null if it wants none. `writes` are those that name it. */
  readonly carry: (txn: Write, writes: ReadonlyArray<Write>) => Effect.Effect<boolean, ServiceError> | null
}

const carriers = new WeakMap<DistKv["Service"], Map<string, Carrier>>()

/** The fetchers of a store handle, by the bases of their queues. Its producers look them up here. */
export const findCarriers = (kv: DistKv["Service"]): Map<string, Carrier> =>
  carriers.get(kv) ?? carriers.set(kv, new Map()).get(kv)!

/** Returns whether the guards held. `alone` replaces the txn that sends the write by itself. */
export type SharedTxn = (
  write: Write,
  alone?: Effect.Effect<boolean, ServiceError>
) => Effect.Effect<boolean, ServiceError>

/** Dispensable writes that go with a shared txn. Writes that are sent by themselves go without them. */
export interface Attachment {
  readonly ops: Ops
  /** Gets whether the guards held, or the error. */
  readonly onEnd: (outcome: boolean | ServiceError) => void
}

interface Batch {
  readonly writes: Array<Write>
  /** False if the writes have to be sent one by one. */
  readonly isDone: Deferred.Deferred<boolean, ServiceError>
  operations: number
  bytes: number
}

/** Roughly the most bytes of values in a shared txn. */
const maxSharedBytes = 256 * 1024

const countValueBytes = ({ then }: Write): number =>
  then.reduce((sum, op) => sum + ("set" in op ? op.set.value.length : 0), 0)

/** Amounts below 2^40 have an exact sum. */
const isSummable = (op: Op): op is IncrementOp => {
  const increment = (op as Partial<IncrementOp>).set?.increment
  return increment !== undefined && increment.window === undefined && Math.abs(increment.by ?? 1) < 2 ** 40
}

/** A txn can change a key only once, so the increments with which several jobs commit to one counter are summed. */
const joinWrites = (writes: ReadonlyArray<Write>): Write => {
  const then: Array<Op> = []
  const sums = new Map<string, { readonly at: number; readonly by: number }>()
  for (const op of writes.flatMap((write) => write.then)) {
    if (!isSummable(op)) {
      then.push(op)
      continue
    }
    const { increment: { by = 1 }, key } = op.set
    const before = sums.get(key) ?? { at: then.length, by: 0 }
    sums.set(key, { at: before.at, by: before.by + by })
    then[before.at] = Op.increment(key, { by: before.by + by })
  }
  return { if: writes.flatMap((write) => write.if), then }
}

export const makeSharedTxn = (kv: DistKv["Service"], attach?: (room: number) => Attachment | null): SharedTxn => {
  let open: Batch | null = null

  const send = (batch: Batch): Effect.Effect<boolean, ServiceError> =>
    Effect.suspend(() => {
      if (open === batch) open = null
      const { writes } = batch
      const attached = attach?.(maxTxnOperations - 1 - batch.operations) ?? null
      const txn = joinWrites(attached === null ? writes : [...writes, { if: [], then: attached.ops }])
      const carrier = batch.operations < maxTxnOperations ? writes.find((one) => one.carrier)?.carrier : undefined
      const carried = carrier?.carry(txn, writes.filter((one) => one.carrier === carrier)) ?? null
      if (carried === null && attached === null && writes.length === 1) return Effect.succeed(false)
      return Effect.matchEffect(carried ?? Effect.map(findOwnTxn(kv)(txn), ({ succeeded }) => succeeded), {
        onSuccess: (succeeded) => {
          attached?.onEnd(succeeded)
          return Effect.succeed(succeeded)
        },
        onFailure: (error) => {
          attached?.onEnd(error)
          return isTransient(error) ? Effect.fail(error) : Effect.succeed(false)
        }
      })
    })

  const join = (write: Write): Effect.Effect<Batch> => {
    const operations = Math.max(write.if.length, write.then.length)
    const bytes = countValueBytes(write)
    const fits = open !== null && open.operations + operations < maxTxnOperations &&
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
        isDone
          ? Effect.succeed(true)
          : alone ?? Effect.map(kv.txn({ if: write.if, then: write.then }), (result) => result.succeeded)
      )
    )
}
