/**
 * Simulated holders of leases, and setters of keys with a time to live. Some keep their leases alive for a while, some
 * revoke them, and all leave some behind. Their keys begin with `l/`.
 */
import { type DistKv, Op, type TxnSetOptions } from "@distkv/core"
import { Effect, Result } from "effect"
import type { Coverage } from "../Coverage.ts"
import type { Prng } from "../world/Prng.ts"
import type { SimHost } from "../world/SimHost.ts"
import { type LeaseLedger, timedKeys } from "./LeaseLedger.ts"

export interface LeaseClientParts {
  readonly host: SimHost
  readonly kv: DistKv["Service"]
  readonly ledger: LeaseLedger
  readonly coverage: Coverage
  readonly random: Prng
  readonly electionTimeoutMs: number
  /** False once the load of the run has ended. */
  readonly isLoaded: () => boolean
  readonly nextSerial: () => number
}

/** The longest time to live, in election timeouts. */
export const longestTtls = 4

/** These must happen in many runs. */
export const leaseHappenings = [
  "lease kept alive",
  "lease ended",
  "timed key ended",
  "key read at its end",
  "key attached in a txn"
] as const

/** Takes and leaves leases until the run ends. */
export const runLeaseClient = (parts: LeaseClientParts): Effect.Effect<never> => {
  const { isLoaded, random } = parts
  return Effect.forever(Effect.suspend(() => {
    if (!isLoaded()) return Effect.sleep(200)
    const call = random.chance(0.5) ? holdLease(parts) : setTimed(parts)
    return Effect.andThen(call, Effect.sleep(random.exponential(2 * parts.electionTimeoutMs)))
  }))
}

export const drawTtl = ({ electionTimeoutMs, random }: Omit<LeaseClientParts, "nextSerial">): number =>
  Math.round(random.between(1.5, longestTtls) * electionTimeoutMs)

/** Makes a call, and notes the promise that its answer contains. */
const promised = <A, E>(
  { host, ledger }: LeaseClientParts,
  name: number | string,
  call: Effect.Effect<A, E>,
  ttlOf: (answer: A) => number
): Effect.Effect<boolean> =>
  Effect.suspend(() => {
    const [sentAt, { elections }] = [host.world.now, ledger]
    return Effect.map(Effect.result(call), (result) => {
      if (Result.isFailure(result)) return false
      const promise = { ttl: ttlOf(result.success), sentAt, rate: host.rate, answeredAt: host.world.now, elections }
      ledger.promises.set(name, promise)
      const endedAt = typeof name === "number" ? ledger.endedAt.get(name) : undefined
      if (endedAt !== undefined && ledger.isEarly(promise, endedAt)) {
        host.world.violate("I39", `lease ${name} was kept alive at ${sentAt}, and had ended at ${endedAt}`)
      }
      return true
    })
  })

/** Sets a key, sometimes in a txn. */
const setKey = ({ coverage, kv, random }: LeaseClientParts, key: string, value: string, options: TxnSetOptions) =>
  random.chance(0.4)
    ? Effect.map(
      kv.txn({ then: [Op.set(key, value, options)] }, { timeout: 1000 }),
      () => coverage.happened("key attached in a txn")
    )
    : Effect.asVoid(kv.set(key, value, { ...options, timeout: 1000 }))

const holdLease = Effect.fnUntraced(function*(parts: LeaseClientParts): Effect.fn.Return<void> {
  const { coverage, host, isLoaded, kv, ledger, nextSerial, random } = parts
  const id = nextSerial()
  ledger.askedUntil.set(id, 0)
  const ttl = drawTtl(parts)
  if (!(yield* promised(parts, id, kv.leases.grant({ ttl, id }, { timeout: 2000 }), (lease) => lease.ttl))) return
  for (let i = random.int(1, 3); i > 0; i--) {
    yield* Effect.ignore(setKey(parts, `l/${id}/${i}`, `h${nextSerial()}`, { lease: id }))
  }
  for (let times = random.int(0, 6); times > 0 && isLoaded(); times--) {
    yield* Effect.sleep(random.between(0.05, 0.7) * ttl)
    ledger.askedUntil.set(id, host.world.now + ledger.longest(ttl))
    const renewed = yield* promised(parts, id, kv.leases.keepAlive(id, { timeout: ttl }), (lease) => lease.ttl)
    ledger.askedUntil.set(id, host.world.now)
    if (renewed) coverage.happened("lease kept alive")
  }
  if (random.chance(0.2)) yield* Effect.ignore(kv.leases.revoke(id, { timeout: 1000 }))
})

const setTimed = Effect.fnUntraced(function*(parts: LeaseClientParts): Effect.fn.Return<void> {
  const { nextSerial, random } = parts
  const value = `h${nextSerial()}`
  const ttl = drawTtl(parts)
  const key = timedKeys[random.int(1, timedKeys.length) - 1]!
  yield* promised(parts, value, setKey(parts, key, value, { ttl }), () => ttl)
  if (!random.chance(0.2)) return
  yield* Effect.ignore(setKey(parts, key, `h${nextSerial()}`, { keepLease: true }))
})
