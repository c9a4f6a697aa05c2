import { assert, it } from "vitest"
import type { EngineOptions } from "../../src/state/EngineOptions.ts"
import { TestEngine } from "../engine/TestEngine.ts"

const value = "x".repeat(1000)
const minutes = (count: number): number => 60_000 * count

const begin = (options: Partial<EngineOptions> = {}) => {
  const redis = new TestEngine({ maxMemory: 100_000, elapsedMs: () => 0, ...options })
  const find = () => redis.engine.inspect({ wanted: "findings", time: redis.now }).report!.findings
  const fill = (prefix: string, count: number, ...more: Array<string>) =>
    Array.from({ length: count }, (_, n) => redis.call(["SET", `${prefix}${n}`, value, ...more]))
  return { redis, find, fill, kinds: () => find().map(({ kind }) => kind) }
}

it("memory is nearly full, then full, and neither once keys are deleted", () => {
  const { fill, find, kinds, redis } = begin()
  fill("page:", 60)
  assert.isEmpty(kinds())
  fill("page:", 75)
  assert.deepStrictEqual(kinds(), ["memoryNearlyFull"])
  assert.match(String(fill("page:", 100).at(-1)), /^-OOM/)
  assert.deepStrictEqual(kinds(), ["memoryFull"])
  assert.match(find()[0]!.remedy, /^The keys of `page:\*` take 100 % .* raise `redis.maxMemory`/)
  redis.call("FLUSHALL")
  assert.isEmpty(kinds())
})

it("names BullMQ's kept jobs only if they are most of the largest prefix", () => {
  const { fill, find, redis } = begin()
  fill("bull:mails:", 70)
  redis.callAll("SET bull:mails:id 70; ZADD bull:mails:completed 1 1")
  assert.match(find()[0]!.remedy, /`bull:mails:\*`.*Delete keys/)
  for (let n = 0; n < 50; n++) redis.call(`ZADD bull:mails:${n < 40 ? "completed" : "failed"} ${n} ${n}`)
  redis.now += minutes(1)
  assert.match(find()[0]!.remedy, /keeps 50 finished jobs.*removeOnComplete.*queue.clean/)
})

it("a full disk and a full container are named as such", () => {
  const { fill, find, kinds, redis } = begin()
  redis.engine.diskLimit = { bytes: Infinity }
  assert.deepStrictEqual(kinds(), ["diskFull"])
  redis.engine.diskLimit = null
  redis.engine.limitKeys(undefined, {
    keyBytes: 20_000,
    reason: "it is tight",
    bytesPerMs: Infinity,
    holdsKeys: true,
    freeBytes: 0
  })
  assert.match(String(fill("page:", 30).at(-1)), /^-OOM/)
  assert.match(find()[0]!.title, /OOM, because it is tight/)
  redis.callAll("DEL page:0 page:1")
  assert.isEmpty(kinds())
})

it("a full cache is normal, until it evicts sessions or jobs", () => {
  const { fill, find, kinds, redis } = begin({ policy: "allkeys-lru" })
  fill("assessment:", 200)
  assert.deepStrictEqual(find().map(({ kind, severity }) => [kind, severity]), [["keysEvicted", "info"]])
  fill("spring:session:", 200)
  assert.strictEqual(find()[0]!.title, "Redis has evicted sessions")
  fill("bull:mails:", 200)
  assert.strictEqual(find()[0]!.title, "Redis has evicted sessions and jobs")
  redis.now += minutes(5)
  assert.isEmpty(kinds())
})

it("a cache whose keys have no TTL is full under volatile-lru", () => {
  const { fill, kinds, redis } = begin({ policy: "volatile-lru" })
  fill("page:", 100)
  assert.deepStrictEqual(kinds(), ["memoryFull"])
  redis.call("FLUSHALL")
  fill("page:", 100, "EX", "100")
  assert.deepStrictEqual(kinds(), ["keysEvicted"])
})

it("a script is slow after three long runs or a very long one, and is named by its SHA-1 and its client", () => {
  let [clock, stepMs] = [0, 0]
  const { find, kinds, redis } = begin({ elapsedMs: () => clock += stepMs })
  const [, sha] = redis.callAll("CLIENT SETNAME reports; SCRIPT LOAD return(1)")
  stepMs = 100
  redis.callAll("EVAL return(1) 0 secret; EVAL return(1) 0 secret; EVAL return(2) 0")
  assert.isEmpty(kinds())
  redis.call(`EVALSHA ${sha as string} 0 secret`)
  assert.include(find()[0]!.remedy, `The script \`${sha as string}\` from \`reports`)
  assert.notInclude(JSON.stringify(find()), "secret")
  redis.now += minutes(5)
  assert.isEmpty(kinds())
  stepMs = 1000
  redis.call("KEYS secret*")
  assert.match(find()[0]!.remedy, /^`KEYS` .* took up to 1,000 ms.*`SCAN`/)
})

it("an unknown command is a finding while it is sent, unless clients do without it", () => {
  const { find, kinds, redis } = begin()
  redis.call("CLIENT MAINT_NOTIFICATIONS on")
  assert.isEmpty(kinds())
  for (let round = 0; round < 2; round++) {
    redis.callAll("ft.search secret; a`b")
    assert.include(find()[0]!.remedy, "for `FT.SEARCH`, `A\\x60B`. ")
    redis.now += minutes(5)
    assert.isEmpty(kinds())
  }
})

it("a subscriber of key events is a finding until they are on", () => {
  const { kinds, redis } = begin()
  redis.call("PSUBSCRIBE __keyevent@0__:*", 2)
  assert.deepStrictEqual(kinds(), ["eventsOff"])
  redis.call("CONFIG SET notify-keyspace-events Ex")
  assert.isEmpty(kinds())
})
