/** Takes elements and ends their claims, for the workers of job queues and for Effect's `PersistedQueue`. */
import { Clock, Deferred, Effect, type Fiber, FiberSet, Result, type Scope } from "effect"
import type { ServiceError } from "../../DistKvError.ts"
import { monotonicMs } from "../../domain/Milliseconds.ts"
import { textOf } from "../../formats/JobRecord.ts"
import type { ProcessLease } from "../../recipes/leases/ProcessLease.ts"
import { untilAvailable } from "../../recipes/Outages.ts"
import { isTransient } from "../../recipes/Store.ts"
import { decodeElement, type Element, type StoredQueue } from "../Layout.ts"
import { makeSharedTxn, type SharedTxn } from "../SharedTxns.ts"
import { type Claim, endClaim, type Ending } from "./Claim.ts"
import { Isolation } from "./Isolation.ts"
import { maxLosses } from "./Search.ts"
import { type Taker, type TakerParts, Takers } from "./Takers.ts"

export interface Taken {
  readonly claim: Claim
  readonly element: Element
}

type Fork = <A, E>(effect: Effect.Effect<A, E>) => Fiber.Fiber<A, E>
type Restore = <A, E>(effect: Effect.Effect<A, E>) => Effect.Effect<A, E>

/** There is one attempt too many if the last one died with its worker, or if `maxAttempts` was lowered. */
const describeExhaustion = ({ attempts, cause, losses = 0 }: Claim, maxAttempts: number): string | null => {
  const before = cause === undefined ? "" : `; the last known failure: ${cause}`
  if (losses >= maxLosses) return `it has twice ended with its worker's process or lease while it ran alone${before}`
  if (attempts <= maxAttempts) return null
  return `no attempt is left, and the last one may have ended with its worker's process or lease${before}`
}

const keyOf = ({ id, queue }: Claim): string => queue.claim + id
const nameOf = ({ id, queue }: Claim): string => JSON.stringify(queue.element + id)

export class Engine {
  private readonly served = new Map<string, Takers>()
  /** By the keys of their `claim` entries. */
  private readonly held = new Map<string, Claim>()
  private readonly sharedTxn: SharedTxn
  private readonly parts: TakerParts
  private readonly fork: Fork

  constructor(kv: StoredQueue["kv"], parts: Pick<TakerParts, "lease" | "now">, fork: Fork, shared?: Isolation) {
    this.sharedTxn = makeSharedTxn(kv)
    this.fork = fork
    const isolation = shared ?? new Isolation()
    const noteGone = (key: string, revision: number): void => {
      const claim = this.held.get(key)
      if (claim !== undefined && claim.revision < revision) this.letGo(claim)
    }
    const hold = (claim: Claim): void => {
      noteGone(keyOf(claim), claim.revision)
      this.held.set(keyOf(claim), claim)
      isolation.enter(claim)
    }
    const isSole = (): boolean =>
      shared === undefined && [...this.served.values()].reduce((sum, { wanted }) => sum + wanted, this.held.size) === 1
    this.parts = {
      ...parts,
      isolation,
      hold,
      noteGone,
      isSole,
      release: (claim) => this.end(claim, { _tag: "Released" })
    }
  }

  /** Waits for an element. The caller must be uninterruptible until it has seen to the claim's end. */
  take(queue: StoredQueue, maxAttempts: number, restore: Restore): Effect.Effect<Taken, ServiceError> {
    return Effect.gen({ self: this }, function*() {
      while (true) {
        const taker: Taker = { given: Deferred.makeUnsafe(), maxAttempts }
        const takers = this.enter(queue, taker)
        const claim = yield* Effect.onInterrupt(restore(Deferred.await(taker.given)), () => takers.remove(taker))
        const decoded = decodeElement(textOf(claim.stored))
        const cause = Result.isFailure(decoded)
          ? `the stored element is damaged or missing: ${decoded.failure.message}`
          : describeExhaustion(claim, maxAttempts)
        if (cause === null) return { claim, element: Result.getOrThrow(decoded) }
        yield* this.end(claim, { _tag: "Failed", attempts: claim.attempts - 1, cause })
      }
    })
  }

