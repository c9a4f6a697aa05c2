/** `kv.transaction` on a store in memory. */
import { setImmediate } from "node:timers/promises"
import { assert, expect, it } from "vitest"
import { z } from "zod"
import { type DistKv, Op, type Transaction } from "../../src/index.ts"
import { openForTest, rejection } from "../Stores.ts"

const listAll = (tx: Transaction): Promise<unknown> => tx.list({ prefix: "k/" })
const listTwo = (tx: Transaction): Promise<unknown> => tx.list({ prefix: "k/", limit: 2 })

it.each<[string, number, (tx: Transaction) => Promise<unknown>, (kv: DistKv) => Promise<unknown>]>([
  ["a change of a read key", 2, (tx) => tx.get("k/2"), (kv) => kv.set("k/2", "")],
  ["the creation of a missing key", 2, (tx) => tx.get("k/3"), (kv) => kv.set("k/3", "")],
  ["an insert into a range", 2, listAll, (kv) => kv.set("k/9", "")],
  ["a change in a range", 2, listAll, (kv) => kv.set("k/4", "")],
  ["a deletion from a range", 2, listAll, (kv) => kv.delete("k/4")],
  ["a deletion with an insert", 2, listAll, (kv) => kv.txn({ then: [Op.delete("k/4"), Op.set("k/5", "")] })],
  ["the deletion of all that made a page say more", 2, listTwo, (kv) => kv.delete("k/6")],
  ["writes behind a page", 1, listTwo, (kv) => kv.setMany([["k/5", ""], ["k/6", ""]])],
  ["writes beside a range", 1, listAll, (kv) => kv.setMany([["k", ""], ["k0", ""]])]
])("after %s, the function has run %i times (I223)", async (_, expected, read, disturb) => {
  const kv = await openForTest()
  await kv.setMany([["k/2", "v"], ["k/4", "v"], ["k/6", "v"]])
  let runs = 0
  await kv.transaction(async (tx) => {
    await read(tx)
    if (++runs === 1) await kv.outsideTransaction(() => disturb(kv))
    tx.set("runs", String(runs))
  })
  assert.deepInclude(await kv.get("runs"), { version: 1, value: new TextEncoder().encode(String(expected)) })
})

it("a compaction runs the function again, even if it catches the error", async () => {
  const kv = await openForTest()
  const seen = await kv.transaction(async (tx) => {
    if (await tx.get("a") === null) {
      await kv.compact((await kv.outsideTransaction(() => kv.setMany([["a", "1"], ["b", "1"]]))).revision)
    }
    return await tx.get("b").then((entry) => entry?.text(), () => "caught")
  })
  assert.strictEqual(seen, "1")
})

it("a thrown error is passed on, writes nothing, and ends the tx", async () => {
  const kv = await openForTest()
  const [error, leaked] = [new Error("own"), [] as Array<Transaction>]
  await expect(kv.transaction((tx) => {
    leaked.push(tx)
    tx.set("a", "1")
    throw error
  })).rejects.toBe(error)
  assert.throws(() => leaked[0]!.set("a", "2"), /after its function had ended/)
  await rejection("InvalidRequest", leaked[0]!.get("a"))
  assert.isNull(await kv.get("a"))
})

it("a function that hangs ends at the timeout", async () => {
  const kv = await openForTest()
  const hanging = kv.transaction(() => new Promise(() => {}), { timeout: 10 })
  assert.strictEqual((await rejection("DeadlineExceeded", hanging)).applied, "no")
})

it("sets keep and remove a TTL as a series of plain ones does", async () => {
  const kv = await openForTest()
  for (const key of ["a", "b", "c"]) await kv.set(key, "old", { ttl: 90_000 })
  const seen = await kv.transaction((tx) => {
    tx.set("a", "new")
    tx.set("b", "new", { keepLease: true })
    tx.set("c", "", { keepValue: true, ttl: 70_000 })
    tx.set("d", "first", { ttl: 80_000 })
    tx.set("d", "second", { keepLease: true })
    tx.delete("e")
    assert.throws(() => tx.set("e", "", { keepLease: true }), /does not exist/)
    return tx.list()
  })
  for (const { entries } of [seen, await kv.list()]) {
    assert.deepStrictEqual(
      entries.map((entry) => [entry.text(), entry.ttl]),
      [["new", undefined], ["new", 90_000], ["old", 70_000], ["second", 80_000]]
    )
  }
  await rejection("LeaseNotFound", kv.transaction((tx) => tx.set("a", "", { lease: 7 })))
  await rejection("CompareFailed", kv.transaction((tx) => tx.set("a", "", { ifRevision: 0 })))
})

