/** What the comparison with Redis cannot show of keyspace notifications: time, limits, failures and their setting. */
import { assert, it } from "vitest"
import { largestBudget } from "../../src/protocol/MemoryBudget.ts"
import type { EngineOptions } from "../../src/state/EngineOptions.ts"
import { countingClock, readSlices, restore, simplify, TestEngine } from "./TestEngine.ts"

const listener = 9

const begin = (options?: Partial<EngineOptions>) => {
  const engine = new TestEngine({ eventClasses: "g$xeE", ...options })
  engine.call("PSUBSCRIBE __keyevent@*", listener)
  const takeEvents = (): Array<string> =>
    engine.take(listener).map((message) => (simplify(message) as Array<string>).slice(2).join(" ").slice(11))
  return { engine, takeEvents }
}

it("a key that nobody reads has its event when it expires", () => {
  const { engine, takeEvents } = begin()
  engine.callAll("SELECT 2; SET a 1 PX 100")
  assert.deepEqual(takeEvents(), ["2__:set a", "2__:expire a"])
  engine.engine.tick(engine.now + 101)
  assert.deepEqual(takeEvents(), ["2__:expired a"])
})

it("an evicted key has its event", () => {
  const { engine, takeEvents } = begin({ eventClasses: "eE", maxMemory: 100, policy: "allkeys-lru" })
  engine.callAll("SET a 1; SET b 1")
  assert.deepEqual(takeEvents(), ["0__:evicted a"])
})

it("changes that are discarded have no events", () => {
  const { engine, takeEvents } = begin({ timeLimitMs: 100, monotonicMs: countingClock() })
  assert.match(String(engine.evaluate("redis.call('set', 'a', 1) while true do end")), /discarded/)
  assert.deepEqual(takeEvents(), [])
  engine.call("SET b 1 PX 100")
  takeEvents()
  engine.now += 200
  engine.engine.diskLimit = { bytes: 0 }
  assert.isNull(engine.call("GET b"))
  assert.deepEqual(takeEvents(), [])
})

it("a read that deletes an expired key sends its event", () => {
  const { engine, takeEvents } = begin({ eventClasses: "xE" })
  engine.call("SET a 1 PX 100")
  engine.engine.execute(1, ["GET", "a"], engine.now + 200)
  assert.deepEqual(takeEvents(), ["0__:expired a"])
})

it("too many events close their subscriber, and keep no key from being deleted", () => {
  const { engine } = begin({ eventClasses: "gE", budget: { ...largestBudget, replyBytes: 10_000 } })
  engine.evaluate("for i = 1, 1000 do redis.call('set', i, 1) end")
  assert.equal(engine.evaluate("for i = 1, 1000 do redis.call('del', i) end return redis.call('dbsize')"), 0)
  assert.deepEqual(engine.closed, [listener])
  assert.match(engine.logs.join(), /too many keyspace notifications/)
})

it("the stored choice wins over the option, and survives FLUSHALL, the log and an image", () => {
  const { engine } = begin()
  const read = (from: TestEngine): unknown => (from.call("CONFIG GET notify-keyspace-events") as Array<string>)[1]
  assert.equal(read(engine), "g$xeE")
  assert.match(String(engine.call("CONFIG SET notify-keyspace-events Em")), /no classes m and n/)
  engine.callAll("SET a 1; CONFIG SET notify-keyspace-events EKA; FLUSHALL")
  const follower = restore(engine.engine.takeEffects())
  const loaded = restore(...readSlices(engine.engine.startImage(), 10))
  assert.deepEqual([engine, follower, loaded].map(read), ["AKE", "AKE", "AKE"])
})

it.for(["", "KE", "x"])("a subscription gets one warning while the choice %j sends nothing", (eventClasses) => {
  const engine = new TestEngine({ eventClasses })
  engine.call("SUBSCRIBE news")
  assert.isEmpty(engine.logs)
  engine.callAll("SUBSCRIBE __keyevent@0__:expired; PSUBSCRIBE __key*")
  assert.lengthOf(engine.logs, 1)
  assert.match(engine.logs[0]!, /switched off.*redis\.notifyKeyspaceEvents/)
  assert.isEmpty(begin().engine.logs)
})
