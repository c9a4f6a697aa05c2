/** I252, I253: the mistakes in a transaction's function, in every kind of store. */
import { Array as Arr } from "effect"
import { runInThisContext } from "node:vm"
import { assert, beforeEach, it } from "vitest"
import { Op, type Transaction } from "../../src/index.ts"
import { forEachKind } from "../Kinds.ts"
import { openForTest, rejection } from "../Stores.ts"

const warnings: Array<string> = []
const log = ({ message }: { readonly message: string }): void => {
  if (message.startsWith("a transaction ")) warnings.push(message)
}
const patiently = { timeout: "60s" } as const

/** Each warning must also name a line of this file. */
const expectWarnings = (...patterns: ReadonlyArray<RegExp>): void => {
  assert.lengthOf(warnings, patterns.length, warnings.join("\n"))
  for (const [i, warning] of warnings.splice(0).entries()) {
    assert.match(warning, patterns[i]!)
    assert.match(warning, /The call is at .*Slips\.slow\.test\.ts:\d+/)
  }
}

beforeEach(() => void warnings.splice(0))

forEachKind((store) => {
  const run = <A>(f: (tx: Transaction) => A | Promise<A>): Promise<A> => store().transaction(f, patiently)

  it("a write without tx is executed, with one warning for its line", async () => {
    const kv = store()
    const [numbers, mails] = [kv.collection<number>("w/"), kv.queue("mails")]
    for (const round of [1, 2]) {
      await run(async () => {
        await kv.set(`w/a${round}`, "1")
        await kv.setMany([["w/b", "1"]])
        await kv.txn({ then: [Op.get("w/a"), Op.set("w/c", "1")] })
        await kv.increment("w/d")
        await kv.modify("w/e", () => [null, { value: "1" }])
        await numbers.set("f", 1)
        await numbers.update("g", (n) => n + 1, { initial: 0 })
        await kv.delete("w/h")
        await kv.deleteRange({ prefix: "w/i" })
        await mails.cancel("absent")
        await mails.add("hello")
        await kv.transaction((inner) => inner.set("w/j", "1"))
      })
    }
    const writes = Array.from("abcdefghi", (name) => new RegExp(`writes "w/${name}.*repeats.*Use tx`))
    expectWarnings(
      ...writes,
      /changes the queue "mails"/,
      /"mails".*tx\.add/,
      /another transaction, for "w\/j".*Pass tx/
    )
    assert.deepStrictEqual([(await numbers.list()).entries.length, (await mails.counts()).waiting], [9, 2])
  })

  it("after such a write, an error does not say that nothing was changed", async () => {
    const overfill = (tx: Transaction): void => Arr.range(0, 1000).forEach((i) => tx.delete(`e/${i}`))
    assert.include((await rejection("InvalidRequest", run(overfill))).message, "nothing was changed")
    const { message } = await rejection("InvalidRequest", run(async (tx) => await store().set("e", "") && overfill(tx)))
    assert.match(message, /^(?!.*nothing).*1001 keys.*writes without tx remain/)
  })

  it.each<[Parameters<typeof rejection>[0], (tx: Transaction) => unknown]>([
    ["CompareFailed", (tx) => tx.set("a/k", "", { ifRevision: 1 })],
    ["LeaseNotFound", (tx) => tx.set("a/k", "", { lease: 7 })],
    ["InvalidRequest", (tx) => tx.get("")]
  ])("nor does %s promise a safe retry, even if that write was in an earlier run", async (code, fail) => {
    const plain = await rejection(code, run(fail))
    const slipped = await rejection(
      code,
      run(async (tx) => {
        if (await tx.get(`a/${code}`) !== null) return await fail(tx)
        await store().set(`a/${code}`, "")
        return tx.set("a/k", "")
      })
    )
    assert.deepStrictEqual([plain.applied, slipped.applied], ["no", "unknown"])
    assert.deepStrictEqual([slipped.message, Object.keys(slipped)], [plain.message, Object.keys(plain)])
  })

  it("a key that is read only without tx, and written through it, gets a warning", async () => {
    const kv = store()
    await run(async (tx) => {
      await kv.get("r/a")
      await kv.collection("r/").list({ prefix: "b" })
      await kv.getMany(["r/read", "r/guarded", "r/unwritten"])
      await tx.get("r/read")
      tx.set("r/guarded", "1", { ifRevision: 0 })
      for (const key of ["r/a", "r/b1", "r/read", "r/unread"]) tx.set(key, "1")
    })
    expectWarnings(/reads "r\/a".*lose an update/, /reads "r\/b1"/)
  })

  it("a write behind reads that were not awaited commits nothing", async () => {
    const credit = async (tx: Transaction, key: string): Promise<void> => {
      await tx.get(key)
      await tx.get(`${key}/limit`)
      tx.set(key, "10")
    }
    const transfer = run((tx) => {
      tx.set("u/ann", "80")
      for (const key of ["u/bob", "u/cy"]) void credit(tx, key)
    })
    assert.match((await rejection("InvalidRequest", transfer)).message, /"u\/bob".*await/)
    assert.isEmpty((await store().list({ prefix: "u/" })).entries)
    expectWarnings()
  })

  it.each([1, 3, 200])("nor does a write that is %i helpers behind a read which has its answer", async (depth) => {
    const read = async (tx: Transaction, left: number): Promise<unknown> =>
      await (left > 0 ? read(tx, left - 1) : tx.get("h/bob"))
    const transfer = run(async (tx) => {
      await Promise.all([tx.get("h/bob"), tx.get("h/ann")])
      void read(tx, depth).then(() => tx.set("h/bob", "1"))
      await tx.get("h/ann")
      tx.set("h/ann", "1")
    })
    assert.match((await rejection("InvalidRequest", transfer)).message, /"h\/bob".*await/)
    assert.isEmpty((await store().list({ prefix: "h/" })).entries)
    expectWarnings()
  })

  it("without such a write it commits with a warning, even if a read fails", async () => {
    await store().set("o/bad", "no JSON")
    const leaked = await run((tx) => {
      tx.set("o/a", "1")
      void tx.collection(store().collection("o/")).get("bad")
      return tx
    })
    assert.throws(() => leaked.set("o/a", "2"), /after its function had ended/)
    assert.strictEqual((await store().get("o/a"))?.text(), "1")
    expectWarnings(/read of "o\/bad" is open.*await/)
  })

  it("keepLease creates a key that was read as missing", async () => {
    await store().set("k/l/old", "", { ttl: 900_000 })
    await run(async (tx) => {
      await Promise.all([tx.get("k/a"), tx.list({ prefix: "k/l/" })])
      tx.delete("k/l/deleted")
      for (const key of ["k/a", "k/l/deleted", "k/l/new", "k/l/old"]) tx.set(key, "1", { keepLease: true })
    })
    const { entries } = await store().list({ prefix: "k/" })
    assert.deepStrictEqual(entries.map(({ ttl }) => ttl), [undefined, undefined, undefined, 900_000])
    await rejection("CompareFailed", run((tx) => tx.set("k/unread", "1", { keepLease: true })))
  })

  it("other requests, other stores, workers, locks and later calls cause no warning", async () => {
    const [kv, other] = [store(), await openForTest({ memory: true, log })]
    const [begun, worked, ended] = [Promise.withResolvers(), Promise.withResolvers(), Promise.withResolvers()]
    const request = begun.promise.then(() => kv.queue("quiet").add("job"))
    const { later } = await run(async (tx) => {
      begun.resolve(await other.get("q/a"))
      await other.transaction((inner) => inner.set("q/a", "1"))
      await using _ = kv.queue("quiet").work(async () => worked.resolve(await kv.set("q/job", "1")))
      await Promise.all([request, worked.promise, other.set("q/b", "1"), kv.withLock("q", () => tx.set("q/a", "1"))])
      return { later: ended.promise.then(() => kv.set("q/later", "1")) }
    })
    await run(() => {
      ended.resolve(null)
      return later
    })
    expectWarnings()
  })
}, { log })

