/** Indexes with Standard Schemas, and beside jobs. The tests of core cover the lookups themselves. */
import { assert, expectTypeOf, it, vi } from "vitest"
import { z } from "zod"
import { type DistKv, DistKvError, Op } from "../src/index.ts"
import { openForTest, rejection } from "./Stores.ts"

const User = z.object({
  email: z.email().toLowerCase(),
  team: z.enum(["red", "blue"]).default("red"),
  since: z.coerce.date<Date | string>()
})

const openUsers = (kv: DistKv) =>
  kv.collection("users/", User, {
    indexes: { byEmail: { on: ["email"], unique: true }, byTeam: { on: ["team", "since"] } }
  })

const user = (name: string, ms = 0) => ({ email: `${name}@example.com`, since: new Date(ms) })

it("lookups are typed by what is stored, and return what the schema reads", async () => {
  const kv = await openForTest()
  const users = openUsers(kv)
  const { byEmail, byTeam } = users.index
  await Promise.all([users.set("a", user("ann", 1)), users.set("b", user("bob", 2))])
  const found = await byEmail.get(["bob@example.com"])
  expectTypeOf(found!.value).toEqualTypeOf<z.output<typeof User>>()
  assert.deepInclude(found, { key: "b", value: { ...user("bob", 2), team: "red" } })
  assert.isNull(await byEmail.get(["cy@example.com"]))
  assert.deepStrictEqual((await byTeam.list({ prefix: ["red"], to: new Date(2) })).entries.map(({ key }) => key), ["a"])
  assert.deepStrictEqual((await users.getMany(["c", "a"])).map((one) => one?.email), [undefined, "ann@example.com"])
  expectTypeOf(byTeam).not.toHaveProperty("get")
  // @ts-expect-error There is no such team.
  await byTeam.list({ prefix: ["green"] })
  // @ts-expect-error There is no such field.
  kv.collection("others/", User, { indexes: { byMail: { on: ["mail"] } } })
  assert.throws(() => kv.collection("", User, { indexes: { i: { on: ["team"] } } }), DistKvError, /must not be empty/)
})

it("a unique field counts as the schema reads it, also for update, op.set and a transaction", async () => {
  const kv = await openForTest()
  const users = openUsers(kv)
  await users.set("a", user("ANN"))
  const writes = [
    users.set("b", user("Ann")),
    users.update("b", () => user("Ann"), { initial: { ...user("bob"), team: "red" } }),
    kv.txn({ then: [users.op.set("b", user("Ann"))] }),
    kv.transaction(async (tx) => tx.collection(users).set("b", user("Ann")))
  ]
  for (const { duplicate } of await Promise.all(writes.map((write) => rejection("InvalidRequest", write)))) {
    assert.deepStrictEqual(duplicate, ["email"])
  }
  assert.isNull(await users.get("b"))
  assert.strictEqual((await users.index.byEmail.get(["ann@example.com"]))?.key, "a")
})

it("an update brings an old spelling of an indexed field into the index, and a plain date may read as a Date", async () => {
  const kv = await openForTest()
  await kv.set("users/a", JSON.stringify(user("ANN")))
  const users = openUsers(kv)
  await users.update("a", (same) => same)
  assert.strictEqual((await users.index.byEmail.get(["ann@example.com"]))?.key, "a")
  const Day = z.object({ day: z.iso.date().transform((day) => new Date(day)) })
  const days = kv.collection("days/", Day, { indexes: { byDay: { on: ["day"], unique: true } } })
  await days.set("a", { day: "2030-01-07" })
  assert.strictEqual((await days.index.byDay.get(["2030-01-07"]))?.key, "a")
})

it("times of any form are in the order in which they read", async () => {
  const users = openUsers(await openForTest())
  const given = { a: "2030-01-07T10:00:00+02:00", b: new Date("2030-01-07T08:15Z"), c: "2030-01-07T07:30:00-01:00" }
  for (const [key, since] of Object.entries(given)) await users.set(key, { ...user(key), since })
  const { entries } = await users.index.byTeam.list({ prefix: ["red"], to: new Date("2030-01-07T08:30Z") })
  assert.deepStrictEqual(entries.map(({ key }) => key), ["a", "b"])
})

it("a record that an index would not find by what it reads as is refused", async () => {
  const kv = await openForTest()
  const Timer = z.object({ at: z.number().transform((seconds) => seconds * 1000), note: z.unknown().optional() })
  const timers = kv.collection("timers/", Timer, { indexes: { byTime: { on: ["at"] } } })
  assert.match((await rejection("InvalidRequest", timers.set("a", { at: 5 }))).message, /indexed field "at"/)
  const nest = (depth: number): unknown => JSON.parse("[".repeat(depth) + "]".repeat(depth))
  const untyped = kv.collection("timers/", undefined, { indexes: { byTime: { on: ["at"] } } })
  for (const write of [timers.set("a", { at: 0, note: nest(100) }), untyped.set("a", { at: 0, note: nest(100) })]) {
    assert.match((await rejection("InvalidRequest", write)).message, /more than 100 deep/)
  }
  await timers.set("b", { at: 0, note: nest(99) })
  assert.deepStrictEqual((await timers.index.byTime.list()).entries.map(({ key }) => key), ["b"])
})

it("an old record that lacks a field with a default is in no index until it is written", async () => {
  const kv = await openForTest()
  await kv.set("users/a", JSON.stringify(user("ann")))
  const users = openUsers(kv)
  const countRed = async () => (await users.index.byTeam.list({ prefix: ["red"], count: true })).count
  assert.deepStrictEqual([(await users.get("a"))?.team, await countRed()], ["red", 0])
  await users.update("a", (old) => old)
  assert.strictEqual(await countRed(), 1)
})

it("of jobs that complete together, only the one whose commit makes a duplicate fails", async () => {
  const kv = await openForTest()
  const users = openUsers(kv)
  await users.set("taken", user("7"))
  const queue = kv.queue("signups", z.int(), { attempts: 1 })
  const [failures, everyone] = [new Array<unknown>(), Promise.withResolvers<void>()]
  let running = 0
  await queue.addMany(Array.from({ length: 20 }, (_, data) => ({ data })))
  queue.work(async ({ commit, data }) => {
    if (++running === 20) everyone.resolve()
    await everyone.promise
    commit(users.op.set(`u${data}`, user(`${data}`)), Op.increment("done"))
  }, { concurrency: 20, onError: (error) => void failures.push(error) })
  await vi.waitUntil(async () => failures.length > 0 && (await kv.get("done"))?.text() === "19", 20_000)
  assert.deepStrictEqual([failures.length, (await users.index.byEmail.list()).entries.length], [1, 20])
  assert.match(String(failures[0]), /same value/)
})

it("ready ends with its signal, and when the store closes", async () => {
  const kv = await openForTest()
  for (let n = 0; n < 20; n++) {
    await kv.setMany(Array.from({ length: 1000 }, (_, i) => [`users/${n}.${i}`, JSON.stringify(user(`${n}.${i}`))]))
  }
  const [{ byEmail }, controller] = [openUsers(kv).index, new AbortController()]
  const aborted = rejection("Aborted", byEmail.ready({ signal: controller.signal }))
  const closed = rejection("Shutdown", byEmail.ready())
  controller.abort()
  await kv.close()
  assert.deepStrictEqual([(await aborted).code, (await closed).code], ["Aborted", "Shutdown"])
})
