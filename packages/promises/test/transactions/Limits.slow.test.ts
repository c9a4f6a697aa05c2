/** Sizes, cancellation and rights of `kv.transaction`, in every kind of store. */
import { Array as Arr } from "effect"
import { assert, it } from "vitest"
import { connect, type DistKv, Guard, Op, type Transaction } from "../../src/index.ts"
import { forEachKind } from "../Kinds.ts"
import { makeDirectory, openForTest, rejection } from "../Stores.ts"

const patiently = { timeout: "60s" } as const

const listKeys = (prefix: string, count: number): Array<string> => Arr.makeBy(count, (i) => `${prefix}${100_000 + i}`)

const fill = async (kv: DistKv, keys: ReadonlyArray<string>): Promise<void> => {
  for (const some of Arr.chunksOf(keys, 128)) await kv.setMany(some.map((key) => [key, "v"]), patiently)
}

const countPages = async (tx: Transaction, prefix: string, limit: number, after?: string): Promise<number> => {
  const { entries, more } = await tx.list({ prefix, limit, after })
  return entries.length + (more ? await countPages(tx, prefix, limit, entries.at(-1)!.key) : 0)
}

forEachKind((store) => {
  const run = (f: (tx: Transaction) => unknown): Promise<unknown> => store().transaction(f, patiently)
  const expectLimit = async (limit: number, f: (tx: Transaction) => unknown): Promise<void> =>
    assert.include((await rejection("InvalidRequest", run(f))).message, String(limit))

  it("guards 5,000 entries in any number of pages, and 10,000 at most", async () => {
    const kv = store()
    const count = (limit: number) => async (tx: Transaction): Promise<number> => {
      const entries = await countPages(tx, "r/", limit)
      if (entries === 5000) await kv.outsideTransaction(() => kv.delete("r/102500"))
      tx.set("count", String(entries))
      return entries
    }
    await fill(kv, listKeys("r/", 5000))
    assert.strictEqual(await run(count(5000)), 4999)
    assert.strictEqual(await run(count(35)), 4999)
    await fill(kv, listKeys("r/x", 5001))
    assert.strictEqual(await run(count(10_000)), 10_000)
    await kv.set("r/last", "")
    await expectLimit(10_000, count(10_000))
    assert.strictEqual(await run((tx) => countPages(tx, "r/", 10_000)), 10_001)
  }, 300_000)

  it("reads and writes 1,000 keys, and names that limit", async () => {
    const touch = (reads: number, writes: number) => async (tx: Transaction): Promise<void> => {
      await Promise.all(listKeys("m/", reads).map(tx.get))
      for (const key of listKeys("m/", 1001).slice(0, writes)) tx.set(key, "v")
    }
    await expectLimit(1000, touch(1001, 1))
    await expectLimit(1000, touch(1, 1001))
    await run(touch(2500, 0))
    assert.isEmpty((await store().list({ prefix: "m/" })).entries)
    const { revision } = await store().set("before", "")
    await run(touch(1000, 1000))
    assert.lengthOf((await store().list({ prefix: "m/" })).entries, 1000)
    for await (const message of store().watch({ prefix: "m/" }, { sinceRevision: revision })) {
      if (message.type !== "Changes") continue
      const revisions = message.events.map((event) => event.type === "Put" && event.entry.modRevision)
      return assert.deepStrictEqual(revisions, Array.from({ length: 1000 }, () => message.revision))
    }
    assert.fail("the watch has ended")
  })

  it("takes 1,000 of the longest keys, and of the operations with the most fields", async () => {
    const [kv, keys] = [store(), listKeys("w".repeat(1018), 1000)]
    const { revision } = await kv.setMany(keys.map((key) => [key, "v"]), patiently)
    const { entries } = await kv.getMany(keys, patiently)
    assert.deepStrictEqual(entries.map((entry) => entry?.modRevision), keys.map(() => revision))
    const options = { from: "x", to: "y", after: "xx", limit: 1, reverse: true, keysOnly: true, count: true }
    const lists = keys.map(() => Op.list({ ...options, atRevision: revision }))
    const txn = { if: keys.map(() => Guard.modRevision("x", "=", 0)), then: lists, else: lists }
    assert.lengthOf((await kv.txn(txn, patiently)).responses, 1000)
    await rejection("InvalidRequest", kv.getMany([...keys, "x"]))
    await rejection("InvalidRequest", kv.setMany([...keys, "x"].map((key) => [key, "v"])))
  })

  it("pages through large values and long keys, and refuses what is too large", async () => {
    const [large, long] = [new Uint8Array(2 ** 20), "l".repeat(1023)]
    for (const key of listKeys("v/", 5)) await run((tx) => tx.set(key, large))
    await fill(store(), [`${long}1`, `${long}2`])
    const count = await run(async (tx) => {
      tx.delete("v/100001")
      await tx.list({ prefix: long, limit: 1 })
      return await countPages(tx, "v/", 100)
    })
    assert.strictEqual(count, 4)
    await expectLimit(2 ** 20, (tx) => tx.set("v/", new Uint8Array(2 ** 20 + 1)))
    const all = run((tx) => listKeys("v/", 3).forEach((key) => tx.set(key, large)))
    assert.isTrue((await rejection("InvalidRequest", all)).tooLarge)
  }, 300_000)

  it("writes nothing if it is aborted before its commit", async () => {
    const [kv, controller] = [store(), new AbortController()]
    const abort = (tx: Transaction): void => {
      tx.set("aborted", "1")
      controller.abort()
    }
    await rejection("Aborted", kv.transaction(abort, { signal: controller.signal }))
    assert.strictEqual((await rejection("Aborted", kv.transaction(abort, { signal: controller.signal }))).applied, "no")
    assert.isNull(await kv.get("aborted"))
  })
})