it("1,000 correct transactions beside other calls, a worker and a lock cause no warning", async () => {
  const kv = await openForTest({ memory: true, log })
  const [counts, mails] = [kv.collection<number>("n/"), kv.queue("mails")]
  await using _ = mails.work(() => kv.increment("sent"))
  const count = (key: string): Promise<void> =>
    kv.transaction(async (tx) => {
      tx.collection(counts).set(key, (await tx.collection(counts).get(key) ?? 0) + 1)
      tx.add(await mails.ops(key))
    }, patiently)
  for (let round = 0; round < 100; round++) {
    await Promise.all([
      ...Arr.makeBy(9, (i) => count(`${i % 4}`)),
      kv.withLock("l", () => count("0")),
      counts.update("1", (n) => n + 1, { initial: 0, ...patiently }),
      counts.list()
    ])
  }
  assert.strictEqual((await counts.list()).entries.reduce((sum, { value }) => sum + value, 0), 1100)
  expectWarnings()
}, 300_000)

it("a store with a tracer names the caller's line too", async () => {
  const kv = await openForTest({ memory: true, log, tracer: (await import("@opentelemetry/api")).trace.getTracer("t") })
  await kv.transaction(() => kv.collection("t/").set("a", 1))
  expectWarnings(/writes "t\/a"/)
})

it("a store warns of 100 places at most", async () => {
  const kv = await openForTest({ memory: true, log })
  for (let line = 0; line < 110; line++) {
    const write = runInThisContext('(kv) => kv.set("k", "1")', { filename: "places.js", lineOffset: line })
    await kv.transaction(() => write(kv), patiently)
  }
  assert.deepStrictEqual(warnings.map((warning) => Number(/places\.js:(\d+)/.exec(warning)?.[1])), Arr.range(1, 100))
})
