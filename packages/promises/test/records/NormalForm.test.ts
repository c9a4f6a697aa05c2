/** I234: a write stores a record as it reads. */
import { Collection, DistKv as Core, DistKvLayer } from "@distkv/core"
import { type } from "arktype"
import { Effect, Layer, Logger, Schema } from "effect"
import * as v from "valibot"
import { assert, it } from "vitest"
import { z } from "zod"
import type { StandardSchema } from "../../src/index.ts"
import { openForTest } from "../Stores.ts"

class Wrapper {
  readonly #content: unknown

  constructor(content: unknown) {
    this.#content = content
  }

  read(): unknown {
    return this.#content
  }
}

class User {
  readonly name: string

  constructor({ name }: { readonly name: string }) {
    this.name = name
  }
}

const name = z.object({ name: z.string().trim() })
const toMs = z.number().transform((seconds) => seconds * 1000)
const decrypt = <A extends { secret: string }>(one: A) => ({ ...one, plain: atob(one.secret) })
const lowerKeys = (given: object) =>
  Object.fromEntries(Object.entries(given).map(([key, part]) => [key.toLowerCase(), part]))
const junk = Object.fromEntries(Array.from({ length: 3000 }, (_, i) => [`junk${i}`, "A"]))

// What is given, and what must be stored if that differs.
it.each<[string, StandardSchema, unknown, unknown?]>([
  ["a removed and a trimmed field", name, { name: " A ", role: "admin" }, { name: "A" }],
  ["a loose object", name.loose(), { name: " A ", role: "admin" }, { name: "A", role: "admin" }],
  ["a derived field that is handed back", z.looseObject({ secret: z.string() }).transform(decrypt), {
    secret: "QQ==",
    plain: "A",
    other: 1
  }, { secret: "QQ==", other: 1 }],
  ["the same with ArkType", type({ secret: "string" }).pipe(decrypt), { secret: "QQ==", plain: "A" }, {
    secret: "QQ=="
  }],
  ["a bigint", z.coerce.bigint().array(), [42, "042"], ["42", "42"]],
  ["a field that would be converted twice", name.extend({ s: toMs }), { name: " A", s: 5, x: 1 }, { name: "A", s: 5 }],
  ["a time with a zone", z.coerce.date().array(), ["2030-01-07T10:00+02:00"], ["2030-01-07T08:00:00.000Z"]],
  ["a number that reads as a Date", z.union([z.number().transform((ms) => new Date(ms)), z.string()]).array(), [0]],
  ["a renamed field among many", z.object({ a: z.string().optional() }).transform(({ a }) => ({ b: a })), {
    ...junk,
    a: "A"
  }, { a: "A" }],
  [
    "a renamed object",
    z.object({ home: name, token: z.string().optional() }).transform(({ home }) => ({ address: home })),
    { home: { name: "A", x: 1 }, token: "t" },
    { home: { name: "A" }, token: "t" }
  ],
  ["names that are converted first", z.preprocess(lowerKeys, z.object({ a: name })), { A: { name: "A", x: 1 }, B: 1 }, {
    a: { name: "A" }
  }],
  [
    "a field without which the value is invalid",
    name.extend({ again: z.string() }).transform(({ name }) => ({ name })),
    { name: "A", again: "A" }
  ],
  ["a filtered array", name.array().transform((all) => all.filter((one) => one.name !== "")), [{ name: "" }, {
    name: "A",
    x: 1
  }], [{ name: "A" }]],
  [
    "a declared field that does not show yet",
    name.extend({ nick: z.string().optional() }).partial().transform((one) => ({ label: one.nick ?? one.name })),
    { name: "A", nick: "B" }
  ],
  ["a renamed field that equals its default", z.object({ a: z.int().default(1) }).transform(({ a }) => ({ b: a })), {
    a: 1
  }],
  [
    "a declared field of a copied input",
    z.preprocess(
      (given: object) => ({ ...given }),
      z.object({ a: z.int().optional(), url: z.url() }).transform(({ url }) => ({ url: new URL(url) }))
    ),
    { a: 1, url: "a:b", password: "secret" },
    { a: 1, url: "a:b" }
  ],
  ["an instance with fields", name.transform((one) => new User(one)), { name: " A", role: "admin" }, { name: "A" }],
  ["an instance that hides a field", z.object({ a: z.int().optional() }).transform((one) => new Wrapper(one)), {
    a: 1
  }],
  ["an instance that hides its input", z.unknown().transform((one) => new Wrapper(one)), { a: { b: 1 } }],
  ["a function that hides a field", z.object({ a: z.int().optional() }).transform(({ a }) => ({ get: () => a })), {
    a: 1
  }],
  ["a schema that clones its input", z.preprocess((given) => structuredClone(given), name), { name: "A", x: 1 }, {
    name: "A"
  }]
])("a write with %s", async (...[_, schema, given, stored = given]) => {
  const kv = await openForTest()
  for (const key of ["first", "second"]) {
    await kv.collection("", schema).set(key, given)
    assert.deepStrictEqual((await kv.get(key))?.json(), stored)
  }
})

