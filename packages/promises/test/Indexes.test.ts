/** Indexes with Standard Schemas, and beside jobs. The tests of core cover the lookups themselves. */
import { assert, expectTypeOf, it, vi } from "vitest"
import { z } from "zod"
import { type Collection, type DistKv, DistKvError, Guard, Op, type Queue, type SetOp } from "../src/index.ts"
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
  const users = openUsers(kv)
  await users.index.byEmail.ready()
  await kv.set("users/a", JSON.stringify(user("ANN")))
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

// fails-with: op-carries-no-indexes, transaction-ignores-carried-indexes
it.each<[string, (kv: DistKv, op: SetOp) => Promise<unknown>]>([
  ["txn", (kv, op) => kv.txn({ if: [Guard.present("none")], else: [op] })],
  ["a transaction", (kv, op) => kv.transaction((tx) => tx.add([op]))],
  ["a job's commit", async (kv, op) => {
    const queue = kv.queue("signups", { attempts: 1 })
    await queue.add(1)
    await new Promise((_, onError) => queue.work(({ commit }) => commit(op), { onError }))
  }]
])("an op that %s commits declares the unique index, and waits for it", async (_, commit) => {
  const kv = await openForTest()
  await kv.set("users/a", JSON.stringify({ ...user("ann"), team: "red" }))
  const refusal = await rejection("InvalidRequest", commit(kv, openUsers(kv).op.set("b", user("ann"))))
  assert.deepStrictEqual([refusal.duplicate, await kv.get("users/b")], [["email"], null])
})

it("a job whose index cannot be declared fails alone", async () => {
  const kv = await openForTest()
  await kv.set("users/a", JSON.stringify(user("ANN")))
  const [users, queue, failures] = [openUsers(kv), kv.queue("signups", z.int(), { attempts: 1 }), new Array<unknown>()]
  await queue.addMany([{ data: 0 }, { data: 1 }])
  queue.work(({ commit, data }) => commit(data === 0 ? users.op.set("b", user("bob")) : Op.set("done", "")), {
    concurrency: 2,
    onError: (error) => void failures.push(error)
  })
  await vi.waitUntil(async () => failures.length > 0 && await kv.get("done") !== null, 20_000)
  assert.match(failures.join(), /^[^,]*cannot be declared, because the record "users\/a" stores "email" otherwise/)
})

it("the types refuse a later field that may be null, and a default that the field cannot have", async () => {
  const kv = await openForTest()
  const Task = User.extend({ due: z.iso.date().nullable(), home: z.object({ city: z.string() }).optional() })
  // @ts-expect-error The field may be null.
  kv.collection("a/", Task, { indexes: { i: { on: ["email", "due"] } } })
  // @ts-expect-error An object on its path may be missing.
  kv.collection("a/", Task, { indexes: { i: { on: ["email", "home.city"] } } })
  // @ts-expect-error There is no such team.
  kv.collection("a/", Task, { indexes: { i: { on: [{ path: "team", default: "green" }] } } })
  const { first, omit, stated } = kv.collection("tasks/", Task, {
    indexes: {
      first: { on: ["email", "due"], nulls: "first" },
      omit: { on: ["email", "due"], nulls: "omit" },
      stated: { on: ["due", { path: "team", default: "red" }, "since"] }
    }
  }).index
  assert.isEmpty((await first.list({ prefix: ["a", null] })).entries)
  assert.isEmpty((await stated.list({ prefix: ["2030-01-07", "blue"] })).entries)
  // @ts-expect-error Such records are not in this index.
  await rejection("InvalidRequest", omit.list({ prefix: ["a", null] }))
})

it("without a schema, the type of what is read has a string for each Date", async () => {
  const kv = await openForTest()
  type Visit = { readonly at: Date; readonly past: ReadonlyArray<{ at?: Date }>; readonly n: number }
  const visits = kv.collection<Visit>("visits/")
  await visits.set("a", { at: new Date(0), past: [], n: 0 })
  await visits.update("a", (old) => ({ ...old, past: [{ at: old.at }, { at: new Date(1) }] }))
  const read = (await visits.get("a"))!
  expectTypeOf(read).toEqualTypeOf<
    { readonly at: string; readonly past: ReadonlyArray<{ at?: string }>; readonly n: number }
  >()
  assert.strictEqual(read.past[1]?.at, "1970-01-01T00:00:00.001Z")
  expectTypeOf(kv.queue<{ at: Date }>("q")).toEqualTypeOf<Queue<{ at: string }, { at: Date | string }>>()
  expectTypeOf(kv.collection<Uint8Array>("b/", undefined, { format: "bytes" })).toEqualTypeOf<Collection<Uint8Array>>()
  await kv.collection<{ data: z.core.util.JSONType }>("any/").update("a", (old) => old, { initial: { data: [1] } })
  expectTypeOf(kv.collection("c/")).toEqualTypeOf<Collection<unknown>>()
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
