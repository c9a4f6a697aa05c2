/** What a collection stores if its schema's output differs from its input, or JSON cannot hold a value. */
import { type } from "arktype"
import { Effect, Schema } from "effect"
import { randomUUID } from "node:crypto"
import { runInNewContext } from "node:vm"
import * as v from "valibot"
import { assert, it } from "vitest"
import { z } from "zod"
import type { StandardSchema } from "../src/index.ts"
import { openForTest, rejection } from "./Stores.ts"

const toMs = (seconds: number): number => seconds * 1000
const Ms = z.number().transform(toMs)

it.each<[string, z.ZodType, unknown]>([
  ["a factor", Ms, 5],
  ["an asynchronous factor", z.number().transform(async (n) => toMs(n)), 5],
  ["a division that soon reaches 0", z.number().transform((ms) => Math.floor(ms / 1000)), 5000],
  ["a negation", z.boolean().transform((is) => !is), true],
  ["a transformed default", z.number().default(5).transform(toMs), undefined],
  ["a longer array", z.array(z.string()).transform((tags) => [...tags, "all"]), ["a"]],
  ["a reversed array", z.array(z.int()).transform((all) => all.toReversed()), [1, 2]],
  ["a shifted date", z.coerce.date().transform((at) => new Date(at.getTime() + 1)), new Date(0)],
  ["a codec", z.codec(z.number(), z.number(), { decode: toMs, encode: (ms) => ms / 1000 }), 5],
  ["one side of a union", z.union([z.string().transform(Number), Ms]), "5"],
  ["swapped fields", z.object({ a: z.int(), b: z.int() }).transform(({ a, b }) => ({ a: b, b: a })), { a: 1, b: 2 }],
  ["a fallback", z.stringbool().catch(false), "yes"],
  ["a record", z.record(z.string(), Ms), { a: 1 }],
  ["a renamed field", z.object({ s: z.number().default(1) }).transform(({ s }) => ({ ms: toMs(s) })), { s: 5 }]
])("an update that would apply %s again is refused", async (_, field, given) => {
  const jobs = (await openForTest()).collection("jobs/", z.object({ field, runs: z.int() }))
  await jobs.set("a", { field: given, runs: 0 })
  const before = await jobs.getEntry("a")
  const refusals = await Promise.all([
    jobs.update("a", (job) => ({ ...job, runs: 1 })),
    jobs.update("a", (job) => Object.assign(job, { runs: 1 }))
  ].map((call) => rejection("InvalidRequest", call)))
  for (const { message } of refusals) assert.match(message, /: field[.\w]*: .*convert it back/)
  assert.deepStrictEqual(await jobs.getEntry("a"), before)
  await jobs.update("a", () => ({ field: given, runs: 1 }))
  assert.deepStrictEqual(await jobs.get("a"), { field: before?.value.field, runs: 1 })
})

it("so is one that moves the field, takes it from initial, or converts only other fields back", async () => {
  const kv = await openForTest()
  const lists = kv.collection("lists/", z.array(z.object({ pause: Ms })))
  await lists.set("a", [{ pause: 1 }, { pause: 2 }])
  await rejection("InvalidRequest", lists.update("a", (all) => all.slice(1).map((one) => ({ ...one }))))
  await rejection("InvalidRequest", lists.update("b", (all) => all, { initial: [{ pause: 5000 }] }))
  const mixed = kv.collection("mixed/", z.object({ pause: Ms, port: z.string().transform(Number) }))
  await mixed.set("a", { pause: 5, port: "80" })
  for (const key of ["a", "b"]) {
    const initial = { pause: 5000, port: 80 }
    await rejection("InvalidRequest", mixed.update(key, (one) => ({ ...one, port: "81" }), { initial }))
    await mixed.update(key, ({ pause }) => ({ pause: pause / 1000 + 1, port: "81" }), { initial })
    assert.deepStrictEqual(await mixed.get(key), { pause: 6000, port: 81 })
  }
})

it("an output that is no input is refused, and a value without its defaults is protected too", async () => {
  const kv = await openForTest()
  await kv.set("a", '{"on":"yes","first_name":"Ann"}')
  const schemas: ReadonlyArray<StandardSchema> = [
    z.object({ on: z.stringbool() }),
    z.object({ first_name: z.string() }).transform(({ first_name }) => ({ firstName: first_name })),
    z.object({ first_name: z.string().optional() }).transform(({ first_name }) => ({ firstName: first_name })),
    z.object({ pause: Ms.default(5000) })
  ]
  for (const schema of schemas) await rejection("InvalidRequest", kv.collection("", schema).update("a", (same) => same))
  assert.strictEqual((await kv.get("a"))?.version, 1)
})

it("an update may hand back fields that are tidied, coerced, sorted or derived", async () => {
  const Order = z.object({
    name: z.string().trim(),
    at: z.coerce.date(),
    prices: z.array(z.int()).transform((all) => all.toSorted((a, b) => a - b))
  }).transform((order) => ({ ...order, total: order.prices.reduce((a, b) => a + b, 0) }))
  const orders = (await openForTest()).collection("orders/", Order)
  const initial = { name: " Ann ", at: new Date(0), prices: [3], total: 3 }
  for (const price of [1, 2]) {
    await orders.update("a", (order) => {
      order.prices.push(price)
      return order
    }, { initial })
  }
  assert.deepStrictEqual(await orders.get("a"), { name: "Ann", at: new Date(0), prices: [1, 2, 3], total: 6 })
  assert.deepStrictEqual(initial.prices, [3])
})

