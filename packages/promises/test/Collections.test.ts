/** Collections with Standard Schemas. The tests of core cover the calls themselves. */
import { Schema } from "effect"
import { assert, expectTypeOf, it } from "vitest"
import { z } from "zod"
import { type Collection, type DecodeFailed, DistKvError } from "../src/index.ts"
import { openForTest, rejection } from "./Stores.ts"

const User = z.object({ name: z.string(), visits: z.number().default(0) })

it("writes take the schema's input and store it as plain JSON; reads return its output", async () => {
  const kv = await openForTest()
  const users = kv.collection("users/", User)
  expectTypeOf(users).toEqualTypeOf<Collection<z.output<typeof User>, z.input<typeof User>>>()
  await users.set("ann", { name: "Ann" }, { ttl: "1h" })
  assert.strictEqual((await kv.get("users/ann"))?.text(), '{"name":"Ann","visits":0}')
  assert.deepStrictEqual([await users.get("ann"), await users.get("bob")], [{ name: "Ann", visits: 0 }, null])
  const visit = () => users.update("ann", (user) => ({ ...user, visits: user.visits + 1 }))
  await Promise.all([visit(), visit()])
  assert.deepInclude(await users.getEntry("ann"), { key: "ann", value: { name: "Ann", visits: 2 }, ttl: 3_600_000 })
  await rejection("KeyNotFound", users.update("bob", (user) => user))

  const doubled = kv.collection("doubled/", z.number().transform((n) => 2 * n))
  await doubled.set("a", 1)
  assert.strictEqual(await doubled.get("a"), 2)
})

it("a value that could not be read back is not written", async () => {
  const kv = await openForTest()
  const users = kv.collection("users/", User)
  const refusals = await Promise.all([
    users.set("ann", { name: 1 } as never),
    users.update("ann", (async () => ({ name: "Ann" })) as never, { initial: { name: "", visits: 0 } }),
    kv.txn({ then: [users.op.set("ann", {} as never)] }),
    // JSON has no dates, so the schema would get a string.
    kv.collection("days/", z.date()).set("a", new Date()),
    kv.collection("any/").set("a", undefined)
  ].map((call) => rejection("InvalidRequest", call)))
  assert.match(String(refusals[0]?.message), /"users\/ann".*: name: .*expected string/)
  assert.deepStrictEqual((await kv.list()).entries, [])
  assert.throws(() => kv.collection("a/", Schema.String as never), DistKvError, /toStandardSchemaV1/)
  assert.throws(() => kv.collection("a/", undefined, { formt: "text" } as never), DistKvError, /unknown option/)
})

it("an invalid stored value is an error that names its key, in reads, lists and watches", async () => {
  const kv = await openForTest()
  const users = kv.collection("users/", User)
  await kv.setMany([["users/ann", '{"name":"Ann"}'], ["users/bad", "{}"]])
  assert.deepInclude(await rejection("DecodeFailed", users.get("bad")), { prefix: "users/", key: "bad", applied: null })
  await rejection("DecodeFailed", users.list())
  const errors: Array<DecodeFailed> = []
  const onInvalid = (error: DecodeFailed) => errors.push(error)
  const keys = (await users.list({ onInvalid })).entries.map(({ key }) => key)
  for await (const { key } of users.entries({ onInvalid })) keys.push(key)
  for await (const message of users.watch({ initial: true })) {
    if (message.type === "Present") errors.push(...message.invalid)
    if (message.type === "Started") await kv.setMany([["users/bad", "[]"], ["users/bob", '{"name":"Bob"}']])
    if (message.type !== "Changes") continue
    for (const event of message.events) event.type === "Invalid" ? errors.push(event.error) : keys.push(event.key)
    break
  }
  assert.deepStrictEqual(keys, ["ann", "ann", "bob"])
  assert.deepStrictEqual(errors.map((error) => error instanceof DistKvError && error.key), ["bad", "bad", "bad", "bad"])
})

