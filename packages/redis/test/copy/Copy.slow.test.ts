import { drawPort } from "@distkv/harness"
import { assert, expect, it } from "vitest"
import { copyKeys, type CopyOptions, type CopyProgress } from "../../src/copy/copyKeys.ts"
import { MiB } from "../../src/protocol/Limits.ts"
import { budgetFor } from "../../src/protocol/MemoryBudget.ts"
import { ReplyError, status } from "../../src/protocol/Reply.ts"
import type { EngineOptions } from "../../src/state/EngineOptions.ts"
import { EngineServer } from "./EngineServer.ts"
import { largeValues, streamKeys, streamsWithGroups } from "./Samples.ts"

const start = async (targetOptions: Partial<EngineOptions> = {}) => {
  const [from, to] = [await EngineServer.start(), await EngineServer.start(targetOptions)]
  const copy = (options?: CopyOptions): Promise<number> => copyKeys(from.url, to.url, options)
  /** Does something just before a step. */
  const copyWith = (step: CopyProgress["step"], act: () => unknown): Promise<number> =>
    copy({ onProgress: (progress) => progress.step === step && progress.done === 0 && act() })
  return { from, to, copy, copyWith }
}

it("moves large values and HyperLogLogs, and reports the progress of each step", async () => {
  const { copy, from, to } = await start()
  for (const request of largeValues) from.call(request)
  const last: Record<string, string> = {}
  assert.strictEqual(await copy({ onProgress: ({ done, step, total }) => last[step] = `${done}/${total}` }), 8)
  assert.deepStrictEqual(last, { checking: "8/8", copying: "8/8", comparing: "8/8" })
  const reads =
    "LRANGE list 0 -1; SORT set ALPHA; HLEN hash; HMGET hash f1 f1100; ZRANGE zset 0 -1 WITHSCORES; GET dense; " +
    "PFCOUNT sparse; XINFO STREAM stream FULL COUNT 0"
  assert.deepStrictEqual(to.callAll(reads), from.callAll(reads))
})

it("moves a stream's history and groups, also pending entries that were deleted", async () => {
  const { copy, from, to } = await start()
  for (const request of streamsWithGroups) from.call(request)
  await copy()
  const reads = streamKeys.map((key) => `XINFO STREAM ${key} FULL COUNT 0`).join(";")
  assert.deepStrictEqual(to.callAll(reads), from.callAll(reads))
  assert.deepStrictEqual(to.call("XPENDING mixed billing - 2-1 9"), [["1-1", "ann", 0, 1], ["2-1", "bob", 995_000, 9]])
})

it("reads and writes in smaller parts if the elements are large", async () => {
  const { copy, from, to } = await start()
  for (let i = 0; i < 12; i++) from.call(["RPUSH", "list", String(i).repeat(100_000)])
  from.intercept = ([name, , first, last]) =>
    name === "LRANGE" && Number(last) - Number(first) > 9 ? new ReplyError("ERR The reply is too large") : undefined
  let longest = 0
  to.intercept = (request) => void (longest = Math.max(longest, request.join("").length))
  await copy()
  assert.strictEqual(to.call("LLEN list"), 12)
  assert.isBelow(longest, 300_000)
})

it("leaves no key without its deadline, wherever it is interrupted", async () => {
  const { copy, from, to } = await start()
  from.callAll("SET string v; HSET hash f v; XADD stream 1-1 f v; XGROUP CREATE stream g 0")
  from.call(["RPUSH", "list", ...Array.from({ length: 600 }, String)])
  const keys = ["string", "hash", "stream", "list"]
  for (const key of keys) from.call(`PEXPIREAT ${key} 5000000`)
  let partial = 0
  for (let requests = 0;; requests++) {
    let left = requests
    to.intercept = () => left-- === 0 ? "cut" : undefined
    const failure = await copy().then(() => undefined, (error: Error) => error.message)
    for (const key of keys) assert.oneOf(to.call(`PEXPIRETIME ${key}`), [-2, 5_000_000], `${key} after ${requests}`)
    partial += Number(to.call("LLEN list") === 500)
    if (failure === undefined) break
    assert.include(failure, to.url.host)
    to.call("FLUSHALL")
  }
  assert.isAbove(partial, 0)
})

