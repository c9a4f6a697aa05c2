import { InvalidRequest } from "@distkv/core"
import { Effect } from "effect"
import { assert, describe, it } from "vitest"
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

  it("holds beside a newer entry that is empty, as stored data may have one", () => {
    const { call, declare, readPattern, runs, runUntil } = startWorld()
    declare("n1", first)
    const stop = declare("n1", second)
    const { id } = call((kv) => kv.leases.grant({ ttl: "1h" }))
    call((kv) => kv.set(`cron/tick/declared/${id}`, "", { lease: id }))
    stop()
    runUntil(15)
    assert.deepStrictEqual([readPattern(), runs], [first, [10]])
  })
})
