/** The claim as the store executes it, without workers. `DISTKV_SEEDS` runs more seeds. */
import { DistKv, DistKvLayer, Op, type Txn } from "@distkv/core"
import type { ClaimResponse, JobClaim } from "@distkv/core/internal/simulator"
import { isFull, listSeeds } from "@distkv/harness"
import { makePrng } from "@distkv/simulator"
import { assert, it } from "@effect/vitest"
import { Array as Arr, Effect, Schema } from "effect"
import { JobQueue } from "../../src/JobQueue.ts"

const setUp = Effect.gen(function*() {
  const kv = yield* DistKv
  const { id: lease } = yield* kv.leases.grant({ ttl: "1h" })
  const { session } = yield* kv.openSession()
  const usual = {
    queue: "queue/q",
    lease,
    limit: 1,
    now: 9e14,
    maxRunning: 0,
    suspects: "stop",
    sole: false,
    after: []
  }
  let sequence = 0
  /** Each run of the Effect is a copy of one call. */
  const claim = (fields: Partial<Record<keyof JobClaim, unknown>> = {}, then: ReadonlyArray<Op> = []) =>
    Effect.map(
      kv.txn({ then, claim: { ...usual, claimant: "{}", ...fields } } as Txn, {
        idempotencyKey: { session, sequence: ++sequence }
      }),
      ({ responses }) => responses.at(-1) as ClaimResponse
    )
  return { kv, claim, queue: yield* JobQueue.make("q", Schema.Int) }
})

const inMemory = Effect.provide(DistKvLayer.memory)

// fails-with: empty-claims-answer-copies, claim-copy-reads-later-revision
it.live("a repeated claim returns the same job, before and after the first is applied", () =>
  Effect.gen(function*() {
    const { claim, queue } = yield* setUp
    yield* queue.add(1)
    const call = claim()
    const [first, second] = yield* Effect.all([call, call], { concurrency: 2 })
    assert.lengthOf(first.entries, 2)
    assert.deepStrictEqual([second, yield* call], [first, first])
    assert.isEmpty((yield* claim()).entries)
  }).pipe(inMemory))

// fails-with: claim-search-has-no-bound
it.live("a claim passes a bounded number of running jobs, and the next goes on from there", () =>
  Effect.gen(function*() {
    const { claim, queue } = yield* setUp
    yield* queue.addMany(Arr.makeBy(17 * 128 + 1, (data) => ({ data })))
    for (let n = 0, after: unknown = []; n < 17; n++) after = (yield* claim({ limit: 128, after })).after
    const { after, entries, more } = yield* claim()
    assert.deepStrictEqual([entries, more], [[], true])
    assert.lengthOf((yield* claim({ after })).entries, 2)
  }).pipe(inMemory))

it.live("a claim with a bad field, or without its lease, is refused with its whole txn", () =>
  Effect.gen(function*() {
    const { claim, kv, queue } = yield* setUp
    const add = yield* queue.ops(1)
    for (const fields of [{ limit: 129 }, { now: -1 }, { queue: "" }, { after: "a" }, { suspects: "all" }]) {
      assert.include((yield* Effect.flip(claim(fields, add))).message, "claim: ")
    }
    assert.strictEqual((yield* Effect.flip(claim({ lease: 7 }, add)))._tag, "LeaseNotFound")
    assert.isEmpty((yield* kv.list()).entries)
  }).pipe(inMemory))

// fails-with: claim-trusts-progress, claim-takes-an-id-twice
it.live.each(listSeeds(isFull ? 300 : 3))(
  "seed %i: no content of a queue's keys stops the node",
  (seed) =>
    Effect.gen(function*() {
      const { claim, kv } = yield* setUp
      const { chance, int, pick } = makePrng(seed)
      const drawNumber = () => pick([0, 1, 2, 3, -1, 0.5, 2 ** 53 - 1, 1e308, "1", null, true, [], {}])
      const drawDigits = () =>
        chance(0.9)
          ? `${pick([0, 0, 0, int(0, 9)])}${`${int(0, 3)}`.padStart(15, "0")}`
          : pick(["", "x", "9".repeat(16)])
      const drawKey = (base: string) => {
        const folder = chance(0.7) ? `ready/${drawDigits()}/${drawDigits()}` : pick(["claim", "element", "ready"])
        return `${base}/${folder}/${pick(["a", "b", `${int(0, 9)}`, "", "a/b", "\0", "x".repeat(1024)])}`.slice(0, 1024)
      }
      const drawValue = (): string | Uint8Array =>
        chance(0.5)
          ? JSON.stringify({
            attempts: drawNumber(),
            bytes: 1,
            losses: drawNumber(),
            claimed: chance(0.5),
            cause: "\ud800"
          })
          : pick([
            "",
            "null",
            "7",
            "{",
            "[".repeat(2000) + "]".repeat(2000),
            "[".repeat(1e5),
            Uint8Array.of(0xff, 0xc0)
          ])
      let claimed = 0
      for (let round = 0; round < 60; round++) {
        const base = pick(["queue/q", "queue/q", "queue/q/ready", "q".repeat(int(980, 1024))])
        const drawKeys = (most: number) => [...new Set(Array.from({ length: int(0, most) }, () => drawKey(base)))]
        yield* kv.txn({ then: drawKeys(20).map((key) => Op.set(key, drawValue())) })
        const then = chance(0.2)
          ? [Op.deleteRange({ prefix: pick(["queue/q/claim/", "queue/q/ready/0"]) })]
          : drawKeys(3).map((key) => chance(0.5) ? Op.delete(key) : Op.set(key, drawValue()))
        const [now, suspects] = [pick([0, 2, 2 ** 53 - 1]), pick(["stop", "skip", "skip", "take"])]
        const call = claim({
          queue: base,
          limit: int(0, 20),
          now,
          suspects,
          maxRunning: pick([0, 0, 5]),
          after: drawKeys(2)
        }, then)
        const response = yield* call
        const ids = response.entries.filter(({ key }) => key.startsWith(`${base}/ready/`)).map(({ key }) =>
          key.split("/").at(-1)
        )
        assert.deepStrictEqual(ids, [...new Set(ids)])
        assert.deepStrictEqual(yield* call, response)
        claimed += ids.length
        if (chance(0.5)) yield* kv.deleteRange({ prefix: "queue/q/claim/" })
      }
      assert.isAbove(claimed, 0)
    }).pipe(inMemory)
)
