import { assert, describe, expect, it } from "vitest"
import { InvalidEffects } from "../../src/keyspace/Effect.ts"
import { MiB } from "../../src/protocol/Limits.ts"
import { largestBudget } from "../../src/protocol/MemoryBudget.ts"
import { dataTemplates, RandomRequests, rareTemplates, sizeTemplates } from "../comparison/RandomRequests.ts"
import { everyEffect, everyFurtherEffect } from "../fuzz/Effects.ts"
import { createRandom, readSlices, restore, TestEngine } from "./TestEngine.ts"

const names = (count: number): Array<string> => Array.from({ length: count }, (_, i) => `k${i}`)
const oom = "-OOM command not allowed when used memory > 'maxmemory'."

describe("effects", () => {
  it("keep their stored format", () => {
    const owner = new TestEngine()
    owner.callAll(everyEffect)
    const effects = Buffer.from(owner.engine.takeEffects()!)
    expect(effects.toString("base64").match(/.{1,100}/g)).toMatchInlineSnapshot(`
      [
        "AAECAWEBMRICAXMBYZBBLohoAAAAAIPIAQFiBAFoAWEBMYQBYgEyhQFhBgFlAWGGAWKHAWEIAXoBYT/gAAAAAAAAiAFiQAAAAAAA",
        "AACJAWIKAWwAAWGKAQFiiwABDAF4AAAAAAAAAAEAAAAAAAAAAgIBYQFijAAAAAAAAAADAAAAAAAAAAACAWMBZI0BAY4AAAAAAAAA",
        "AwAAAAAAAAAAAAAAAAAAAAMAAAAAAAAAAEAAAAAAAAAAFCg2MzE0M2I2ZjgwMDdiOThjNTNjYTIxNDk4MjI3NzdiMzU2NmY5MjQx",
        "BnJldHVybhUoNjMxNDNiNmY4MDA3Yjk4YzUzY2EyMTQ5ODIyNzc3YjM1NjZmOTI0MQEBAgFhATECAWIBMg8BYREBYgIBYgECEwM=",
      ]
    `)
    assert.equal(restore(effects).describe(), owner.describe())
  })

  it("with higher codes keep their stored format", () => {
    const owner = new TestEngine()
    owner.callAll(everyFurtherEffect)
    const effects = Buffer.from(owner.engine.takeEffects()!)
    expect(effects.toString("base64").match(/.{1,100}/g)).toMatchInlineSnapshot(`
      [
        "AAEMAXkAAAAAAAAAAQAAAAAAAAACAgFhAWKdAWcAAAAAAAAAAAAAAAAAAAAAv/AAAAAAAACfAWcDYW5uQS6EgAAAAACdAWcAAAAA",
        "AAAAAQAAAAAAAAACP/AAAAAAAAChAWcAAAAAAAAAAQAAAAAAAAACA2FubkEuhIAAAAAAP/AAAAAAAACiAWcAAAAAAAAAAQAAAAAA",
        "AAACoAFnA2Fubp8BZwNib2JBLoSAAAAAAKEBZwAAAAAAAAABAAAAAAAAAAIDYm9iQS6EgAAAAABAAAAAAAAAAJ0BaAAAAAAAAAAA",
        "AAAAAAAAAAC/8AAAAAAAAJ4BaBwCeEU=",
      ]
    `)
    assert.equal(restore(effects).describe(), owner.describe())
  })

  it("are as small as the change, and absent without one", () => {
    const owner = new TestEngine()
    owner.call(["RPUSH", "l", ...names(5000)])
    owner.call("SETRANGE s 100000 a")
    owner.engine.takeEffects()
    for (const request of ["LREM l 1 k2500", "LTRIM l 2000 -1", "RENAME l m", "SETBIT s 9 1", "APPEND s b"]) {
      owner.call(request)
      assert.isBelow(owner.engine.takeEffects()!.length, 16)
    }
    owner.callAll("GET s; PUBLISH a b; DEL none; SET s a NX; LTRIM m 0 -1")
    assert.isUndefined(owner.engine.takeEffects())
  })

  it("are refused if they are newer, damaged, or for other keys", () => {
    assert.throws(() => restore(Uint8Array.of(0, 2)), InvalidEffects, "upgrade distkv")
    assert.throws(() => restore(Uint8Array.of(0, 1, 2, 5, 97)), InvalidEffects, "damaged")
    assert.throws(() => restore(Uint8Array.of(0, 1, 15, 1, 97)), InvalidEffects, "does not fit")
  })

  it.each([0, 0.3])(
    "are taken back exactly if a transaction exceeds a limit, even while an image is written (%d of large values)",
    (sizeShare) => {
      const random = new RandomRequests(createRandom(1))
      const owner = new TestEngine({ budget: { ...largestBudget, changeBytes: 4 * MiB } })
      const play = (): void => {
        const templates = random.chance(0.003)
          ? rareTemplates
          : random.chance(sizeShare)
          ? sizeTemplates
          : dataTemplates
        for (const request of random.draw(templates.map((one) => one.replace(/^!?/, "!")))) owner.call(request)
      }
      for (let round = 0; round < (sizeShare === 0 ? 100 : 30); round++) {
        for (let i = 0; i < 30; i++) play()
        const [before, image] = [owner.describe(), owner.engine.startImage()]
        owner.call("MULTI")
        for (let i = 0; i < 70; i++) play()
        owner.call(`SETRANGE excess ${4 * MiB} a`)
        assert.match(String(owner.call("EXEC")), /changes too much|EXECABORT/)
        assert.isUndefined(owner.engine.takeEffects())
        assert.equal(restore(...readSlices(image, 100)).describe(), before)
        assert.equal(owner.describe(), before)
      }
      assert.isAbove(owner.logs.length, sizeShare === 0 ? 50 : 15)
    }
  )

  it("of earlier and later requests of a batch stay whole around one that is taken back", () => {
    const owner = new TestEngine({ budget: { ...largestBudget, changeBytes: 1000 } })
    owner.callAll("SET a 1; MULTI; SELECT 1; SET b 2; SETRANGE b 2000 a; EXEC")
    owner.callAll("SELECT 1; SET b 3; SELECT 0; MULTI; SET c 4; SETRANGE c 2000 a; EXEC; SET c 5")
    const restored = restore(owner.engine.takeEffects())
    assert.equal(restored.describe(), owner.describe())
    assert.deepEqual(restored.callAll("MGET a b c; SELECT 1; GET b"), [["1", null, "5"], "+OK", "3"])
  })
})

