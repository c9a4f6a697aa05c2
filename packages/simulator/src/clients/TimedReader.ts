/** I310: a client that looks at keys just after their time, in each way, and must not see them. */
import { Op } from "@distkv/core"
import { clockGrainMs } from "@distkv/core/internal/simulator"
import { Effect } from "effect"
import type { LeaseClientParts } from "./LeaseClient.ts"
import { timedKeys } from "./LeaseLedger.ts"

type Seen = ReadonlyArray<{ readonly key: string; readonly value: Uint8Array } | null>

const options = { timeout: 1000 }
const prefix = "l/timed/"

const drawCall = ({ kv, random }: LeaseClientParts): Effect.Effect<Seen, unknown> => {
  const key = random.pick(timedKeys)
  const listing = Op.list({ prefix })
  return random.pick<() => Effect.Effect<Seen, unknown>>([
    () => Effect.map(kv.get(key, options), (entry) => [entry]),
    () => Effect.map(kv.getMany(timedKeys, options), ({ entries }) => entries),
    () => Effect.map(kv.list({ prefix, ...options }), ({ entries }) => entries),
    () => Effect.map(kv.txn({ then: [listing] }, options), ({ responses }) => responses[0].entries),
    // The delete makes it a write.
    () => Effect.map(kv.txn({ then: [listing, Op.delete("l/none")] }, options), ({ responses }) => responses[0].entries)
  ])()
}

/** The wait until the next key that was promised has had its time; at most an election timeout. */
const findWaitMs = ({ electionTimeoutMs, host, ledger }: LeaseClientParts): number => {
  let waitMs = electionTimeoutMs
  for (const [name, { answeredAt, ttl }] of ledger.promises) {
    const leftMs = answeredAt + ttl + clockGrainMs + 5 - host.world.now
    if (typeof name === "string" && leftMs > 1) waitMs = Math.min(waitMs, leftMs)
  }
  return waitMs
}

const look = Effect.fnUntraced(function*(parts: LeaseClientParts): Effect.fn.Return<void> {
  const { coverage, electionTimeoutMs, host: { world }, isLoaded, ledger } = parts
  const waitMs = findWaitMs(parts)
  yield* Effect.sleep(waitMs)
  if (!isLoaded()) return
  const sentAt = world.now
  const seen = yield* Effect.orElseSucceed(drawCall(parts), (): Seen => [])
  if (waitMs < electionTimeoutMs) coverage.happened("key read at its end")
  for (const entry of seen) {
    const promise = entry === null ? undefined : ledger.promises.get(new TextDecoder().decode(entry.value))
    const lateMs = promise === undefined ? 0 : ledger.measureLateness(promise, sentAt)
    if (lateMs > 0) world.violate("I310", `${entry!.key} was seen ${lateMs.toFixed(0)} ms after its time`)
  }
})

export const runTimedReader = (parts: LeaseClientParts): Effect.Effect<never> => Effect.forever(look(parts))
