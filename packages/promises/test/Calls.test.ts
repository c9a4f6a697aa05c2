/** The parts of calls that the twin adds to the service: entries, errors, signals and iterables. */
import { getEventListeners } from "node:events"
import { assert, expect, it } from "vitest"
import { z } from "zod"
import { DistKvError, Guard, Op } from "../src/index.ts"
import { openForTest, rejection } from "./Stores.ts"

it("every entry can be read as text and JSON, and an absent key is null", async () => {
  const kv = await openForTest()
  assert.isNull(await kv.get("a"))
  const { revision } = await kv.set("a", '{"n":1}', { ttl: "30s" })
  const entry = await kv.get("a")
  assert.deepInclude(entry, { key: "a", modRevision: revision, revision, ttl: 30_000, consistency: "linearizable" })
  assert.deepStrictEqual([entry?.text(), entry?.json(), entry?.value.length], ['{"n":1}', { n: 1 }, 7])

  const { responses: [set, get, list, absent] } = await kv.txn({
    then: [Op.set("a", "2", { previous: true }), Op.get("a"), Op.list(), Op.get("b")]
  })
  assert.isNull(absent)
  assert.deepStrictEqual([set.previous?.json(), get?.json(), list.entries[0]?.json()], [{ n: 1 }, 2, 2])
  const entries = [
    (await kv.getMany(["b", "a"])).entries[1],
    (await kv.list()).entries[0],
    (await kv.entries()[Symbol.asyncIterator]().next()).value,
    (await rejection("CompareFailed", kv.set("a", "3", { ifRevision: 0 }))).current,
    (await kv.modify("a", (entry) => [entry, null])).result,
    (await kv.set("a", "2", { previous: true })).previous,
    (await kv.delete("a", { previous: true })).previous
  ]
  assert.deepStrictEqual(entries.map((one) => one?.text()), entries.map(() => "2"))
  assert.isFalse((await kv.txn({ if: [Guard.present("a")] })).succeeded)
})

it("changing the bytes that were written or read does not change the store", async () => {
  const kv = await openForTest()
  const bytes = Uint8Array.of(1)
  await kv.set("a", bytes)
  for (const value of [bytes, (await kv.get("a"))?.value]) value?.fill(2)
  assert.deepStrictEqual((await kv.get("a"))?.value, Uint8Array.of(1))
})

it("an error has its code, applied and fields, and the caller in its stack", async () => {
  const kv = await openForTest()
  const callers = {
    async callsSet() {
      await kv.set("a", "1", { lease: 7 })
    },
    async callsGet() {
      await kv.get("")
    },
    async callsRevoke() {
      await kv.leases.revoke(7)
    },
    async callsLock() {
      await kv.lock("")
    },
    async callsWithLock() {
      await kv.withLock("", () => {})
    },
    async callsWatch() {
      for await (const _ of kv.watch({})) break
    }
  }
  for (const [name, caller] of Object.entries(callers)) {
    const error = await caller().catch((error) => error)
    assert.instanceOf(error, DistKvError)
    assert.match(String(error.stack), new RegExp(`^DistKvError: .*\\b${name}\\b`, "s"))
  }
  const error = await rejection("LeaseNotFound", callers.callsSet())
  assert.deepStrictEqual({ ...error }, { code: "LeaseNotFound", applied: "no", lease: 7 })
  assert.strictEqual(error.message, "there is no lease 7; it may have ended")
})

it("the error of a caller's function comes out unchanged", async () => {
  const kv = await openForTest()
  const own = new RangeError("too many")
  const fail = (): never => {
    throw own
  }
  await expect(kv.modify("a", fail)).rejects.toBe(own)
  await expect(kv.withLock("a", fail)).rejects.toBe(own)
  await expect(kv.whileLeader("a", async () => fail())).rejects.toBe(own)
  await expect(kv.withLock("a", () => Promise.reject(undefined))).rejects.toBeUndefined()
  // The loss of another lock is no reason to campaign again.
  const lost = new DistKvError("another lock", { code: "LockLost", applied: null })
  await expect(kv.whileLeader("a", () => Promise.reject(lost))).rejects.toBe(lost)
  assert.deepStrictEqual((await kv.list()).entries, [])
})

it("an aborted call says whether it may have been applied", async () => {
  const kv = await openForTest()
  const early = await rejection("Aborted", kv.set("early", "1", { signal: AbortSignal.abort("enough") }))
  assert.deepStrictEqual([early.name, early.applied, early.cause], ["AbortError", "no", "enough"])

  const controller = new AbortController()
  const { signal } = controller
  const write = rejection("Aborted", kv.set("late", "1", { signal }))
  const read = rejection("Aborted", kv.get("late", { signal, minRevision: 1000 }))
  controller.abort()
  assert.deepStrictEqual([(await write).applied, (await read).applied], ["unknown", null])
  await kv.set("later", "1")
  assert.deepStrictEqual((await kv.list()).entries.map(({ key }) => key), ["late", "later"])
})