it.for([true, false])("a token reaches only its prefixes (frames: %s)", async (webSocket) => {
  const node = await openForTest({ dataDir: makeDirectory(), http: { port: 0 }, logLevel: "none" })
  const createToken = async (rights: object, headers = {}): Promise<string> => {
    const request = { method: "POST", headers: { "content-type": "application/json", ...headers } }
    const reply = await fetch(`${node.url}/v1/tokens`, { ...request, body: JSON.stringify(rights) })
    return JSON.parse(await reply.text()).token
  }
  const authorization = `Bearer ${await createToken({ name: "root", role: "admin" })}`
  const token = await createToken({ name: "app", role: "write", prefixes: ["a", "b"] }, { authorization })
  await using kv = await connect({ endpoints: [node.url!], token, webSocket, logLevel: "none" })
  await kv.transaction(async (tx) => {
    const reads = await Promise.allSettled([
      tx.get("a"),
      tx.get("c"),
      tx.list({ prefix: "a" }),
      tx.list({ prefix: "b" })
    ])
    assert.deepStrictEqual(reads.map(({ status }) => status), ["fulfilled", "rejected", "fulfilled", "fulfilled"])
    tx.set("a", "1")
  })
  await rejection("Forbidden", kv.transaction((tx) => tx.list()))
  await rejection("Forbidden", kv.transaction((tx) => ["b", "c"].forEach((key) => tx.set(key, "1"))))
  const guardFor = (to: unknown, count: number): Guard =>
    ({ unchanged: { from: "a", to }, revision: 1, count }) as never
  await rejection("Forbidden", kv.txn({ if: [guardFor("d", 0)] }))
  for (const guards of [[guardFor(1, 0)], [guardFor("b", -1)], [guardFor("b", 6000), guardFor("b", 6000)]]) {
    await rejection("InvalidRequest", kv.txn({ if: guards }))
  }
  assert.deepStrictEqual((await node.list()).entries.map(({ key }) => key), ["a"])
})