/** A default that changes only between the test's calls, like a coarse clock. */
let day = 0
const Day = z.object({ day: z.int().default(() => day) })

it.each<[string, StandardSchema, unknown]>([
  ["Zod", Day, {}],
  ["Valibot", v.object({ day: v.optional(v.number(), () => day) }), {}],
  ["ArkType", type({ day: ["number", "=", () => day] }), {}],
  [
    "Effect",
    Schema.toStandardSchemaV1(
      Schema.Struct({ day: Schema.Int.pipe(Schema.withDecodingDefault(Effect.sync(() => day))) })
    ),
    {}
  ],
  ["an asynchronous schema", Day.refine(async () => true), {}],
  ["elements of arrays", z.array(Day), [{}, { day: -1 }, {}]],
  ["a copied input", z.preprocess((input: object) => ({ ...input }), Day), {}],
  ["a date", z.object({ at: z.coerce.date().default(() => new Date(day)) }), {}],
  ["an invalid field", z.object({ id: z.string().catch(() => randomUUID()) }), { id: null }],
  [
    "a field beside transformed ones",
    Day.extend({ a: Ms.prefault(5), b: z.string().default("1").transform(Number) }),
    {}
  ]
])("a revision always reads the same with the defaults of %s", async (_, schema, given) => {
  const values = (await openForTest()).collection("values/", schema)
  await values.set("a", given)
  await values.set("b", given)
  await values.update("b", () => given)
  const first = await values.list()
  day++
  assert.deepStrictEqual(await values.list(), first)
})

it("defaults are stored, and derived fields are not", async () => {
  const kv = await openForTest()
  const decrypt = <A extends { secret: string }>(one: A) => ({ ...one, plain: atob(one.secret) })
  const schemas: ReadonlyArray<StandardSchema> = [
    z.object({ secret: z.string(), n: z.int().default(1) }).transform(decrypt),
    v.pipe(v.object({ secret: v.string(), n: v.optional(v.number(), 1) }), v.transform(decrypt)),
    type({ secret: "string", n: "number = 1" }).pipe(decrypt)
  ]
  for (const schema of schemas) {
    await kv.txn({ then: [kv.collection("", schema).op.set("a", { secret: "YQ==" })] })
    assert.strictEqual((await kv.get("a"))?.text(), '{"secret":"YQ==","n":1}')
  }
})

it("a value without its defaults still reads, and its next update stores what the function saw", async () => {
  const kv = await openForTest()
  const users = kv.collection("", z.object({ id: z.string().default(randomUUID), name: z.string().trim() }))
  await kv.set("a", '{"name":"Ann"}')
  const { value: { id } } = await users.update("a", (user) => ({ ...user, name: " Bob" }))
  assert.deepStrictEqual<unknown>(await users.get("a"), { id, name: "Bob" })
})

it("a value that would read differently each time is refused, and so is z.date(), with the remedy", async () => {
  const kv = await openForTest()
  const refuse = async (field: z.ZodType, given: unknown) =>
    (await rejection("InvalidRequest", kv.collection("", z.object({ field })).set("a", { field: given }))).message
  assert.match(await refuse(z.string().transform((text) => text + randomUUID()), ""), /field: .*at each read/)
  assert.match(await refuse(z.int().transform((ms) => Date.now() + ms), 5), /field: .*at each read/)
  assert.match(await refuse(z.date().default(() => new Date()), undefined), /field: .*at each read/)
  assert.match(await refuse(z.date(), new Date()), /field: .*z\.coerce\.date\(\)/)
})

class Hidden {
  readonly #content = 1

  read(): number {
    return this.#content
  }
}

it("what JSON would lose is refused with its path, by every kind of write", async () => {
  const kv = await openForTest()
  const lost: ReadonlyArray<unknown> = [
    [new Map([[1, 2]]), new Set([1]), runInNewContext("new Map()"), Uint8Array.of(1), new ArrayBuffer(1), /a/],
    [Promise.resolve(1), Object.assign(new Error("a"), { code: 1 }), new Hidden(), [1].values(), new Date(NaN)],
    [Infinity, NaN, 1n, undefined, Symbol("a"), randomUUID, { toJSON: () => new Set() }]
  ].flat()
  for (const values of [kv.collection(""), kv.collection("", z.unknown())]) {
    for (const part of lost) {
      const value = { list: [0, part] }
      const refusals = await Promise.all([
        values.set("a", value),
        values.update("a", () => value, { initial: 0 }),
        values.encode("a", value),
        kv.txn({ then: [values.op.set("a", value)] })
      ].map((call) => rejection("InvalidRequest", call)))
      for (const { message } of refusals) assert.include(message, "list.1: JSON cannot hold")
    }
    const cycle: Array<unknown> = []
    cycle.push(cycle)
    assert.match((await rejection("InvalidRequest", values.set("a", { cycle }))).message, /cycle\.0: .*itself/)
  }
  assert.isNull(await kv.get("a"))
})

it("toJSON, the fields of instances, shared parts and objects of other realms are stored", async () => {
  const values = (await openForTest()).collection("")
  const shared = Object.assign(new Hidden(), { x: 1, absent: undefined, method: () => 1 })
  await values.set("a", [new URL("a:b"), shared, shared, Object.create(null), runInNewContext("({})")])
  assert.deepStrictEqual(await values.get("a"), ["a:b", { x: 1 }, { x: 1 }, {}, {}])
})