it.for(
  [
    ["SET string other KEEPTTL", "its contents differ"],
    ["PERSIST string", "its deadline differs"],
    ["PEXPIREAT string 5000001", "its deadline differs"],
    ["DEL string", "the source lacks it"],
    ["SET new v PX 1", "the target lacks it"],
    ["SELECT 3; SET new v", '"new" in database 3: the target lacks it'],
    ["SET hash v", "its type differs"],
    ["HSET hash f other", "its contents differ"],
    ["HDEL hash g", "its contents differ"],
    ["SREM set a; SADD set c", "its contents differ"],
    ["ZADD zset 1.5 a", "its contents differ"],
    ["LMOVE list list LEFT RIGHT", "its contents differ"],
    ["RPOP list", "its contents differ"],
    ["RPUSH list c", "its contents differ"],
    ["PFADD visitors bob", "its contents differ"],
    ["XSETID mixed 9-9", "its contents differ"],
    ["XTRIM mixed MINID 3", "its contents differ"],
    ["XACK mixed billing 6-1", "its contents differ"],
    ["XCLAIM mixed billing ann 0 6-1 JUSTID", "its contents differ"],
    ["XCLAIM mixed billing bob 0 6-1", "its contents differ"],
    ["XCLAIM mixed billing bob 0 6-1 TIME 1 JUSTID", "its contents differ"],
    ["XGROUP SETID mixed slow 3-1 ENTRIESREAD 2", "its contents differ"],
    ["XGROUP SETID mixed slow 2-1 ENTRIESREAD 1", "its contents differ"],
    ["XGROUP DELCONSUMER mixed billing idle", "its contents differ"],
    ["XGROUP DESTROY mixed slow", "its contents differ"]
  ] as const
)("fails if the source gets %s during the copy", async ([writes, difference]) => {
  const { copyWith, from } = await start()
  from.callAll("SET string v PXAT 5000000; HSET hash f v g v; SADD set a b; ZADD zset 1 a; RPUSH list a b")
  for (const request of [...streamsWithGroups, ["PFADD", "visitors", "ann"]]) from.call(request)
  await expect(copyWith("comparing", () => from.callAll(writes))).rejects.toThrow(`${difference}\nStop all programs`)
})

it.for(["from", "to"] as const)("a key that has expired on one side (%s) is no difference", async (side) => {
  const sides = await start()
  sides.from.callAll("SET brief v PX 100; SET lasting v")
  await sides.copyWith("comparing", () => sides[side].now += 101)
  assert.deepStrictEqual([sides[side].call("EXISTS brief"), sides.to.call("GET lasting")], [0, "v"])
})

it.for(["from", "to"] as const)("a stream may expire on one side (%s) while it is copied", async (side) => {
  const sides = await start()
  sides.from.callAll("XADD brief 1-1 f v; XGROUP CREATE brief g 0; PEXPIRE brief 100; SET lasting v")
  sides[side].intercept = ([name]) => void (sides[side].now += name === "XINFO" || name === "XGROUP" ? 101 : 0)
  await sides.copy()
  assert.deepStrictEqual([sides.to.call("EXISTS brief"), sides.to.call("GET lasting")], [0, "v"])
})

it("the count that Redis caches in a HyperLogLog is no difference", async () => {
  const { copyWith, from } = await start()
  from.call("PFADD visitors ann")
  const cacheCount = (): unknown => from.call(["SETRANGE", "visitors", "8", "\x01\0\0\0\0\0\0\0"])
  assert.strictEqual(await copyWith("comparing", cacheCount), 1)
})

it("names what distkv does not support and writes nothing, unless it is told to skip that", async () => {
  const { copy, from, to } = await start()
  from.callAll("HSET codes ann 1; HSET plain f v; SET document v")
  from.info = "server_name:valkey\r\nnumber_of_functions:2"
  from.intercept = ([name, key]) => {
    if (name === "HTTL") return [key === "codes" ? 600 : -1]
    return name === "TYPE" && key === "document" ? status("ReJSON-RL") : undefined
  }
  const obstacles = [
    "the loaded functions (2): distkv has none; FUNCTION LIST shows them",
    '"codes" in database 0: its fields have deadlines',
    '"document" in database 0: it has the type ReJSON-RL'
  ]
  for (const text of [...obstacles, "--skip-unsupported"]) await expect(copy()).rejects.toThrow(text)
  assert.strictEqual(to.call("DBSIZE"), 0)
  const skipped: Array<string> = []
  assert.strictEqual(await copy({ onSkipped: (what) => skipped.push(what) }), 1)
  assert.sameMembers(skipped, obstacles)
  assert.deepStrictEqual(to.call("KEYS *"), ["plain"])
})

