/**
 * Sums the increments of a key that arrive in one turn of the event loop, and writes them as one.
 *
 * Invariant: each caller gets the value that it would have got if the calls had been written one by one, in their
 * order. Only consecutive calls with the same window, timeout and sign are summed. So every value lies between those
 * before and after the write, and is in range if they are.
 */
import { Deferred, Effect } from "effect"
import type { WriteOptions } from "../../DistKv.ts"
import { InvalidRequest } from "../../DistKvError.ts"
import { outOfRange } from "../../domain/counters/Count.ts"
import { checkTimeout, keyOf, writeNames } from "../../requests/Checks.ts"
import { checkIncrement, incrementNames } from "../../requests/IncrementChecks.ts"
import type { TxnIncrementOptions } from "../../Txn.ts"
import { now } from "../Store.ts"
import {
  type CounterStore,
  type CounterWrite,
  type IncrementError,
  type IncrementResult,
  writeIncrement
} from "./Increment.ts"

/** The options of an increment. */
export interface IncrementOptions extends TxnIncrementOptions, WriteOptions {}

type Answer = Effect.Effect<IncrementResult, IncrementError>

interface Sum {
  readonly first: CounterWrite
  readonly timeout: number
  /** Completing it begins the write at once. */
  readonly closed: Deferred.Deferred<void>
  readonly written: Deferred.Deferred<IncrementResult, IncrementError>
  total: number
}

const optionNames: ReadonlySet<string> = new Set([...writeNames, ...incrementNames])

const canJoin = (sum: Sum, { increment: { by, window } }: CounterWrite, timeout: number): boolean =>
  window === sum.first.increment.window && timeout === sum.timeout && by * sum.total >= 0 &&
  Number.isSafeInteger(sum.total + by)

export class Sums {
  readonly #kv: CounterStore
  readonly #open = new Map<string, Sum>()

  constructor(kv: CounterStore) {
    this.#kv = kv
  }

  /** The options must be a copy. */
  increment(given: string, options: IncrementOptions = {}): Answer {
    const key = keyOf(given)
    if (key instanceof InvalidRequest) return Effect.fail(key)
    const timeout = checkTimeout(optionNames, options)
    if (timeout instanceof InvalidRequest) return Effect.fail(timeout)
    const increment = checkIncrement(options)
    if (increment instanceof InvalidRequest) return Effect.fail(increment)
    const { idempotencyKey } = options
    return Effect.flatMap(now, (at) => {
      const write: CounterWrite = { key, increment, idempotencyKey, deadline: at + timeout }
      const sum = this.#open.get(key)
      if (sum !== undefined) {
        if (idempotencyKey === undefined && canJoin(sum, write, timeout)) return this.#join(sum, write)
        this.#close(sum)
      }
      return idempotencyKey === undefined ? this.#begin(write, timeout) : writeIncrement(this.#kv, write)
    })
  }

  /** Begins all writes now, so that a later write of the caller does not overtake them. */
  flush(): void {
    if (this.#open.size > 0) this.#open.forEach((sum) => this.#close(sum))
  }

  #close(sum: Sum): void {
    if (this.#open.get(sum.first.key) === sum) this.#open.delete(sum.first.key)
    Deferred.doneUnsafe(sum.closed, Effect.void)
  }

  #begin(first: CounterWrite, timeout: number): Answer {
    const sum: Sum = { first, timeout, closed: Deferred.makeUnsafe(), written: Deferred.makeUnsafe(), total: 0 }
    const answer = this.#join(sum, first)
    const write = Effect.withFiber((fiber) => {
      this.#open.set(first.key, sum)
      fiber.currentDispatcher.scheduleTask(() => this.#close(sum), 0)
      return Effect.flatMap(
        Deferred.await(sum.closed),
        () => writeIncrement(this.#kv, { ...first, increment: { ...first.increment, by: sum.total } })
      )
    })
    // The write belongs to several callers, so it does not end with the first one.
    return Effect.andThen(Effect.forkDetach(Deferred.into(write, sum.written), { startImmediately: true }), answer)
  }

  #join(sum: Sum, write: CounterWrite): Answer {
    const upToHere = sum.total += write.increment.by
    return Effect.matchEffect(Deferred.await(sum.written), {
      onSuccess: (result) => Effect.succeed({ ...result, value: result.value - (sum.total - upToHere) }),
      // A part may fit although the sum does not.
      onFailure: (error) =>
        error._tag === "InvalidRequest" && error.message.includes(outOfRange) && sum.total !== write.increment.by
          ? writeIncrement(this.#kv, write)
          : Effect.fail(error)
    })
  }
}

const sumsByStore = new WeakMap<CounterStore, Sums>()

/** Each service has its own, so calls with different rights are never summed. */
export const findSums = (kv: CounterStore): Sums => {
  let sums = sumsByStore.get(kv)
  if (sums === undefined) sumsByStore.set(kv, sums = new Sums(kv))
  return sums
}
