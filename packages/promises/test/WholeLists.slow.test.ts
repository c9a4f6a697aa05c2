/** A list without a limit has its whole range or fails, in every kind of store. */
import { Array as Arr } from "effect"
import { assert, it } from "vitest"
import { type DistKv, Op } from "../src/index.ts"
import { forEachKind } from "./Kinds.ts"
import { openForTest, rejection } from "./Stores.ts"

const patiently = { timeout: "60s" } as const
const large = JSON.stringify({ team: "red", text: "x".repeat(1_000_000) })

const fill = async (kv: DistKv, prefix: string, count: number, value = '{"team":"red"}'): Promise<void> => {
  for (const some of Arr.chunksOf(Arr.range(1, count), value === large ? 1 : 1000)) {
    await kv.setMany(some.map((n) => [`${prefix}${String(n).padStart(5, "0")}`, value]), patiently)
  }
}

type Listed = Promise<{ readonly entries: ReadonlyArray<{ readonly key: string }>; readonly more: boolean }>

const listAllWays = (kv: DistKv, prefix: string): Readonly<Record<string, () => Listed>> => {
  const records = kv.collection<{ team: string }>(prefix)
  const indexes = { byTeam: { on: ["team"] } } as const
  const indexed = kv.collection(prefix, undefined, { indexes })
  const ready = () => indexed.index.byTeam.ready()
  return {
    keys: () => kv.list({ prefix, ...patiently }),
    reversed: async () => {
      const { entries, more } = await kv.list({ prefix, reverse: true, ...patiently })
      return { entries: entries.toReversed(), more }
    },
    records: () => records.list(patiently),
    transaction: () => kv.transaction((tx) => tx.collection(records).list(), patiently),
    operation: async () => (await kv.txn({ then: [Op.list({ prefix })] }, patiently)).responses[0],
    "behind a write": async () =>
      (await kv.txn({ then: [Op.set("written", prefix), Op.list({ prefix })] }, patiently)).responses[1],
    index: () => ready().then(() => indexed.index.byTeam.list({ prefix: ["red"], ...patiently })),
    "index in a transaction": () => kv.transaction((tx) => tx.collection(indexed).index.byTeam.list(), patiently)
  }
}

forEachKind((store) => {
  // fails-with: list-ends-with-its-first-page, txn-list-ends-with-its-first-page, index-list-ends-with-its-first-page
  it.each([["many/", 1500, undefined], ["large/", 6, large]])("%s: all %i are listed", async (prefix, count, value) => {
    const kv = store()
    await fill(kv, prefix, count, value)
    for (const [way, list] of Object.entries(listAllWays(kv, prefix))) {
      const { entries, more } = await list()
      assert.deepStrictEqual([entries.map(({ key }) => Number(key.slice(-5))), more], [Arr.range(1, count), false], way)
    }
    const page = await kv.list({ prefix, after: undefined })
    assert.deepStrictEqual([page.entries.length, page.more], [value === large ? 4 : 1000, true])
    const taken = await kv.txn({ then: [Op.list({ prefix }), Op.deleteRange({ prefix })] }, patiently)
    assert.deepStrictEqual([taken.responses[0].entries.length, "count" in taken.responses[0]], [count, false])
  }, 120_000)

  // fails-with: jobs-end-with-their-first-page
  it("all jobs are listed", async () => {
    const mails = store().queue("mails")
    await mails.addMany(Arr.makeBy(300, (data) => ({ data })))
    const { jobs, next } = await mails.list({ state: "waiting" })
    assert.deepStrictEqual([jobs.map(({ data }) => data), next], [Arr.range(0, 299), null])
    assert.lengthOf((await mails.list({ state: "waiting", after: undefined })).jobs, 100)
  }, 120_000)
})

// fails-with: txn-list-is-not-counted
it("10,000 entries are listed, and one more is refused before anything is written", async () => {
  const kv = await openForTest({ memory: true, logLevel: "none" })
  await fill(kv, "n/", 10_000)
  const { "behind a write": writing, ...reading } = listAllWays(kv, "n/")
  for (const [way, list] of Object.entries(reading)) assert.lengthOf((await list()).entries, 10_000, way)
  await kv.set("n/last", '{"team":"red"}')
  for (const list of [writing!, ...Object.values(reading)]) {
    assert.match((await rejection("InvalidRequest", list())).message, /10000 entries.*limit/)
  }
  assert.isNull(await kv.get("written"))
}, 300_000)

it("so are more than 32 MiB, and a list that a txn cannot complete says that it was committed", async () => {
  const kv = await openForTest({ memory: true, logLevel: "none" })
  await fill(kv, "n/", 34, large)
  assert.match((await rejection("InvalidRequest", kv.list({ prefix: "n/", ...patiently }))).message, /33554432 bytes/)
  const between = kv.txn({ then: [Op.set("a", ""), Op.list({ prefix: "n/" }), Op.set("b", "")] }, patiently)
  const { applied, message } = await rejection("InvalidRequest", between)
  assert.deepStrictEqual([applied, message.startsWith("the txn was committed")], ["unknown", true])
}, 300_000)