it.each<[string, StandardSchema]>([
  ["Zod", z.object({ secret: z.string() }).transform(decrypt)],
  ["Valibot", v.pipe(v.object({ secret: v.string() }), v.transform(decrypt))],
  ["ArkType", type({ "+": "delete", secret: "string" }).pipe(decrypt)]
])("a derived field that is handed back is not stored, with %s", async (_, schema) => {
  const kv = await openForTest()
  const secrets = kv.collection("", schema)
  await secrets.set("a", { secret: "YQ==" })
  await secrets.set("b", await secrets.get("a"))
  await secrets.update("a", (same) => same)
  for (const key of ["a", "b"]) assert.strictEqual((await kv.get(key))?.text(), '{"secret":"YQ=="}')
})

it("the payload of a job lacks what its schema removes, and live values share no default", async () => {
  const kv = await openForTest()
  await kv.queue("mails", name).add({ name: "A", password: "hunter2" } as never)
  assert.notInclude((await kv.list({ prefix: "queue/" })).entries.map((entry) => entry.text()).join(), "hunter2")
  const Config = z.object({ access: z.object({ roles: z.array(z.string()) }).default({ roles: [] }) })
  await kv.set("config", "{}")
  await using live = await kv.live("config", Config)
  live.state().value!.access.roles.push("admin")
  assert.isEmpty(Config.parse({}).access.roles)
})

it("a part that the output has twice is one object, and an update keeps a declared field that it cannot see", async () => {
  const kv = await openForTest()
  const List = z.object({ items: z.object({ done: z.boolean() }).array(), note: z.string().optional() })
  const lists = kv.collection("", List.transform(({ items }) => ({ items, first: items[0]! })))
  await lists.set("a", { items: [{ done: false }], note: "n" })
  await lists.update("a", (list) => {
    list.first.done = true
    return list
  })
  assert.deepStrictEqual((await kv.get("a"))?.json(), { items: [{ done: true }], note: "n" })
})

it("the schema runs a few times for a record with 10,000 names that it converts", async () => {
  let runs = 0
  const schema = z.record(z.string(), toMs).refine(() => ++runs > 0)
  await (await openForTest()).collection("", schema).set(
    "a",
    Object.fromEntries(Array.from({ length: 10_000 }, (_, i) => [`name${i}`, 1]))
  )
  assert.isAtMost(runs, 12)
})

// fails-with: result-keeps-its-marks, json-text-loses-fields
it("the result of a transaction has no marks, and an update loses no field of JSON within a string", async () => {
  const kv = await openForTest()
  await kv.set("r/a", '{"home":{"name":"A","floor":3}}')
  const text = Schema.fromJsonString(Schema.Struct({ name: Schema.String }))
  const records = kv.collection("r/", z.object({ home: name }))
  const read = await kv.transaction((tx) => tx.collection(records).get("a"))
  assert.isEmpty(Object.getOwnPropertySymbols(read!.home))
  const change = Effect.gen(function*() {
    const texts = yield* Collection.make("r/", Schema.Struct({ text }))
    yield* (yield* Core).set("r/a", JSON.stringify({ text: '{"name":"A","floor":3}' }))
    yield* texts.update("a", (same) => same)
    return yield* Effect.flip(texts.update("a", (old) => ({ text: { ...old.text, name: "B" } })))
  })
  const { message } = await Effect.runPromise(
    Effect.provide(change, Layer.provide(DistKvLayer.memory, Logger.layer([])))
  )
  assert.include(message, 'it would lose the stored field "text.floor"')
})

it("the objects within a class keep their unknown fields if they are changed in place", async () => {
  const Tag = Schema.Struct({ name: Schema.String })
  class Post extends Schema.Class<Post>("Post")({ tags: Schema.Array(Tag) }) {}
  const change = Effect.gen(function*() {
    const [kv, posts] = [yield* Core, yield* Collection.make("posts/", Post)]
    yield* kv.set("posts/a", JSON.stringify({ tags: [..."abc"].map((name, rank) => ({ name, rank })) }))
    const { message } = yield* Effect.flip(posts.update("a", ({ tags }) => new Post({ tags: tags.slice(1) })))
    assert.include(message, "change it in place with Object.assign")
    yield* posts.update("a", (post) => Object.assign(post, { tags: post.tags.slice(1) }))
    yield* posts.update("a", (post) => {
      Object.assign(post.tags[0]!, { name: "B" })
      return post
    })
    return new TextDecoder().decode((yield* kv.get("posts/a")).value)
  })
  const text = await Effect.runPromise(Effect.provide(change, Layer.provide(DistKvLayer.memory, Logger.layer([]))))
  assert.strictEqual(text, '{"tags":[{"name":"B","rank":1},{"name":"c","rank":2}]}')
})
