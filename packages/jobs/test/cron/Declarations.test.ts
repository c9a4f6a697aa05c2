import { InvalidRequest } from "@distkv/core"
import { Effect } from "effect"
import { assert, describe, it } from "vitest"
import { wallTime } from "../../src/Layout.ts"
import { startWorld } from "./World.ts"

const [first, second, third] = ["*/10 * * * * *", "0 0 1 7 *", "0 0 1 8 *"]

describe("the newest living declaration of a schedule", () => {
  // fails-with: cron-prefers-the-oldest, cron-shares-an-entry, cron-outlives-its-close
  it("holds after each close, also if all are on one lease", () => {
    const { declare, listKeys, readPattern, runs, runUntil } = startWorld()
    const stops = [first, second, third, second].map((pattern) => declare("n1", pattern))
    assert.lengthOf(listKeys("cron/tick/declared/"), 4)
    runUntil(15)
    for (const [index, expected] of [[1, second], [3, third], [2, first]] as const) {
      stops[index]!()
      assert.strictEqual(readPattern(), expected)
    }
    runUntil(35)
    assert.deepStrictEqual([runs, listKeys("cron/tick/declared/").length], [[20, 30], 1])
  })

  // fails-with: cron-stays-declared, cron-ignores-departures
  it("holds after a crash, with its zone", () => {
    const { cluster, declare, runs, runUntil } = startWorld(3)
    declare("n1", "25 0 0 * * *")
    declare("n2", "25 0 0 * * *", { leaseTtl: "6s", timeZone: "Asia/Tokyo" })
    cluster.crash("n2")
    runUntil(26)
    assert.deepStrictEqual(runs, [25])
  })

  // fails-with: cron-renews-its-age
  it("is not replaced by an older one that has lost its lease", () => {
    const { call, declare, listKeys, readPattern, runUntil } = startWorld()
    declare("n1", first, { leaseTtl: "20s" })
    const [lease] = call((kv) => kv.leases.list())
    declare("n1", second)
    call((kv) => kv.leases.revoke(lease!.id))
    for (const time of [5, 15]) {
      runUntil(time)
      assert.deepStrictEqual([readPattern(), listKeys("cron/tick/declared/").length], [second, 2])
    }
  })

  // fails-with: cron-is-declared-after-its-close
  it("is not replaced by one whose txn arrives after its close", () => {
    const { call, declare, listKeys, readPattern, runUntil, wrapStore } = startWorld()
    const delayed: Array<Effect.Effect<unknown, unknown>> = []
    wrapStore((kv) => ({
      ...kv,
      txn: (txn) => {
        if (!txn.then?.some((op) => "set" in op && String(op.set.value).includes(second))) return kv.txn(txn)
        delayed.push(kv.txn(txn))
        return Effect.never
      }
    }))
    declare("n1", first)
    declare("n1", second)()
    call(() => delayed[0]!)
    runUntil(9)
    assert.deepStrictEqual([readPattern(), listKeys("cron/tick/declared/").length], [first, 1])
  })

  it("holds after a close that the store has refused for a while", () => {
    const { declare, logs, readPattern, runUntil, wrapStore } = startWorld()
    let isRefused = false
    const gate = Effect.suspend(() => isRefused ? Effect.fail(new InvalidRequest({ message: "no" })) : Effect.void)
    wrapStore((kv) => ({
      ...kv,
      txn: (txn) => Effect.andThen(gate, kv.txn(txn)),
      delete: (key) => Effect.andThen(gate, kv.delete(key))
    }))
    declare("n1", first)
    const stop = declare("n1", second)
    isRefused = true
    stop()
    isRefused = false
    assert.include(logs.join("\n"), "may still be declared")
    runUntil(40)
    assert.strictEqual(readPattern(), first)
  })
})

describe("beside processes of 0.4.0, the newest living declaration", () => {
  /** Writes what their tickers write, and returns a function that ends the process. */
  const declareOld = ({ call, cluster }: ReturnType<typeof startWorld>, pattern: string) => {
    const last = call(() => wallTime)
    const record = { name: "tick", pattern, timeZone: "UTC", missed: "run", last, gaps: [] }
    call((kv) => kv.set("cron/tick", JSON.stringify(record)))
    cluster.run(1000)
    const { id } = call((kv) => kv.leases.grant({ ttl: "1h" }))
    call((kv) => kv.set(`cron/tick/declared/${id}`, "", { lease: id }))
    return () => call((kv) => kv.leases.revoke(id))
  }

  // fails-with: cron-overrules-a-rollback
  it("holds if it is theirs, and after they have left", () => {
    const world = startWorld()
    world.declare("n1", first)
    const stop = declareOld(world, second)
    world.runUntil(22)
    assert.strictEqual(world.readPattern(), second)
    stop()
    world.runUntil(35)
    assert.deepStrictEqual(world.runs, [30])
  })

  // fails-with: cron-forgets-an-old-pattern
  it("holds when only they remain", () => {
    const world = startWorld()
    declareOld(world, first)
    for (const stop of [second, third].map((pattern) => world.declare("n1", pattern))) {
      assert.strictEqual(world.readPattern(), third)
      stop()
    }
    assert.strictEqual(world.readPattern(), first)
  })

  it("holds if it is theirs after a crash", () => {
    const world = startWorld(3)
    world.declare("n1", first)
    declareOld(world, second)
    world.declare("n2", third, { leaseTtl: "6s" })
    assert.strictEqual(world.readPattern(), third)
    world.cluster.crash("n2")
    world.runUntil(30)
    assert.strictEqual(world.readPattern(), second)
  })
})