it("a collection has guards and operations for a txn, and live copies", async () => {
  const kv = await openForTest()
  const users = kv.collection("users/", User)
  const create = { if: [users.absent("bob")], then: [users.op.set("bob", { name: "Bob" })] } as const
  assert.isTrue((await kv.txn(create)).succeeded)
  const again = await kv.txn({ ...create, else: [users.op.get("bob")] })
  if (again.succeeded || again.responses[0] === null) assert.fail("the key exists")
  const entry = await users.decode(again.responses[0])
  assert.isTrue((await kv.txn({ if: [users.unchanged(entry)] })).succeeded)
  await using one = await users.live("bob")
  await using all = await users.liveMap()
  assert.deepStrictEqual([one.get(), all.get("bob")], [{ name: "Bob", visits: 0 }, entry.value])
})

it("the schema may be asynchronous, come from Effect, throw, or be absent", async () => {
  const kv = await openForTest()
  const small = kv.collection("small/", z.number().refine(async (n) => n < 2, "too large"))
  await small.set("a", 0)
  assert.strictEqual((await small.update("a", (n) => n + 1)).value, 1)
  assert.match((await rejection("InvalidRequest", small.update("a", (n) => n + 1))).message, /too large/)

  const numbers = kv.collection("n/", Schema.toStandardSchemaV1(Schema.FiniteFromString), { format: "text" })
  expectTypeOf(numbers).toEqualTypeOf<Collection<number, string>>()
  await numbers.set("a", "7")
  assert.deepStrictEqual([await numbers.get("a"), await kv.collection<number>("n/").get("a")], [7, 7])

  for (const validate of [() => assert.fail("broken"), async () => assert.fail("broken")]) {
    const broken = kv.collection("n/", { "~standard": { version: 1, validate } })
    assert.strictEqual(
      (await rejection("DecodeFailed", broken.get("a"))).reason,
      "the schema has thrown AssertionError"
    )
  }
})

it.each([
  [[], "tenant/1", 'the keys of "tenant/12" too'],
  [[], "größe", "does not end with a separator"],
  [["users/"], "users/ann/", 'shares keys with the collection "users/"'],
  [["users/ann/"], "users/", 'shares keys with the collection "users/ann/"'],
  [[], "queue/", 'own keys below "queue/"'],
  [[], "cron/mine/", 'own keys below "cron/"'],
  [[], ".", 'own keys below ".distkv/"']
])("after the prefixes %j, refuses %j unless it may overlap", async (earlier, prefix, words) => {
  const kv = await openForTest()
  for (const one of earlier) kv.collection(one)
  assert.throws(() => kv.collection(prefix), DistKvError, words)
  await kv.collection(prefix, undefined, { overlaps: true }).set("a", 1)
  assert.throws(() => kv.collection(prefix), DistKvError, "overlaps: true")
})

it("accepts equal, empty and unrelated prefixes, and those that overlap one which allows it", async () => {
  const kv = await openForTest()
  kv.collection("a:", undefined, { overlaps: true })
  const prefixes = ["", "user/", "users/", "users/", "a:b:", "queues/", "locks/", "c/", ""]
  assert.deepStrictEqual(prefixes.map((prefix) => kv.collection(prefix).prefix), prefixes)
})

it("is named to those who store or count in an object without it", async () => {
  const kv = await openForTest()
  await kv.collection("users/").set("ann", { visits: 1 })
  const explain = async (call: Promise<unknown>) => (await rejection("InvalidRequest", call)).message
  assert.match(await explain(kv.set("a", { x: 1 } as never)), /but is an object: to store JSON, use a collection/)
  assert.match(await explain(kv.set("a", undefined as never)), /but is undefined$/)
  const counting = await explain(kv.increment("users/ann"))
  assert.include(counting, "a collection's update")
  assert.notInclude(counting, "delete")
})
