import { assert, it } from "vitest"
import { connect, Guard, Op } from "../src/index.ts"
import { forEachKind } from "./Kinds.ts"
import { closeAtEnd, makeDirectory, openForTest, rejection } from "./Stores.ts"

const timeout = "30s"

/** Destroys everything that can be reached from a value. */
const wreck = (value: unknown): void => {
  if (value instanceof Uint8Array) value.fill(33)
  else if (Array.isArray(value)) value.splice(0).forEach(wreck)
  else if (typeof value === "object" && value !== null) {
    for (const [name, field] of Object.entries(value)) {
      wreck(field)
      Reflect.set(value, name, "wrecked")
    }
  }
}

/** The same function, whose arguments are destroyed as soon as it returns. */
const careless = <F extends (...args: Array<never>) => unknown>(call: F): F =>
  ((...args) => {
    const result = call(...args)
    wreck(args)
    return result
  }) as F

/** The fields as getters of a class that also has members of its own. */
const asGetters = <const A extends object>(fields: A): A => {
  class Options {
    get unrelated(): never {
      throw new Error("not an option")
    }
    describe(): string {
      return "options"
    }
  }
  for (const [name, value] of Object.entries(fields)) {
    Object.defineProperty(Options.prototype, name, { get: () => value })
  }
  return new Options() as A
}

const inherit = <const A extends object>(fields: A): A => Object.create(fields)

const collect = async <A>(elements: AsyncIterable<A>): Promise<Array<A>> => {
  const all: Array<A> = []
  for await (const element of elements) all.push(element)
  return all
}

