/** Simulated users of locks, semaphores and elections. Some give up, and some are interrupted at any point. */
import {
  type DistKv,
  type Lock,
  Op,
  OutcomeUnknown,
  type ServiceError,
  type Txn,
  type WriteOptions
} from "@distkv/core"
import { withRecipes } from "@distkv/core/internal/simulator"
import { Effect, Option } from "effect"
import type { LockHolders } from "../invariants/history/LockHolders.ts"
import { drawTtl, type LeaseClientParts } from "./LeaseClient.ts"

export interface LockClientParts extends Omit<LeaseClientParts, "nextSerial"> {
  readonly holders: LockHolders
  readonly countCall: () => void
}

type Held = Omit<Lock, "release">

/** These must happen in many runs. */
export const lockHappenings = [
  "lock held",
  "lock shared",
  "lock lost by its holder",
  "lock wait ended",
  "lock entry sent late"
] as const

/** One name is a prefix of the other. */
const locks = [["a", 1], ["a/b", 2]] as const

/** Recipes whose grants and keep-alives are noted in the ledger. Some of their entries are delayed, as by a network. */
const recorded = ({ coverage, host, isLoaded, kv, ledger, random }: LockClientParts): DistKv["Service"] => {
  const noting = <A extends { readonly ttl: number }, E>(call: Effect.Effect<A, E>, idOf: (answer: A) => number) =>
    Effect.suspend(() => {
      const sentAt = host.world.now
      return Effect.map(call, (answer) => {
        const id = idOf(answer)
        const latest = Math.max(sentAt, ledger.promises.get(id)?.sentAt ?? 0)
        const times = { sentAt: latest, answeredAt: host.world.now, elections: ledger.elections }
        ledger.promises.set(id, { ttl: answer.ttl, rate: host.rate, ...times })
        return answer
      })
    })
  const txn = (given: Txn, options?: WriteOptions) => {
    const { grant } = given
    if (grant === undefined) return kv.txn(given, options)
    const ttl = Number(grant.ttl)
    const sent = noting(Effect.map(kv.txn(given, options), (result) => ({ ...result, ttl })), () => grant.id)
    if (!random.chance(0.1)) return sent
    coverage.happened("lock entry sent late")
    const late = Effect.delay(
      Effect.suspend(() => isLoaded() ? Effect.ignore(sent) : Effect.void),
      random.exponential(random.pick([3, ttl]))
    )
    return Effect.andThen(Effect.forkDetach(late), Effect.fail(new OutcomeUnknown({ message: "no answer" })))
  }
  return withRecipes({
    ...kv,
    txn: txn as DistKv["Service"]["txn"],
    leases: {
      ...kv.leases,
      grant: (lease, options) => noting(kv.leases.grant(lease, options), ({ id }) => id),
      keepAlive: (id, options) => noting(kv.leases.keepAlive(id, options), () => id)
    }
  })
}

/** Works in short steps. A step that a pause has delayed does not count, since nothing could interrupt it. */
const work = Effect.fnUntraced(function*({ holders, host, isLoaded, random }: LockClientParts, held: Held) {
  const stepMs = held.ttl / 20
  for (let steps = random.pick([0, 2, 10, 40]); steps > 0 && isLoaded(); steps--) {
    const [began, running] = [host.world.now, host.runningMs]
    yield* Effect.sleep(stepMs)
    const isPunctual = (host.world.now - began) * host.rate < stepMs + 0.01 && host.runningMs - running > stepMs - 0.01
    if (isPunctual) holders.ran(held, began)
  }
})

/** Writes to the protected resource, possibly long after the lock has passed on. */
const writeLate = Effect.fnUntraced(function*({ holders, kv, random }: LockClientParts, held: Held) {
  yield* Effect.sleep(random.pick([0, 0, held.ttl]))
  const { revision, succeeded } = yield* kv.txn({ if: [held.guard], then: [Op.set("lock/resource", "")] })
  if (succeeded) holders.wrote(held, revision)
})

const useLock = (parts: LockClientParts): Effect.Effect<unknown> => {
  const { coverage, holders, host, kv, random } = parts
  parts.countCall()
  const ttl = drawTtl(parts)
  const [name, permits] = random.pick(locks)
  let hasHeld = false
  const granted = (held: Held, limit: number): void => {
    if (!host.isDead) holders.granted(held, limit)
  }
  const body = (limit: number) =>
    Effect.fnUntraced(function*(_token: number, held: Held) {
      hasHeld = true
      granted(held, limit)
      if (limit === 1) yield* Effect.forkDetach(Effect.ignore(writeLate(parts, held)))
      yield* work(parts, held)
    })
  const tried = Effect.map(kv.tryLock(name, { ttl, permits }), Option.map((held) => granted(held, permits)))
  const locked = kv.withLock(name, { ttl, permits })(body(permits))
  return random.pick<Effect.Effect<unknown, ServiceError>>([
    locked,
    locked,
    Effect.timeoutOption(locked, random.exponential(random.pick([3, ttl]))),
    kv.withLock(name, { ttl, permits, wait: random.int(0, ttl) })(body(permits)),
    Effect.scoped(tried),
    Effect.timeoutOption(kv.whileLeader("a", { ttl })(body(1)), 3 * ttl)
  ]).pipe(Effect.catch(({ _tag }) =>
    Effect.sync(() => {
      if (_tag === "LockLost" && hasHeld) coverage.happened("lock lost by its holder")
      if (_tag === "LockTimeout") coverage.happened("lock wait ended")
    })
  ))
}

/** Two users in one process, until the run ends. */
export const runLockClients = (given: LockClientParts): Effect.Effect<unknown> => {
  const parts = { ...given, kv: recorded(given) }
  const { electionTimeoutMs, isLoaded, random } = parts
  const user = Effect.forever(
    Effect.suspend(() =>
      Effect.andThen(isLoaded() ? useLock(parts) : Effect.void, Effect.sleep(random.exponential(4 * electionTimeoutMs)))
    )
  )
  return Effect.all([user, user], { concurrency: 2 })
}