it("an image cuts a large value into slices, and ignores what happens to it meanwhile", () => {
  const owner = new TestEngine()
  for (const key of ["a", "b"]) owner.call(["HSET", key, ...names(4000)])
  const [before, image] = [owner.describe(), owner.engine.startImage()]
  const slices = [image.next(1000)!]
  owner.callAll("HDEL a k0 k3000; HSET a k2000 x; RENAME b c; HDEL c k2; FLUSHALL; SET d 1")
  slices.push(...readSlices(image, 1000))
  assert.isBelow(Math.max(...slices.map(({ length }) => length)), 1020)
  assert.equal(restore(...slices).describe(), before)
})

it.each([["SCAN", "INCR", "DEL"], ["SSCAN s", "SADD s", "SREM s"]])(
  "%s returns all that stays, through deletions and changes of owner",
  (scan, add, remove) => {
    const [random, all, missing] = [new RandomRequests(createRandom(2)), names(600), new Set(names(600))]
    let [owner, cursor, pages] = [new TestEngine(), "0", 0]
    for (const name of all) owner.call(`${add} ${name}`)
    do {
      const [next, page] = owner.call(`${scan} ${cursor}`) as [string, Array<string>]
      const removed = Array.from({ length: 20 }, () => random.pick(all))
      for (const name of [...page, ...removed]) missing.delete(name)
      owner.callAll(`${remove} ${removed.join(" ")}; ${add} new${pages++}`)
      owner.engine.takeEffects()
      owner = restore(...readSlices(owner.engine.startImage(), 1000))
      cursor = next
    } while (cursor !== "0")
    assert.isAbove(pages, 20)
    assert.isEmpty(missing)
  }
)