forEachKind((store) => {
  const read = async (key: string) => (await store().get(key))?.text()

  it.each([3, 3000, 40_000])("writes what it was given, with values of %i bytes", async (size) => {
    const kv = store()
    const bytes = () => Buffer.alloc(size, "v")
    const first = await careless(kv.set)(`a${size}`, bytes(), { previous: true, timeout })
    assert.isNull(first.previous)
    await careless(kv.set)("b", bytes(), { ttl: { hours: 1 } as never, timeout })
    await careless(kv.setMany)([["c", bytes()]], { timeout })
    await careless(kv.txn)({
      if: [careless(Guard.value)("c", "=", bytes()), careless(Guard.empty)({ prefix: "none/" })],
      then: [careless(Op.set)("d", bytes()), Op.get("c", { atRevision: first.revision })]
    }, { timeout })
    const { entries } = await careless(kv.getMany)([`a${size}`, "b", "c", "d"])
    assert.deepStrictEqual(entries.map((entry) => entry?.text()), Array(4).fill("v".repeat(size)))
    assert.strictEqual(entries[1]!.ttl, 3_600_000)
    assert.strictEqual((await careless(kv.delete)("d", { previous: true })).previous?.key, "d")
  })

  // fails-with: arguments-are-not-copied
  it("reads the arguments of an iterable when it is made", async () => {
    const kv = store()
    await kv.set("lazy/1", "x")
    assert.lengthOf(await collect(careless(kv.entries)({ prefix: "lazy/" })), 1)
    for await (const message of careless(kv.watch)({ prefix: "lazy/" }, { initial: true })) {
      return assert.strictEqual(message.type === "Present" && message.entries[0]!.key, "lazy/1")
    }
    assert.fail("the watch has ended")
  })

  it("keeps the arguments of leases, elections and sessions", async () => {
    const kv = store()
    await using lease = await careless(kv.lease)({ ttl: "1m" })
    assert.strictEqual(lease.ttl, 60_000)
    const election = careless(kv.election)("boss", { ttl: "1m" })
    await using leader = await careless(election.campaign)(Buffer.from("one"))
    assert.deepStrictEqual([leader.ttl, await read(leader.key)], [60_000, "one"])
    await careless(leader.proclaim)(Buffer.from("two"))
    assert.strictEqual(await read(leader.key), "two")
    const { session } = await kv.openSession()
    const write = () => careless(kv.set)("once", "x", { idempotencyKey: { session, sequence: 1 } })
    assert.deepStrictEqual(await write(), await write())
  })

  it.each([asGetters, inherit])("obeys options that are not fields of their own (%#)", async (disguise) => {
    const kv = store()
    const { signal } = new AbortController()
    await kv.setMany([["g/1", "x"], ["g/2", "x"]])
    await rejection("CompareFailed", kv.set("g/1", "y", disguise({ ifRevision: 0 })))
    await rejection("CompareFailed", kv.set("g/1", "y", disguise({ ifRevision: 0, signal })))
    assert.lengthOf((await kv.list(disguise({ prefix: "g/" }))).entries, 2)
    assert.lengthOf(await collect(kv.entries(disguise({ prefix: "g/", signal }))), 2)
    await kv.txn(disguise({ then: [Op.set("g/2", "y", disguise({ ttl: "1h" }))] }))
    assert.strictEqual((await kv.get("g/2"))?.ttl, 3_600_000)
    assert.strictEqual((await kv.deleteRange(disguise({ prefix: "g/", limit: 1 }))).deleted, 1)
    await using lock = await kv.lock("g", disguise({ ttl: "1m", signal }))
    assert.strictEqual(lock.ttl, 60_000)
  })

  it("refuses options that contain themselves, or whose getter throws", async () => {
    const cyclic: Record<string, unknown> = {}
    for (let i = 0; i < 100; i++) cyclic[`field${i}`] = cyclic
    await rejection("InvalidRequest", store().set("never", "x", cyclic))
    const throwing = Object.defineProperty({}, "ifRevision", { get: () => assert.fail("no revision") })
    await rejection("InvalidRequest", store().set("never", "x", throwing))
  })

  it.each([0, 70_000])("a failed compare has the current value of %i bytes", async (size) => {
    const kv = store()
    const { revision } = await kv.set("cas", "c".repeat(size))
    const guard = { ifRevision: revision + 1, timeout } as const
    assert.lengthOf((await rejection("CompareFailed", kv.set("cas", "", guard))).current!.value, size)
    assert.lengthOf((await rejection("CompareFailed", kv.delete("cas", guard))).current!.value, size)
  })

  // fails-with: entries-share-the-stored-bytes
  it("is not changed through its results", async () => {
    const kv = store()
    // These take more than one page.
    const value = "r".repeat(1_000_000)
    for (let i = 0; i < 9; i++) await kv.set(`r/${i}`, value, { timeout })
    const readAll = () => collect(kv.entries({ prefix: "r/", timeout }))
    wreck(await readAll())
    wreck([await kv.get("r/1"), await kv.getMany(["r/2"]), await kv.list({ prefix: "r/", limit: 1 })])
    wreck((await rejection("CompareFailed", kv.set("r/3", "", { ifRevision: 0 }))).current)
    wreck(await kv.txn({ then: [Op.get("r/4"), Op.set("other", "")] }))
    wreck(await collect(kv.snapshot({ timeout })))
    assert.deepStrictEqual((await readAll()).map((entry) => entry.text() === value), Array(9).fill(true))
    wreck([await kv.status(), await kv.metrics(), await kv.members.promote((await kv.status()).nodeId)])
    assert.notInclude(JSON.stringify([await kv.status(), await kv.metrics()]), "wrecked")
  }, 120_000)
})

it("open and connect read their options at once, also from getters", async () => {
  const settings = { limits: asGetters({ valueBytes: 2000 }) }
  const node = await careless(openForTest)({ dataDir: makeDirectory(), http: { port: 0 }, settings, logLevel: "none" })
  const endpoints = [node.url!]
  const connecting = connect(asGetters({ endpoints }))
  wreck(endpoints)
  const kv = closeAtEnd(await connecting)
  assert.include((await rejection("InvalidRequest", kv.set("k", "x".repeat(2001)))).message, "2000")
})