it("a transaction adds a job once while a lock is held, and fails without another run once that is lost", async () => {
  const kv = await openForTest()
  const [lock, mails] = [await kv.lock("l"), kv.queue("mails")]
  let runs = 0
  const addMail = async (tx: Transaction): Promise<void> => {
    runs++
    tx.guard(lock.guard)
    tx.add(await mails.ops("hello"))
    if (await tx.get("a") === null) await kv.outsideTransaction(() => kv.set("a", "1"))
  }
  await kv.transaction(addMail)
  await lock.release()
  await rejection("CompareFailed", kv.transaction(addMail))
  await rejection("CompareFailed", kv.transaction((tx) => tx.guard(lock.guard)))
  assert.deepStrictEqual([runs, (await mails.counts()).waiting], [3, 1])
})

it("calls keep their order with an asynchronous schema, whose refusal fails the transaction", async () => {
  const kv = await openForTest()
  const numbers = kv.collection("n/", z.number().refine(async (n) => await setImmediate(n > 0)))
  const seen = await kv.transaction((tx) => {
    const own = tx.collection(numbers)
    const before = own.get("a")
    own.set("a", 1)
    own.set("b", 2)
    own.delete("b")
    return Promise.all([before, own.get("a"), own.get("b")])
  })
  assert.deepStrictEqual(seen, [null, 1, null])
  await rejection("InvalidRequest", kv.transaction((tx) => [-1, 3].forEach((n) => tx.collection(numbers).set("a", n))))
  assert.deepStrictEqual([await numbers.get("a"), await numbers.get("b")], [1, null])
})

it("a field that would be transformed twice is refused, and an invalid value can be replaced", async () => {
  const kv = await openForTest()
  const jobs = kv.collection("j/", z.object({ pause: z.number().transform((s) => s * 1000) }))
  await kv.set("j/a", "no JSON")
  await kv.transaction(async (tx) => await tx.get("j/a") && tx.collection(jobs).set("a", { pause: 5 }))
  const handBack = kv.transaction(async (tx) => tx.collection(jobs).set("a", (await tx.collection(jobs).get("a"))!))
  assert.include((await rejection("InvalidRequest", handBack)).message, "transform it again")
  assert.deepStrictEqual(await jobs.get("a"), { pause: 5000 })
})

it("mistakes are refused", async () => {
  const kv = await openForTest()
  const mistakes: ReadonlyArray<(tx: Transaction) => unknown> = [
    { then: [] } as never,
    (tx) => tx.get(""),
    (tx) => tx.list({ count: true } as never),
    (tx) => tx.list({ limit: 0 }),
    (tx) => tx.set("a", 1 as never),
    (tx) => tx.set("a", "", { tll: 1 } as never),
    (tx) => tx.add(Promise.resolve([]) as never),
    (tx) => tx.add([Op.increment("a")]),
    (tx) => tx.guard(null as never),
    (tx) => tx.collection("users/" as never),
    (tx) => tx.collection(kv.collection("n/", z.int())).set("a", 0.5)
  ]
  for (const mistake of mistakes) await rejection("InvalidRequest", kv.transaction(mistake))
  assert.isEmpty((await kv.list()).entries)
})

it("close waits for a transaction in progress", async () => {
  const kv = await openForTest()
  const running = kv.transaction(async (tx) => {
    await setImmediate()
    tx.set("a", "1")
    return (await tx.get("a"))?.text()
  })
  await kv.close()
  assert.strictEqual(await running, "1")
})

it("a list leaves tickets out, and its guard still holds", async () => {
  const kv = await openForTest()
  await kv.setMany(
    [..."1234".split("").map((id) => `.distkv/turns/x#turn-${id}`), "!", "a", "b"].map((key) => [key, ""])
  )
  const { entries, more } = await kv.transaction((tx) => {
    tx.set("z", "")
    return tx.list({ limit: 2 })
  })
  assert.deepStrictEqual([entries.map(({ key }) => key), more], [["!", "a"], true])
})
