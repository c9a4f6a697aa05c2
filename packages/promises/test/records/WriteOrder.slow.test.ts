/** I304: writes to one key that are not awaited keep their order, also if one of them has to wait. */
import { makePrng } from "@distkv/simulator"
import { assert, it } from "vitest"
import { z } from "zod"
import { connect, type DistKv, Guard, Op } from "../../src/index.ts"
import { forEachKind } from "../Kinds.ts"
import { closeAtEnd, makeDirectory, openForTest, quick, rejection } from "../Stores.ts"

const Log = z.object({ id: z.string(), log: z.string() })
const timeout = "1m"

/** Each write with what it makes of the record's log, which is null while the record is absent. */
const listWrites = (kv: DistKv, prefix: string) => {
  const [key, indexes] = [`${prefix}a`, { byId: { on: ["id"], unique: true } } as const]
  const [plain, indexed] = [kv.collection(prefix, Log), kv.collection(prefix, Log, { indexes })]
  const late = kv.collection(prefix, Log.refine(() => new Promise((resolve) => setImmediate(resolve, true))))
  const toText = (log: string): string => JSON.stringify({ id: "a", log })
  const sets: ReadonlyArray<(log: string) => Promise<unknown>> = [
    ...[plain, indexed, late].map((records) => (log: string) => records.set("a", { id: "a", log }, { timeout })),
    (log) => kv.set(key, toText(log), { timeout }),
    (log) => kv.setMany([[key, toText(log)]], { timeout }),
    (log) => kv.txn({ then: [indexed.op.set("a", { id: "a", log })] }, { timeout })
  ]
  const deletes: ReadonlyArray<() => Promise<unknown>> = [
    () => indexed.delete("a", { timeout }),
    () => kv.deleteRange({ prefix, timeout }),
    () => kv.txn({ then: [Op.delete(key)] }, { timeout })
  ]
  const updates = [plain, indexed, late].flatMap((records) =>
    (["1m", "25s"] as const).map((timeout) => (mark: string) =>
      records.update("a", ({ id, log }) => ({ id, log: log + mark }), { initial: { id: "a", log: "" }, timeout })
    )
  )
  return { sets, deletes, updates, read: async () => (await plain.get("a"))?.log ?? null }
}

forEachKind((store) => {
  // fails-with: write-passes-a-modify, waiting-write-keeps-no-place, modify-skips-another-deadline
  // fails-with: range-passes-a-modify, direct-set-passes-the-order
  it("drawn writes take effect in the order of their calls", { timeout: 300_000 }, async () => {
    for (let seed = 0; seed < 25; seed++) {
      const [random, { deletes, read, sets, updates }] = [makePrng(seed), listWrites(store(), `drawn/${seed}/`)]
      let expected: string | null = null
      const calls = [..."abcdefgh"].map(async (mark) => {
        const kind = random.pick(["set", "delete", "update", "update"])
        const after = expected = kind === "delete" ? null : (kind === "set" ? "" : expected ?? "") + mark
        if (kind !== "update") await random.pick(kind === "set" ? sets : deletes)(mark)
        else assert.strictEqual((await random.pick(updates)(mark)).value.log, after, `seed ${seed}`)
      })
      await Promise.all(calls)
      assert.strictEqual(await read(), expected, `seed ${seed}`)
    }
  })

  // fails-with: modify-passes-a-set
  it("an update finds the key that an earlier set creates, and updates still share a write", async () => {
    const [kv, counts] = [store(), store().collection("counts/", z.int())]
    for (const [key, set] of [["a", () => counts.set("a", 0)], ["b", () => kv.set("counts/b", "0")]] as const) {
      const [, ...updated] = await Promise.all([
        set(),
        ...Array.from({ length: 50 }, () => counts.update(key, (n) => n + 1, { timeout }))
      ])
      assert.strictEqual(await counts.get(key), 50)
      assert.isBelow(new Set(updated.map(({ revision }) => revision)).size, 25)
    }
  })

  it("a write that times out or is aborted behind another has no effect, and other keys pass", async () => {
    const [kv, gate] = [store(), Promise.withResolvers<boolean>()]
    const held = kv.collection("held/", z.string().refine(() => gate.promise))
    const controller = new AbortController()
    const first = held.set("a", "first", { timeout })
    const aborted = rejection("Aborted", kv.delete("held/a", { signal: controller.signal }))
    controller.abort()
    assert.strictEqual((await rejection("DeadlineExceeded", kv.set("held/a", "late", { timeout: 20 }))).applied, "no")
    assert.match(
      (await rejection("DeadlineExceeded", held.set("b", "", { timeout: 20 }))).message,
      /asynchronous schema/
    )
    await Promise.all([aborted, kv.set("held/other", "", { timeout })])
    gate.resolve(true)
    await first
    assert.deepStrictEqual(await held.getMany(["a", "b"]), ["first", null])
  })

  // fails-with: commit-waits-for-a-modify
  it("a transaction, and a txn that only guards the key, commit while an update of it waits", async () => {
    const [kv, gate] = [store(), Promise.withResolvers<boolean>()]
    await kv.set("turns/a", "1")
    const update = kv.collection("turns/", z.int().refine(() => gate.promise)).update("a", (n) => n * 2, { timeout })
    await kv.transaction((tx) => tx.set("turns/a", "5"), { timeout: "20s" })
    await kv.txn({ if: [Guard.present("turns/a")], then: [Op.set("turns/b", "")] }, { timeout: "20s" })
    gate.resolve(true)
    assert.strictEqual((await update).value, 10)
  }, 60_000)
})

// fails-with: write-passes-all-orders
it("a write that has waited in one handle of a directory stays behind one that waits for another handle", async () => {
  const options = { ...quick, dataDir: makeDirectory(), shared: true }
  const [a, b] = [await openForTest(options), await openForTest(options)]
  const [gate, checked] = [Promise.withResolvers<boolean>(), Promise.withResolvers<void>()]
  const update = b.collection("n/", z.int().refine(() => gate.promise)).update("a", (n) => n, { initial: 0, timeout })
  const late = a.collection("n/", z.int().refine(async () => checked.resolve() === undefined))
  const writes = [update, a.delete("n/a", { timeout }), late.set("a", 2, { timeout })]
  await checked.promise
  await a.set("other", "", { timeout })
  gate.resolve(true)
  await Promise.all(writes)
  assert.strictEqual(await late.get("a"), 2)
}, 120_000)

// fails-with: server-joins-the-order-of-its-process
it.each([true, false])(
  "a client's writes do not wait for an update in its node's process (frames: %s)",
  async (webSocket) => {
    const node = await openForTest({ ...quick, dataDir: makeDirectory(), http: { port: 0 } })
    const client = closeAtEnd(await connect({ endpoints: [node.url!], webSocket, logLevel: "none" }))
    const gate = Promise.withResolvers<boolean>()
    await node.set("n/a", "1", { timeout })
    const update = node.collection("n/", z.int().refine(() => gate.promise)).update("a", (n) => n * 2, { timeout })
    await client.collection("n/", z.int()).update("a", (n) => n + 1, { timeout: "20s" })
    await client.deleteRange({ prefix: "n/", timeout: "20s" })
    await client.setMany([["n/a", "5"]], { timeout: "20s" })
    gate.resolve(true)
    assert.strictEqual((await update).value, 10)
  },
  120_000
)
