import { DistKv } from "@distkv/core"
import { Effect } from "effect"
import { assert, describe, it } from "vitest"
import { startWorld } from "./World.ts"

const every10s = "*/10 * * * * *"

describe("a schedule", () => {
  // fails-with: cron-runs-at-its-declaration
  it("runs nothing at once, each instant once for all replicas, and nothing when none declares it", () => {
    const { cluster, declare, listKeys, runs, runUntil } = startWorld(3)
    const stops = cluster.ids.map((id) => declare(id, every10s))
    runUntil(35)
    assert.lengthOf(listKeys("cron/tick/declared/"), 3)
    for (const stop of stops) stop()
    runUntil(55)
    assert.deepStrictEqual(runs, [10, 20, 30])
    assert.deepStrictEqual(listKeys(""), ["cron/tick", "cron/tick/succeeded", ...listKeys("queue-activity/")])
  })

  // fails-with: cron-keeps-its-own-pattern, cron-backdates-a-new-pattern
  it("follows the latest declaration, which runs nothing at once", () => {
    const { declare, runs, runUntil } = startWorld()
    declare("n1", "50 * * * * *")
    runUntil(15)
    declare("n1", "10,20,25 * * * * *")
    runUntil(55)
    assert.deepStrictEqual(runs, [20, 25])
  })

  it("goes on after failures, which it keeps, and retries only if told to", () => {
    for (const [attempts, expected] of [[undefined, [10, 20]], [2, [10, 10, 20, 20]]] as const) {
      const { declare, listKeys, runs, runUntil } = startWorld()
      declare("n1", every10s, { attempts }, () => Effect.fail("broken"))
      runUntil(29)
      assert.deepStrictEqual(runs, [...expected])
      assert.lengthOf(listKeys("queue/cron%2Ftick/settled/failed/"), 2)
      assert.isEmpty(listKeys("cron/tick/succeeded"))
    }
  })

  it("deletes the failed job of a process that has left, after keepFailed", () => {
    const { declare, listKeys, runUntil, wrapStore } = startWorld()
    const stop = declare("n1", "10 0 * * * *", {}, () => Effect.delay(Effect.fail("broken"), 5000))
    runUntil(12)
    wrapStore((kv) => ({ ...kv }))
    declare("n1", "10 0 * * * *", { keepFailed: "20s" })
    runUntil(30)
    stop()
    assert.lengthOf(listKeys("queue/cron%2Ftick/settled/failed/"), 1)
    runUntil(40)
    assert.isEmpty(listKeys("queue/"))
  })

  // fails-with: cron-skips-in-silence
  it("skips the instants at which its last job is unfinished, and warns of the first", () => {
    const { declare, logs, runs, runUntil } = startWorld()
    for (let i = 0; i < 2; i++) declare("n1", every10s, {}, () => Effect.sleep("25 seconds"))
    runUntil(45)
    assert.deepStrictEqual(runs, [10, 40])
    const skips = logs.filter((line) => line.includes("is unfinished"))
    assert.deepStrictEqual(skips.map((line) => line.slice(0, 4)), ["Warn", "Info"])
  })

  // fails-with: cron-makes-up-for-all, cron-never-skips
  it("makes up for the latest missed instant, unless told to skip it", () => {
    for (const [missed, expected] of [[undefined, [10, 40, 50]], ["skip", [10, 50]]] as const) {
      const { cluster, declare, runs, runUntil } = startWorld()
      declare("n1", every10s, { missed })
      runUntil(15)
      cluster.crash("n1")
      runUntil(42)
      cluster.restart("n1")
      declare("n1", every10s, { missed })
      runUntil(55)
      assert.deepStrictEqual(runs, [...expected])
    }
  })

  // fails-with: cron-sleeps-through-jumps
  it("notices a jump forward within 30 seconds, as an outage", () => {
    for (const [missed, expected] of [["run", [3 * 3600]], ["skip", []]] as const) {
      const { cluster, declare, jump, logs, runs } = startWorld()
      declare("n1", "0 * * * *", { missed })
      jump("n1", 3.5 * 3600)
      cluster.run(31_000)
      assert.lengthOf(logs.filter((line) => /^Warn.*"tick" makes up for .* 18\d\d s late/.test(line)), expected.length)
      assert.deepStrictEqual(runs, [...expected])
    }
  })

  it("repeats nothing after a jump back, also with a new pattern", () => {
    const { declare, jump, runs, runUntil } = startWorld()
    declare("n1", every10s)
    runUntil(25)
    jump("n1", -20)
    declare("n1", "*/5 * * * * *")
    runUntil(52)
    assert.deepStrictEqual(runs, [10, 20, 25, 30])
  })

  // fails-with: cron-waits-for-a-wrong-clock
  it("goes on when a clock was a year ahead", () => {
    const { declare, jump, logs, runs, runUntil } = startWorld()
    const year = 365 * 86_400
    declare("n1", every10s)
    runUntil(15)
    jump("n1", year)
    runUntil(25)
    jump("n1", -year)
    runUntil(45)
    assert.deepStrictEqual(runs, [10, year + 20, 30, 40])
    assert.lengthOf(logs.filter((line) => line.includes("check all clocks")), 1)
  })

  // fails-with: cron-forgets-short-jumps, cron-cuts-a-gap
  it("goes on when a clock got far ahead, or came back, in several jumps", () => {
    for (const [first, second] of [[500, 500], [7000, -3000]] as const) {
      const { declare, jump, runs, runUntil } = startWorld()
      declare("n1", every10s)
      jump("n1", first)
      runUntil(15)
      jump("n1", second)
      runUntil(25)
      jump("n1", -first - second)
      runUntil(45)
      assert.deepStrictEqual(runs, [first + 10, first + second + 20, 30, 40])
    }
  })

  it("gives the job of a killed replica to another, although it has only one attempt", () => {
    const { cluster, declare, listKeys, runs, runUntil } = startWorld(3)
    declare("n2", "10 0 * * * *", { leaseTtl: "6s" }, () => Effect.never)
    runUntil(12)
    declare("n1", "10 0 * * * *")
    cluster.crash("n2")
    runUntil(60)
    assert.deepStrictEqual([runs, listKeys("queue/"), listKeys("cron/tick/declared/").length], [[10, 10], [], 1])
  })

  // fails-with: cron-sleeps-through-a-jump-back
  it("notices a jump back while it sleeps for a distant instant", () => {
    const { declare, jump, runs, runUntil } = startWorld()
    declare("n1", "2 0 * * *", { missed: "skip" })
    jump("n1", 3600)
    declare("n1", "2 0 * * *", { missed: "skip" })
    runUntil(40)
    jump("n1", -3600)
    runUntil(125)
    assert.deepStrictEqual(runs, [120])
  })

  it("leaves a foreign value alone, says so once, and begins when that is deleted", () => {
    const { cluster, declare, logs, runs, runUntil } = startWorld()
    cluster.call("n1", DistKv.use((kv) => kv.set("cron/tick", "mine")))
    declare("n1", every10s)
    runUntil(45)
    assert.lengthOf(logs.filter((line) => line.includes("holds something else")), 1)
    cluster.call("n1", DistKv.use((kv) => kv.delete("cron/tick")))
    runUntil(55)
    assert.deepStrictEqual(runs, [50])
  })
})
