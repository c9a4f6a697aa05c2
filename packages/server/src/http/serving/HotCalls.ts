/** The calls of the hot routes. An embedded node serves them without a fiber; any other `DistKv` needs one per call. */
import type {
  AtRevision,
  CallOptions,
  Compacted,
  DeleteOptions,
  DeleteResult,
  DistKv,
  KeyNotFound,
  LeaseId,
  LeaseNotFound,
  LeaseOption,
  ReadEntry,
  ReadError,
  ReadOptions,
  SetOptions,
  SetResult,
  Txn,
  TxnResult,
  WriteError,
  WriteOptions
} from "@distkv/core"
import { directCalls, type Done, Requests } from "@distkv/core/internal"
import { Effect, Exit } from "effect"
import type { Serving } from "./Serving.ts"

/** Cancels a call; null if it was already submitted and can no longer be cancelled. */
export type Cancel = (() => void) | null

export interface HotCalls {
  readonly get: (
    key: string,
    options: ReadOptions & AtRevision,
    done: Done<ReadEntry, KeyNotFound | ReadError | Compacted>
  ) => Cancel
  readonly set: (
    key: string,
    value: Uint8Array,
    options: SetOptions & LeaseOption,
    done: Done<SetResult, WriteError | LeaseNotFound>
  ) => Cancel
  readonly delete: (key: string, options: DeleteOptions, done: Done<DeleteResult, WriteError>) => Cancel
  readonly txn: (
    txn: Txn,
    options: WriteOptions,
    done: Done<TxnResult, WriteError | Compacted | LeaseNotFound>
  ) => Cancel
  /** The time to live of each lease, which begins anew; null for those that have ended. */
  readonly keepAlive: (
    ids: ReadonlyArray<LeaseId>,
    options: CallOptions
  ) => Effect.Effect<ReadonlyArray<number | null>, ReadError>
}

/** The hot calls with a fiber for each, which `run` forks. */
export const callsInFibers = (kv: typeof DistKv.Service, run: Serving["run"]): HotCalls => ({
  get: (key, options, done) => inFiber(run, () => kv.get(key, options), done),
  set: (key, value, options, done) => inFiber(run, () => kv.set(key, value, options), done),
  delete: (key, options, done) => inFiber(run, () => kv.delete(key, options), done),
  txn: (txn, options, done) => inFiber(run, () => kv.txn(txn, options), done),
  keepAlive: (ids, options) =>
    Effect.forEach(ids, (id) =>
      kv.leases.keepAlive(id, options).pipe(
        Effect.map(({ ttl }) => ttl),
        Effect.catchTag("LeaseNotFound", () => Effect.succeed(null))
      ), { concurrency: "unbounded" })
})

/** The hot calls of a service. `run` forks the calls of a service without direct ones. */
export const hotCalls = (kv: typeof DistKv.Service, run: Serving["run"]): HotCalls => {
  const direct = directCalls(kv)
  if (direct === undefined) return callsInFibers(kv, run)
  return {
    get: (key, options, done) => {
      // Reads of the past may have to wait until all members can serve them.
      if (options.atRevision !== undefined) return inFiber(run, () => kv.get(key, options), done)
      direct.get(key, options, done)
      return null
    },
    set: (key, value, options, done) => {
      if (Requests.isAttaching(options) || direct.accepts?.(options) === false) {
        return inFiber(run, () => kv.set(key, value, options), done)
      }
      direct.set(key, value, options, done)
      return null
    },
    delete: (key, options, done) => {
      if (options.previous === true || direct.accepts?.(options) === false) {
        return inFiber(run, () => kv.delete(key, options), done)
      }
      direct.delete(key, options, done)
      return null
    },
    txn: (txn, options, done) => {
      let cancel: Cancel = null
      direct.txn(txn, options, (rest) => {
        if (Exit.isExit(rest)) done(rest as Parameters<typeof done>[0])
        else cancel = inFiber(run, () => rest, done)
      })
      return cancel
    },
    keepAlive: direct.keepAlive
  }
}

/** Runs a call in its own fiber. If creating the call throws, the exit is a defect. */
export const inFiber = <A, E>(
  run: Serving["run"],
  call: () => Effect.Effect<A, E>,
  done: (exit: Exit.Exit<A, E>) => void
): Cancel => {
  const fiber = run(Effect.suspend(call))
  const exit = fiber.pollUnsafe()
  if (exit !== undefined) {
    done(exit)
    return null
  }
  fiber.addObserver(done)
  return () => fiber.interruptUnsafe()
}