  /** Waits for one try. A claim that stayed on a living lease would block its element, so the background tries on. */
  end(claim: Claim, ending: Ending): Effect.Effect<void> {
    return Effect.catch(
      this.store(claim, ending, this.sharedTxn),
      () => Effect.sync(() => void this.settle(claim, ending))
    )
  }

  /** Ends a claim in the background, through any outage, and in the txn of the next claim if one follows at once. */
  settle(claim: Claim, ending: Ending): Fiber.Fiber<void> {
    let takers = this.served.get(claim.queue.ready)
    const send: SharedTxn = (write) => {
      const carried = takers?.carry(write) ?? Effect.succeed(false)
      // A write that has failed once must not spoil further claims.
      takers = undefined
      return Effect.flatMap(carried, (isDone) => isDone ? Effect.succeed(true) : this.sharedTxn(write))
    }
    const giveUp = ({ message }: ServiceError) =>
      Effect.logWarning(`cannot settle ${nameOf(claim)}, which may run again: ${message}`).pipe(
        Effect.andThen(this.parts.lease.abandon(claim.lease)),
        Effect.map(() => this.letGo(claim))
      )
    return this.fork(Effect.catch(untilAvailable(claim.queue.kv, this.store(claim, ending, send)), giveUp))
  }

  /** Other engines of the process must not wait for the claims of a closed one. */
  letAllGo(): void {
    for (const claim of this.held.values()) this.letGo(claim)
  }

  private letGo(claim: Claim): void {
    if (this.held.get(keyOf(claim)) === claim) this.held.delete(keyOf(claim))
    this.parts.isolation.leave(claim, this.parts.now())
  }

  private store(claim: Claim, ending: Ending, send: SharedTxn): Effect.Effect<void, ServiceError> {
    return Effect.matchEffect(endClaim(send, claim, ending), {
      onSuccess: () => {
        if (ending._tag === "Released") this.served.get(claim.queue.ready)?.noteReleased(claim)
        this.letGo(claim)
        return ending._tag === "Failed"
          ? Effect.logWarning(`giving up on ${nameOf(claim)}: ${ending.cause}`)
          : Effect.void
      },
      onFailure: (error) =>
        ending._tag !== "Completed" || ending.commit === undefined || isTransient(error) || error._tag === "StorageFull"
          ? Effect.fail(error)
          : Effect.flatMap(ending.commit.onRefusal(error), (instead) => this.store(claim, instead, send))
    })
  }

  private enter(queue: StoredQueue, taker: Taker): Takers {
    const running = this.served.get(queue.ready)
    const takers = running ?? new Takers(queue, this.parts)
    takers.add(taker)
    if (running !== undefined) return takers
    this.served.set(queue.ready, takers)
    const retire = (): void => {
      if (this.served.get(queue.ready) === takers) this.served.delete(queue.ready)
    }
    this.fork(takers.run(retire)).addObserver((exit) => {
      retire()
      if (exit._tag === "Failure") takers.failAll(exit.cause)
    })
    return takers
  }
}

/** Engines that share an `Isolation` count as one process. Without one, the engine is the whole process. */
export const makeEngine = Effect.fnUntraced(function*(
  kv: StoredQueue["kv"],
  lease: ProcessLease,
  shared?: Isolation
): Effect.fn.Return<Engine, never, Scope.Scope> {
  const clock = yield* Clock.Clock
  yield* Effect.addFinalizer(() => Effect.sync(() => engine.letAllGo()))
  const engine: Engine = new Engine(
    kv,
    { lease, now: () => monotonicMs(clock) },
    yield* FiberSet.makeRuntime(),
    shared
  )
  return engine
}, Effect.uninterruptible)
