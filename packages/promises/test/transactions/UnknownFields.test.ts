/** I227: an old and a new schema on one collection. */
import { Schema } from "effect"
import * as v from "valibot"
import { assert, describe, it } from "vitest"
import { z } from "zod"
import type { Collection, DistKv, StandardSchema } from "../../src/index.ts"
import { openForTest } from "../Stores.ts"

interface User {
  readonly visits: number
  readonly nick?: string | undefined
  readonly home: { readonly city: string; readonly zip?: number }
  readonly seats?: number
}

const addIf = (isNew: boolean, fields: object): object => isNew ? fields : {}

const withZod = (isNew: boolean): z.ZodType =>
  z.object({
    visits: z.number(),
    nick: z.string().optional(),
    home: z.object({ city: z.string(), ...isNew && { zip: z.number() } }),
    ...isNew && { seats: z.number() }
  })

const schemas: Readonly<Record<string, (isNew: boolean) => unknown>> = {
  Zod: withZod,
  "asynchronous Zod": (isNew) => withZod(isNew).refine(async () => true),
  Valibot: (isNew) =>
    v.object({
      visits: v.number(),
      nick: v.optional(v.string()),
      home: v.object({ city: v.string(), ...addIf(isNew, { zip: v.number() }) }),
      ...addIf(isNew, { seats: v.number() })
    }),
  Effect: (isNew) =>
    Schema.toStandardSchemaV1(Schema.Struct({
      visits: Schema.Finite,
      nick: Schema.optional(Schema.String),
      home: Schema.Struct({ city: Schema.String, ...addIf(isNew, { zip: Schema.Finite }) }),
      ...addIf(isNew, { seats: Schema.Finite })
    }))
}

type Change = <A>(kv: DistKv, values: Collection<A>, f: (value: A) => A) => Promise<unknown>

const ways: Readonly<Record<string, Change>> = {
  update: (_, values, f) => values.update("ann", f),
  "a transaction with get": (kv, values, f) =>
    kv.transaction(async (tx) => tx.collection(values).set("ann", f((await tx.collection(values).get("ann"))!))),
  "a transaction with list": (kv, values, f) =>
    kv.transaction(async (tx) => {
      for (const { key, value } of (await tx.collection(values).list()).entries) {
        tx.collection(values).set(key, f(value))
      }
    })
}

describe.each(Object.entries(ways))("%s", (_, change) => {
  it.each(Object.entries(schemas))(
    "of both versions loses no field, and removes a known one, with %s",
    async (_, make) => {
      const kv = await openForTest()
      const open = (isNew: boolean): Collection<User> => kv.collection("u/", make(isNew) as StandardSchema<User, User>)
      const [older, newer] = [open(false), open(true)]
      await newer.set("ann", { visits: 0, nick: "A", home: { city: "Oslo", zip: 1 }, seats: 0 })
      await Promise.all([1, 2, 3].flatMap(() => [
        change(kv, older, ({ home, visits }) => ({ visits: visits + 1, home: { ...home, city: "Rome" } })),
        change(kv, newer, (user) => ({ ...user, seats: user.seats! + 1 }))
      ]))
      assert.deepStrictEqual((await kv.get("u/ann"))?.json(), { visits: 3, home: { city: "Rome", zip: 1 }, seats: 3 })
    }
  )

  it("with keepUnknownFields: false stores the record as set does", async () => {
    const kv = await openForTest()
    await kv.set("u/ann", '{"nick":" A ","plan":"secret"}')
    await change(
      kv,
      kv.collection("u/", z.object({ nick: z.string().trim() }), { keepUnknownFields: false }),
      (same) => same
    )
    assert.strictEqual((await kv.get("u/ann"))?.text(), '{"nick":"A"}')
  })
})

const optional = z.object({ a: z.number().optional() })
const union = z.union([
  z.object({ t: z.literal(1), a: z.unknown() }),
  optional.extend({ t: z.literal(2), b: z.any().optional() })
])

it.each<[string, z.ZodType, string, unknown, string]>([
  ["an entry of a record", z.record(z.string(), optional), '{"p":{"x":1},"q":{"x":2}}', { p: {} }, '{"p":{"x":1}}'],
  ["a field of a loose object", z.looseObject({}), '{"x":1}', {}, "{}"],
  ["a renamed field", optional.transform(({ a }) => ({ b: a })), '{"a":1,"x":1}', {}, '{"x":1}'],
  ["the fields of a union's case", union, '{"t":1,"a":1,"x":1}', { t: 2 }, '{"t":2,"x":1}'],
  [
    "nothing beside a random default",
    z.object({ a: z.number().default(Math.random) }),
    '{"x":1}',
    { a: 1 },
    '{"a":1,"x":1}'
  ],
  [
    "no field with a special name",
    optional,
    '{"__proto__":{"a":1},"toString":null}',
    {},
    '{"__proto__":{"a":1},"toString":null}'
  ]
])("an update removes %s", async (_, schema, stored, next, expected) => {
  const kv = await openForTest()
  await kv.set("u/ann", stored)
  await kv.collection("u/", schema).update("ann", () => next)
  assert.strictEqual((await kv.get("u/ann"))?.text(), expected)
})

it("a transaction that deletes a key before it sets it keeps nothing", async () => {
  const kv = await openForTest()
  await kv.set("u/ann", '{"a":1,"x":1}')
  await kv.transaction(async (tx) => {
    const users = tx.collection(kv.collection("u/", optional))
    const ann = await users.get("ann")
    users.delete("ann")
    users.set("ann", ann!)
  })
  assert.strictEqual((await kv.get("u/ann"))?.text(), '{"a":1}')
})

it("the option must be a flag, and needs JSON", async () => {
  const kv = await openForTest()
  assert.throws(() => kv.collection("u/", optional, { keepUnknownFields: 1 as never }), /true or false/)
  assert.throws(
    () => kv.collection("u/", z.string(), { keepUnknownFields: true, format: "text" }),
    /needs the format "json"/
  )
})