describe("expiry", () => {
  it.each(["GET a", "TTL a", "KEYS *", "SCAN 0", "RANDOMKEY"])(
    "that %s has seen holds under a slower clock",
    (request) => {
      const owner = new TestEngine()
      assert.deepEqual(owner.callAll("SET a 1 PX 1500; TTL a; PTTL a"), ["+OK", 2, 1500])
      owner.now += 1500
      assert.equal(owner.call("GET a"), "1")
      owner.now++
      owner.call(request)
      assert.isNull(restore(owner.engine.takeEffects()).call("GET a"))
    }
  )

  it("deletes unread keys in bounded steps, and frees their memory", () => {
    const owner = new TestEngine()
    const { engine, now } = owner
    names(1500).forEach((key, i) => owner.call(`SET ${key} 1 PX ${10 + i % 7}`))
    assert.equal(engine.nextTickAt(), now + 11)
    engine.tick(now + 20)
    assert.equal(engine.stats().keys, 500)
    engine.tick(now + 20)
    assert.include(engine.stats(), { keys: 0, usedMemory: 0, expiredKeys: 1500 })
    assert.equal(engine.nextTickAt(), Infinity)
    assert.equal(restore(engine.takeEffects()).engine.stats().keys, 0)
  })
})

describe("a full memory", () => {
  it("refuses growth, and lets queues be drained", () => {
    const owner = new TestEngine({ maxMemory: 10_000 })
    owner.callAll("MULTI; SET a 1", 2)
    owner.callAll("RPUSH jobs 1 2 3; SET lock token; SETRANGE large 10000 a")
    assert.deepEqual(owner.callAll("SET a 1; LPUSH jobs 4; SET lock other"), [oom, oom, oom])
    assert.match(String(owner.call("EXEC", 2)), /^-EXECABORT .* OOM/)
    assert.include(owner.evaluate("redis.call('incr', 'id')"), oom)
    assert.deepEqual(owner.callAll("RPOPLPUSH jobs active; SET lock token PX 100"), ["3", "+OK"])
    assert.equal(owner.evaluate("return redis.call('sadd', 'done', redis.call('lpop', 'active'))"), 1)
    assert.deepEqual(owner.callAll("DEL large; SET a 1"), [1, "+OK"])
    assert.lengthOf(owner.logs.filter((line) => line.includes("80 %")), 1)
  })

  it.each(["allkeys-lru", "volatile-lru"] as const)("evicts unused keys under %s, on followers too", (policy) => {
    const owner = new TestEngine({ maxMemory: 10_000, policy })
    owner.callAll("SET lasting 1; SET used 1 EX 100")
    for (const key of names(500)) {
      owner.now++
      assert.deepEqual(owner.callAll(`SET ${key} 1 EX 100; GET used`), ["+OK", "1"])
    }
    assert.equal(owner.call("EXISTS lasting"), policy === "volatile-lru" ? 1 : 0)
    assert.isBelow(owner.engine.stats().usedMemory, 10_200)
    assert.equal(restore(owner.engine.takeEffects()).describe(), owner.describe())
  })
})

it("a full disk refuses growth, and evicts nothing", () => {
  const owner = new TestEngine({ maxMemory: 10, policy: "allkeys-lru" })
  owner.call("SET a 1")
  owner.engine.diskLimit = { bytes: Infinity }
  assert.deepEqual(owner.callAll("SET b 1; DEL a"), ["-OOM command not allowed when the disk is nearly full.", 1])
})

it("a stream's ids rise under a slower clock, and ~ trims it in blocks", () => {
  const owner = new TestEngine()
  for (let i = 0; i < 250; i++, owner.now--) assert.equal(owner.call("XADD s MAXLEN ~ 120 * a b"), `1000000-${i}`)
  assert.deepEqual(owner.callAll("XTRIM s MAXLEN 140; XTRIM s MAXLEN ~ 0 LIMIT 120; XTRIM s MAXLEN ~ 20"), [10, 90, 30])
})

it("a small hash keeps its order, and is scanned at once unless it has long strings", () => {
  const owner = new TestEngine()
  owner.call(["HSET", "h", ...names(100)])
  const rest = names(100).slice(2)
  assert.deepEqual(owner.callAll("HDEL h k0; HGETALL h; HSCAN h 0"), [1, rest, ["0", rest]])
  owner.call(["HSET", "h", "long", "a".repeat(65)])
  assert.lengthOf((owner.call("HSCAN h 0 COUNT 5") as [string, Array<string>])[1], 10)
})

it("random picks are distinct, and reach every member", () => {
  const owner = new TestEngine()
  owner.call(["SADD", "s", ...names(10)])
  const picks = names(40).map(() => owner.call("SRANDMEMBER s 3") as Array<string>)
  assert.isTrue(picks.every((pick) => new Set(pick).size === 3))
  assert.sameMembers([...new Set(picks.flat())], names(10))
  assert.sameMembers(owner.callAll("SPOP s; SPOP s 4; SMEMBERS s").flat(), names(10))
})