it.for(
  [
    ["cluster_enabled:1", "is in cluster mode"],
    ["redis_mode:sentinel", "is a Sentinel"],
    ["loading:1", "is still loading"],
    ["master_link_status:down", "has lost its primary"]
  ] as const
)("refuses a source with %s", async ([info, message]) => {
  const { copy, from } = await start()
  from.info = info
  const nodes = "a :1@2 myself,master - 0 0 1 connected 0-8000\nb :3@4 master - 0 0 2 connected 8001-16383\n"
  from.intercept = ([name]) => name === "CLUSTER" ? nodes : undefined
  await expect(copy()).rejects.toThrow(message)
})

it("refuses clocks that differ only if keys have deadlines", async () => {
  const { copy, from, to } = await start()
  to.now += 3_600_000
  from.call("SET session v EX 1800")
  await expect(copy()).rejects.toThrow("differ by 3600 s")
  from.call("PERSIST session")
  assert.strictEqual(await copy(), 1)
})

it("copies keys that just fit, and writes none if they do not", async () => {
  const source = await EngineServer.start()
  for (const request of largeValues) source.call(request)
  const { usedMemory } = source.engine.stats()
  const tooSmall = await EngineServer.start({ maxMemory: Math.floor(0.95 * usedMemory), policy: "allkeys-lru" })
  await expect(copyKeys(source.url, tooSmall.url)).rejects.toThrow(/need at least .* raise its redis.maxMemory/)
  assert.strictEqual(tooSmall.call("DBSIZE"), 0)
  const fitting = await EngineServer.start({ maxMemory: usedMemory + 1000 })
  assert.strictEqual(await copyKeys(source.url, fitting.url), 8)
})

it.for(
  [
    ["volatile-lru", /has begun to evict keys/],
    ["noeviction", /stopped at the key "k\d+" in database 0: .* OOM .* Raise the target's memory limit/]
  ] as const
)("stops if the target fills up during the copy, with %s", async ([policy, message]) => {
  const { copyWith, from, to } = await start({ maxMemory: MiB, policy })
  for (let i = 0; i < 300; i++) from.call(["SET", `k${i}`, "v".repeat(2000), "EX", "3600"])
  await expect(copyWith("copying", () => to.callAll("SELECT 1; SETRANGE other 700000 v"))).rejects.toThrow(message)
})

it("reports a write that fails within its transaction", async () => {
  const { copy, from, to } = await start()
  from.call("SET session v EX 3600")
  to.intercept = ([name]) => name === "EXEC" ? [new ReplyError("ERR not today"), 0] : undefined
  await expect(copy()).rejects.toThrow(/stopped at the key "session" .*not today/)
})

it("names each key with an element that the target would refuse, before it writes anything", async () => {
  const budget = budgetFor(256 * MiB)
  const { copy, from, to } = await start({ budget })
  const largest = "v".repeat(budget.request.argumentBytes)
  const refused = [
    ["SET", "string", `${largest}v`],
    ["RPUSH", "list", "small", `${largest}v`],
    ["HSET", "hash", `${largest}v`, "small"],
    ["SADD", "set", `${largest}v`],
    ["ZADD", "zset", "1", `${largest}v`],
    ["XADD", "large", "1", "a", largest, "b", largest],
    ["XADD", "wide", "1", ...Array.from({ length: budget.request.arguments }, String)]
  ]
  for (const request of [...refused, ["SET", "fitting", largest]]) from.call(request)
  await expect(copy()).rejects.toThrow(/"string" .* 2097153 bytes, and the target takes at most 2 MiB/)
  assert.strictEqual(to.call("DBSIZE"), 0)
  const skipped: Array<string> = []
  assert.strictEqual(await copy({ onSkipped: (what) => skipped.push(what.split('"')[1]!) }), 1)
  assert.sameMembers(skipped, refused.map(([, key]) => key))
})

it("copies to a target that forbids CONFIG", async () => {
  const { copy, from, to } = await start()
  from.call("SET a 1")
  to.intercept = ([name]) => name === "CONFIG" ? new ReplyError("ERR unknown command") : undefined
  assert.strictEqual(await copy(), 1)
})

it("says in words that nothing listens at a URL", async () => {
  const { from } = await start()
  const nobody = new URL(`redis://127.0.0.1:${await drawPort()}`)
  await expect(copyKeys(from.url, nobody)).rejects.toThrow(`${nobody.host}: nothing listens there`)
})
