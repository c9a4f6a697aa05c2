/** Random calls that change indexed records, in every way that a store offers, and that declare and drop indexes. */
import { DistKv, Op, type Txn } from "@distkv/core"
import { findIndexStatuses, findNodeCalls, type IndexRequest, trunk } from "@distkv/core/internal/simulator"
import { Effect } from "effect"
import type { Prng } from "../world/Prng.ts"
import { root, type Spec, type Value } from "./IndexModel.ts"

/** The values below `n/` are in no history of calls. */
export const recordsPrefix = "n/ix/"

/** The fifth has a nested prefix. With it, more would cover a key than level 5 allows. The rest need level 6. */
export const specs: ReadonlyArray<Spec> = [
  { prefix: recordsPrefix, on: ["mail"], unique: true },
  { prefix: recordsPrefix, on: ["owner.id", "at"], unique: false },
  { prefix: recordsPrefix, on: ["at"], unique: false },
  { prefix: recordsPrefix, on: ["mail", "at"], unique: true },
  { prefix: `${recordsPrefix}a`, on: ["owner.id"], unique: true },
  { prefix: recordsPrefix, on: ["owner.id", "at"], unique: false, nulls: "first" },
  { prefix: recordsPrefix, on: ["owner.id", "mail"], unique: false, defaults: ["x", 7] },
  { prefix: recordsPrefix, on: ["owner.id", "at", "mail"], unique: true, defaults: [null, null, ""], nulls: "first" }
]

/** More than may cover one key. They have only one record, so that they cost little. */
export const crowdSpecs: ReadonlyArray<Spec> = Array.from(
  { length: 17 },
  (_, n) => ({ prefix: `${recordsPrefix}c`, on: [`field${n}`], unique: false })
)

const names = ["a", "a1", "a2", "a3", "b", "b1", "c", "d", "e", "é", "😀", "\uffff"]
const values: ReadonlyArray<Value> = ["", "x", "x\0", "xy", "\ud800", "😀", "\uffff", 0, -1.5, 7, 1e21, true, false]

export const drawName = (random: Prng): string => random.pick(names)

export const drawValue = (random: Prng): Value => random.pick(values)

const drawField = (random: Prng): unknown =>
  random.chance(0.75)
    ? drawValue(random)
    : random.pick([null, null, undefined, undefined, undefined, ["x"], {}, "long".repeat(300)])

const drawOwner = (random: Prng): unknown =>
  random.chance(0.85) ? { id: random.pick([drawField(random), "x", "x"]) } : random.pick([undefined, {}, null, "x"])

const nest = (depth: number): unknown => depth === 0 ? 0 : [nest(depth - 1)]

export const drawRecord = (random: Prng): Record<string, unknown> => ({
  mail: drawField(random),
  owner: drawOwner(random),
  at: drawField(random),
  // With the record itself, 99 arrays are the most that an index reads.
  other: random.chance(0.06) ? nest(random.pick([99, 100, 100])) : random.int(0, 9)
})

const drawText = (random: Prng): string =>
  random.chance(0.9) ? JSON.stringify(drawRecord(random)) : random.pick(["", "7", '{"mail":', '\ufeff{"mail":-0}'])

const timeout = 2000

type Store = DistKv["Service"]

/** `spanMs` is about the time for which leases and timed keys last. */
type Call = (kv: Store, random: Prng, spanMs: number) => Effect.Effect<{ readonly revision: number } | string, unknown>

const drawKey = (random: Prng): string => recordsPrefix + drawName(random)

const drawKeys = (random: Prng, most: number): ReadonlyArray<string> => [
  ...new Set(Array.from({ length: random.int(1, most) }, () => drawKey(random)))
]

const drawOps = (random: Prng): ReadonlyArray<Op> =>
  drawKeys(random, 3).map((key) => random.chance(0.7) ? Op.set(key, drawText(random)) : Op.delete(key))

const request = (kv: Store, index: unknown) => kv.txn({ index: index as IndexRequest } as Txn, { timeout })

const set: Call = (kv, random) => kv.set(drawKey(random), drawText(random), { timeout })

const swap: Call = (kv, random) => {
  const [a, b] = [drawKey(random), drawKey(random)]
  return Effect.flatMap(
    kv.getMany([a, b], { timeout }),
    ({ entries }) =>
      kv.txn({ then: [Op.set(a, entries[1]?.value ?? ""), Op.set(b, entries[0]?.value ?? "")] }, { timeout })
  )
}

const declare: Call = (kv, random) => request(kv, { action: "declare", ...random.pick(specs) })

const drop: Call = (kv, random) =>
  Effect.flatMap(request(kv, { action: "inspect", prefix: "" }), (result): ReturnType<Call> => {
    const all = findIndexStatuses(result)!
    const { id, prefix } = all.length === 0 ? { id: 1, prefix: recordsPrefix } : random.pick(all)
    // Only a cluster that has an index is sure to have closed their keys.
    return all.length > 0 && random.chance(0.3)
      ? kv.set(`${root}x`, "", { timeout })
      : request(kv, { action: "drop", prefix, id })
  })

/** Declares indexes until the limit of a key refuses one, and then makes room again. */
const crowd: Call = Effect.fnUntraced(function*(kv, random) {
  if (random.chance(0.75)) return yield* declare(kv, random, 0)
  const { prefix } = crowdSpecs[0]!
  yield* Effect.ignore(Effect.forEach(crowdSpecs, (spec) => request(kv, { action: "declare", ...spec })))
  const result = yield* request(kv, { action: "inspect", prefix })
  yield* Effect.forEach(findIndexStatuses(result)!, ({ id }) => request(kv, { action: "drop", prefix, id }), {
    concurrency: "unbounded"
  })
  return result
})

const calls: ReadonlyArray<Call> = [
  ...[set, set, set, swap, declare, declare, crowd, drop],
  (kv, random, spanMs) => kv.set(drawKey(random), drawText(random), { ttl: random.int(1, 3 * spanMs), timeout }),
  (kv, random, spanMs) =>
    Effect.flatMap(kv.leases.grant({ ttl: 2 * spanMs }, { timeout }), ({ id: lease }) => {
      const keepValue = random.chance(0.5)
      return kv.set(drawKey(random), keepValue ? "" : drawText(random), { keepValue, lease, timeout })
    }),
  (kv, random) => kv.set(drawKey(random), "", { keepValue: true, timeout }),
  (kv, random) => kv.setMany(drawKeys(random, 4).map((key) => [key, drawText(random)]), { timeout }),
  (kv, random) => kv.txn({ then: drawOps(random) }, { timeout }),
  (kv, random) => kv.delete(drawKey(random), { timeout }),
  (kv, random) => {
    const range = random.pick([{ prefix: drawKey(random) }, { from: ".distkv/i", to: ".distkv/j" }])
    const limited = random.chance(0.5) ? range : { ...range, limit: 2 }
    return random.chance(0.5)
      ? kv.deleteRange({ ...limited, timeout })
      : kv.txn({ then: [Op.deleteRange(limited)] }, { timeout })
  },
  (kv, random) =>
    findNodeCalls(kv)!.nestedTxn({ forks: [], steps: drawOps(random).map((op) => ({ side: trunk, op })) }, { timeout })
]

/** One random call. Returns the revision of its answer, or 0 if it has failed. */
export const writeAtRandom = (random: Prng, spanMs: number): Effect.Effect<number, never, DistKv> =>
  DistKv.use((kv) =>
    Effect.match(random.pick(calls)(kv, random, spanMs), {
      onFailure: () => 0,
      onSuccess: (result) => typeof result === "string" ? 0 : result.revision
    })
  )
