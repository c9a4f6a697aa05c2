/** The most frequent calls, with a callback instead of an Effect. */
import { Effect, type Fiber } from "effect"
import type { Done } from "../../DirectCalls.ts"
import type {
  AtRevision,
  DeleteOptions,
  DeleteResult,
  DistKv,
  LeaseOption,
  ReadEntry,
  ReadOptions,
  SetOptions,
  SetResult,
  WriteOptions
} from "../../DistKv.ts"
import type { Compacted, KeyNotFound, LeaseNotFound, ReadError, WriteError } from "../../DistKvError.ts"
import type { Txn, TxnResult } from "../../Txn.ts"

/** Forks an Effect, like `Effect.runFork`. */
export type Run = <A, E>(effect: Effect.Effect<A, E>) => Fiber.Fiber<A, E>

/** Interrupts a call. Null if the call is finished or submitted, and so cannot be interrupted. */
export type Cancel = (() => void) | null

/** These take the same options and give the same results as the calls of `DistKv`. */
export interface Callbacks {
  /** The caller must not change the entry's value, which may belong to the node. */
  readonly get: (
    key: string,
    options: (ReadOptions & AtRevision) | undefined,
    done: Done<ReadEntry, KeyNotFound | ReadError | Compacted>
  ) => Cancel
  readonly set: (
    key: string,
    value: Uint8Array | string,
    options: (SetOptions & LeaseOption) | undefined,
    done: Done<SetResult, WriteError | LeaseNotFound>
  ) => Cancel
  readonly delete: (key: string, options: DeleteOptions | undefined, done: Done<DeleteResult, WriteError>) => Cancel
  readonly txn: (
    txn: Txn,
    options: WriteOptions | undefined,
    done: Done<TxnResult, WriteError | Compacted | LeaseNotFound>
  ) => Cancel
}

export const callInFibers = (kv: DistKv["Service"], run: Run): Callbacks => ({
  get: (key, options, done) => inFiber(run, () => kv.get(key, options), done),
  set: (key, value, options, done) => inFiber(run, () => kv.set(key, value, options), done),
  delete: (key, options, done) => inFiber(run, () => kv.delete(key, options), done),
  txn: (txn, options, done) => inFiber(run, () => kv.txn(txn, options), done)
})

/** Runs a call in its own fiber. If creating the call throws, the exit is a defect. */
export const inFiber = <A, E>(run: Run, call: () => Effect.Effect<A, E>, done: Done<A, E>): Cancel => {
  const fiber = run(Effect.suspend(call))
  const exit = fiber.pollUnsafe()
  if (exit !== undefined) {
    done(exit)
    return null
  }
  fiber.addObserver(done)
  return () => fiber.interruptUnsafe()
}
