/**
 * Keeps the order of one service's writes to a key where they wait before the store sees them: for a schema, for an
 * index, or as a `modify`, which has to read first. Nodes and clients keep the order of those that they have got.
 *
 * Invariant (I304): a write begins only after the earlier ones that share a key have begun, and the earlier `modify`
 * calls among them have ended. Consecutive `modify` calls run together, so that they can share a write.
 */
import { Context, Deferred, Effect, Fiber } from "effect"
import type { CallOptions } from "../../DistKv.ts"
import { DeadlineExceeded, InvalidRequest } from "../../DistKvError.ts"
import type { Footprint } from "../../domain/calls/Footprint.ts"
import { WriteOrder } from "../../domain/calls/WriteOrder.ts"
import { isWithin } from "../../domain/KeyInterval.ts"
import { checkTimeout } from "../Checks.ts"
import { now } from "../now.ts"
import { identifyStore } from "../StoreIdentity.ts"
import { writeOptions } from "../WriteChecks.ts"
import { RunningCalls } from "./RunningCalls.ts"

/** The order in which a write has had its turn. The store below a shared directory's handle has another one. */
const PassedOrder: Context.Reference<CallOrder | "all" | null> = Context.Reference("distkv/PassedOrder", {
  defaultValue: (): CallOrder | "all" | null => null
})

/**
 * For writes that have no place in the order: the commit of a transaction, and those that a server makes for other
 * processes. They must not wait for a `modify`, because that may be waiting for their ticket.
 */
export const passingOrder = <A, E, R>(write: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.provideService(write, PassedOrder, "all")

export interface OrderedWrite<Options, A, E> {
  readonly isModify?: boolean
  /** Notes the call as running on this key. */
  readonly key?: string
  /** Undefined for a call that changes no key, or that the store will refuse. */
  readonly findKeys: () => Footprint | undefined
  readonly options: Options
  /** What the write waits for while it keeps its place. It must end within the timeout. */
  readonly prepare?: ((timeoutMs: number) => Effect.Effect<unknown, E>) | undefined
  readonly begin: (options: Options) => Effect.Effect<A, E>
}

type Refusal = DeadlineExceeded | InvalidRequest

const late = (): Effect.Effect<never, DeadlineExceeded> =>
  Effect.fail(
    new DeadlineExceeded({
      message: "the deadline passed while an earlier write to the same keys was waiting; nothing was written"
    })
  )

const orders = new WeakMap<object, CallOrder>()

export class CallOrder {
  readonly modifying: RunningCalls = new RunningCalls()
  /** The sets and deletes. A `modify` waits for them, since its read might miss them. */
  readonly writing: RunningCalls = new RunningCalls()
  readonly #waiting = new WriteOrder<Deferred.Deferred<void>>((come) => void Deferred.doneUnsafe(come, Effect.void))

  /** A user's wrapper shares the order of its store. */
  static of(kv: object): CallOrder {
    const store = identifyStore(kv)
    return orders.get(store) ?? orders.set(store, new CallOrder()).get(store)!
  }

  /** Makes this the order of a new store. */
  serve(kv: object): void {
    orders.set(identifyStore(kv), this)
  }

  /** True if a write of this key can begin at once. */
  letsPass(key: string): boolean {
    return this.#waiting.isEmpty && !this.modifying.has(key)
  }

  /** Begins the write when its turn has come, with the rest of its timeout. */
  run<Options extends CallOptions | undefined, A, E>(
    write: OrderedWrite<Options, A, E>
  ): Effect.Effect<A, E | Refusal> {
    return Effect.withFiber((fiber): Effect.Effect<A, E | Refusal> => {
      const { isModify = false, options, prepare } = write
      const passed = fiber.getRef(PassedOrder)
      if (passed === "all" && prepare === undefined) return write.begin(options)
      const rivals = isModify ? this.writing : this.modifying
      const isFree = (this.#waiting.isEmpty && rivals.isEmpty) || passed === this
      const keys = isFree && prepare === undefined ? undefined : write.findKeys()
      if (keys === undefined) return this.#begin(write, options)
      return Effect.uninterruptibleMask((restore): Effect.Effect<A, E | Refusal> => {
        const turn = this.#waiting.enter(Deferred.makeUnsafe(), keys)
        const leave = (): void => this.#waiting.leave(turn)
        const findEarlier = (): Effect.Effect<void> | undefined =>
          turn.before === null ? findRival(rivals, keys) : Deferred.await(turn.write)
        if (prepare === undefined && findEarlier() === undefined) {
          leave()
          return restore(this.#begin(write, options))
        }
        return Effect.ensuring(restore(this.#waitAndBegin(write, findEarlier, leave)), Effect.sync(leave))
      })
    })
  }

  #begin<Options, A, E>({ begin, isModify, key }: OrderedWrite<Options, A, E>, options: Options): Effect.Effect<A, E> {
    return key === undefined ? begin(options) : (isModify ? this.modifying : this.writing).note(key, begin(options))
  }

  #waitAndBegin<Options extends CallOptions | undefined, A, E>(
    write: OrderedWrite<Options, A, E>,
    findEarlier: () => Effect.Effect<void> | undefined,
    leave: () => void
  ): Effect.Effect<A, E | Refusal> {
    return Effect.gen({ self: this }, function*() {
      const { options, prepare } = write
      const total = checkTimeout(writeOptions.call, { timeout: options?.timeout })
      if (total instanceof InvalidRequest) return yield* total
      const deadline = (yield* now) + total
      const left = Effect.map(now, (at) => Math.max(1, deadline - at))
      if (prepare !== undefined) yield* prepare(total)
      for (let earlier = findEarlier(); earlier !== undefined; earlier = findEarlier()) {
        yield* Effect.timeoutOrElse(earlier, { duration: yield* left, orElse: late })
      }
      const timeout = yield* left
      const begun = Effect.provideService(
        Effect.suspend(() => this.#begin(write, { ...options, timeout })),
        PassedOrder,
        this
      )
      // The fiber has handed the write to the store by the time that it first waits.
      const fiber = yield* Effect.forkChild(begun, { startImmediately: true })
      leave()
      return yield* Fiber.join(fiber)
    })
  }
}

/** A txn does not wait for the `modify` of a key that it only reads. On a busy key, the two would take turns. */
const findRival = (rivals: RunningCalls, { changed, ranges }: Footprint): Effect.Effect<void> | undefined => {
  const key = changed.find((one) => rivals.has(one)) ??
    (ranges.length === 0 ? undefined : rivals.find((one) => ranges.some((range) => isWithin(range, one))))
  return key === undefined ? undefined : rivals.awaitEnd(key)
}
