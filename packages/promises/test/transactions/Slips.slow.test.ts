/** I252, I253: the mistakes in a transaction's function, in every kind of store. */
import { Array as Arr } from "effect"
import { runInThisContext } from "node:vm"
import { assert, beforeEach, it } from "vitest"
import { keyvStore } from "../../src/adapters/index.ts"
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

  // fails-with: tx-commits-after-a-caught-refusal
  it("a write without tx is refused, and nothing is committed even if the function catches that", async () => {
    const kv = store()
    const [numbers, mails] = [kv.collection<number>("w/"), kv.queue("mails")]
    await using schedule = kv.cron("yearly", "0 0 1 1 *", () => undefined)
    const { id } = await kv.leases.grant({ ttl: "1h" })
    const slips: ReadonlyArray<readonly [RegExp, () => unknown]> = [
      [/writes "w\/a".*Use tx.*outsideTransaction/, () => kv.set("w/a", "1")],
      [/writes "w\/b"/, () => kv.setMany([["w/b", "1"]])],
      [/writes "w\/c"/, () => kv.txn({ then: [Op.get("w/a"), Op.set("w/c", "1")] })],
      [/writes "w\/d"/, () => kv.increment("w/d")],
      [/writes "w\/e"/, () => kv.modify("w/e", () => [null, { value: "1" }])],
      [/writes "w\/f"/, () => numbers.set("f", 1)],
      [/writes "w\/g"/, () => numbers.update("g", (n) => n + 1, { initial: 0 })],
      [/writes "w\/h"/, () => kv.delete("w/h")],
      [/writes "w\/i/, () => kv.deleteRange({ prefix: "w/i" })],
      [/writes "w\/j"/, () => kv.withLock("w", () => kv.set("w/j", "1"))],
      [/changes the queue "mails"/, () => mails.cancel("absent")],
      [/"mails".*tx\.add/, () => mails.add("hello")],
      [/another transaction.*Pass tx/, () => kv.transaction((inner) => inner.set("w/k", "1"))],
      [/grants a lease/, () => kv.lease({ ttl: "1h" })],
      [/grants a lease/, () => kv.leases.grant({ ttl: "1h" })],
      [/revokes a lease/, () => kv.leases.revoke(id)],
      [/takes a lock/, () => kv.lock("w")],
      [/takes a lock/, () => kv.tryLock("w")],
      [/campaigns/, () => kv.election("w").campaign("me")],
      [/campaigns/, () => kv.whileLeader("w", () => undefined)],
      [/declares a schedule/, () => kv.cron("w", "0 0 1 1 *", () => undefined)],
      [/changes a schedule/, () => schedule.runNow()]
    ]
    for (const [pattern, slip] of slips) {
      const awaiting = run(async (tx) => tx.set("w/own", String(await slip())))
      const catching = run(async (tx) => tx.set("w/own", String(await Promise.resolve().then(slip).catch(String))))
      for (
        const { applied, message } of await Promise.all(
          [awaiting, catching].map((one) => rejection("InvalidRequest", one))
        )
      ) {
        assert.match(message, pattern)
        assert.strictEqual(applied, "no")
      }
    }
    await rejection("InvalidRequest", run(() => void kv.set("w/unawaited", "1")))
    assert.deepStrictEqual([(await numbers.list()).entries, (await mails.counts()).waiting], [[], 0])
    await kv.leases.revoke(id)
  })

  // fails-with: tx-writes-after-its-deadline
  it("a function that outlasts its transaction cannot write either", async () => {
    const [failed, written] = [Promise.withResolvers(), Promise.withResolvers()]
    const late = store().transaction(async () => {
      await failed.promise
      written.resolve(store().set("l/late", "1"))
      await written.promise
    }, { timeout: "1s" })
    failed.resolve(await rejection("DeadlineExceeded", late))
    await rejection("InvalidRequest", written.promise)
    assert.isNull(await store().get("l/late"))
  })

  // fails-with: tx-commits-an-unguarded-read
  it("a key that is read only without tx is not written through it", async () => {
    const kv = store()
    const write = (key: string): Promise<void> =>
      run(async (tx) => {
        await kv.getMany(["r/a", "r/read", "r/guarded", "r/unwritten"])
        for (let n = 0; n < 20; n++) await kv.collection("r/").list({ prefix: `b${n}/` })
        await kv.outsideTransaction(() => kv.get("r/outside"))
        await tx.get("r/read")
        tx.set("r/guarded", "1", { ifRevision: 0 })
        for (const one of [key, "r/read", "r/unread"]) tx.set(one, "1")
      })
    for (const key of ["r/a", "r/b19/c"]) {
      assert.include((await rejection("InvalidRequest", write(key))).message, `reads "${key}" without tx`)
    }
    assert.isEmpty((await kv.list({ prefix: "r/" })).entries)
    await write("r/outside")
    assert.lengthOf((await kv.list({ prefix: "r/" })).entries, 4)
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

  it("other requests, other stores, workers, locks, adapters and later calls are not refused", async () => {
    const [kv, other] = [store(), await openForTest({ memory: true, log })]
    const [begun, worked, ended] = [Promise.withResolvers(), Promise.withResolvers(), Promise.withResolvers()]
    const cache = keyvStore({ ...kv })
    const request = begun.promise.then(() => kv.queue("quiet").add("job"))
    const { later } = await run(async (tx) => {
      begun.resolve(await other.get("q/a"))
      await other.transaction((inner) => inner.set("q/a", "1"))
      await using _ = kv.queue("quiet").work(async () => worked.resolve(await kv.set("q/job", "1")))
      await kv.outsideTransaction(() => kv.set("q/audit", "1"))
      await cache.set("a", await cache.get<string>("a") ?? "1")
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

it("1,000 correct transactions beside other calls, a worker and a lock are not refused", async () => {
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
  await kv.transaction((tx) => void tx.get("t/a"))
  await rejection("InvalidRequest", kv.transaction(() => kv.collection("t/").set("a", 1)))
  await kv.transaction(() => kv.outsideTransaction(() => kv.set("t/a", "1")))
  expectWarnings(/read of "t\/a"/)
})

it("a store warns of 100 places at most", async () => {
  const kv = await openForTest({ memory: true, log })
  for (let line = 0; line < 110; line++) {
    const code = `(kv) => kv.transaction((tx) => void tx.get("${line}"), { timeout: "60s" })`
    await runInThisContext(code, { filename: "places.js", lineOffset: line })(kv)
  }
  assert.deepStrictEqual(warnings.map((warning) => Number(/places\.js:(\d+)/.exec(warning)?.[1])), Arr.range(1, 100))
})