it("a signal that outlives its calls keeps no listener", async () => {
  const kv = await openForTest()
  const { signal } = new AbortController()
  await kv.set("a", "1", { signal })
  await kv.get("a", { signal: undefined })
  await kv.withLock("a", () => {}, { signal })
  await kv.lock("a", { signal })
  await kv.tryLock("a", { signal })
  await kv.live("a", undefined, { signal })
  for await (const _ of kv.watch({ key: "a" }, { signal })) break
  assert.lengthOf(getEventListeners(signal, "abort"), 0)
})

it("arguments of the wrong kind are refused", async () => {
  const kv = await openForTest()
  const refusals = [
    [kv.get("a", { signal: new AbortController() } as never), /must be an AbortSignal/],
    [kv.get("a", { signal: undefined, timout: 1 } as never), /unknown option "timout"/],
    [kv.status({ timeout: 1 } as never), /unknown option "timeout"/],
    [kv.set("a", { n: 1 } as never), /value/],
    [kv.set("a", "1", "30s" as never), /options must be an object/],
    [kv.deleteRange(undefined as never), /./],
    [kv.txn(undefined as never), /./],
    [kv.modify("a", undefined as never), /needs a function/],
    [
      kv.transaction(function*(tx) {
        yield tx.get("a")
      }),
      /give it an async function/
    ],
    [kv.withLock("a", { ttl: "5s" } as never), /withLock\(name, async/],
    [kv.whileLeader("a", Promise.resolve() as never), /must be a function/],
    [kv.live("a", { awaitReady: true } as never), /Standard Schema/],
    [kv.close({ timeout: "soon" } as never), /timeout/]
  ] as const
  await Promise.all(
    refusals.map(async ([call, message]) => assert.match((await rejection("InvalidRequest", call)).message, message))
  )
})

it("leaving a loop ends its watch, also while it waits", async () => {
  const kv = await openForTest()
  const countWatches = async () => (await kv.metrics()).store?.watches
  await kv.set("a", "1")
  const seen: Array<unknown> = []
  for await (const message of kv.watch({ key: "a" }, { initial: true, previous: true })) {
    if (message.type === "Present") seen.push(message.entries[0]?.text())
    if (message.type === "Started") seen.push(await countWatches(), (await kv.delete("a")).deleted)
    if (message.type !== "Changes") continue
    seen.push(message.events.map(({ key, previous, type }) => [type, key, previous?.value && previous.text()]))
    break
  }
  assert.deepStrictEqual(seen, ["1", 1, true, [["Delete", "a", "1"]]])
  assert.strictEqual(await countWatches(), 0)

  const messages = kv.watch({ key: "a" })[Symbol.asyncIterator]()
  await messages.next()
  const waiting = messages.next()
  await messages.return?.()
  assert.isTrue((await waiting).done)
  assert.strictEqual(await countWatches(), 0)
})

it("a signal ends an iterable, even between the entries of one page", async () => {
  const kv = await openForTest()
  await kv.setMany([["a", ""], ["b", ""]])
  for (const make of [kv.entries, (options: object) => kv.watch({ all: true }, options)]) {
    const controller = new AbortController()
    const elements = make({ signal: controller.signal })[Symbol.asyncIterator]()
    await elements.next()
    controller.abort()
    assert.isNull((await rejection("Aborted", elements.next())).applied)
  }
})

it("a live value follows its key, and keeps the last valid value", async () => {
  const kv = await openForTest()
  const Limits = z.object({ uploads: z.number(), since: z.iso.date().transform((text) => new Date(text)) })
  await using limits = await kv.live("config/limits", Limits)
  await using all = await kv.liveMap("config/", Limits.refine(async () => true))
  assert.isNull(limits.get())
  const until = async (value: string) => {
    const { revision } = await kv.set("config/limits", value)
    for (const live of [limits, all]) for await (const state of live.changes()) if (state.revision >= revision) break
  }
  await until('{ "uploads": 3, "since": "2026-01-01" }')
  await until('{ "uploads": "many", "since": "2026-01-01" }')
  const valid = { uploads: 3, since: new Date("2026-01-01") }
  assert.deepStrictEqual([limits.get(), all.get("config/limits"), all.get("other")], [valid, valid, null])
  assert.match(String(limits.state().invalid?.message), /^uploads: .*expected number/)
})

it("names the type of a key, a prefix or a name that is no string", async () => {
  const kv = await openForTest()
  const explain = async (call: Promise<unknown>) => (await rejection("InvalidRequest", call)).message
  assert.strictEqual(await explain(kv.get(42 as never)), "a key must be a string, but is a number")
  assert.strictEqual(await explain(kv.set(undefined as never, "")), "a key must be a string, but is undefined")
  assert.include(await explain(kv.collection("c/").delete(Promise.resolve("a") as never)), "but is a Promise")
  assert.strictEqual(await explain(kv.list({ prefix: 1 as never })), "prefix must be a string, but is a number")
  assert.include(await explain(kv.lock(7 as never)), "the lock's name must be a string, but is a number")
  assert.include(await explain(kv.get("")), "1 to 1024 UTF-8 bytes")
})
