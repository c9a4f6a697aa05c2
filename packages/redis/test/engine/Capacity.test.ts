import { assert, it } from "vitest"
import { MiB } from "../../src/protocol/Limits.ts"
import { budgetFor } from "../../src/protocol/MemoryBudget.ts"
import { noOwner } from "../../src/replication/Layout.ts"
import { MaxMemory } from "../../src/replication/MaxMemory.ts"
import { ampleRoom, defaultMaxMemory, judgeRoom, listNeeds, type Readings } from "../../src/state/Capacity.ts"
import { TestEngine } from "./TestEngine.ts"

const usual = { containerBytes: 512, containerUsed: 300, heapBytes: 2048, heapUsed: 60, keyBytes: 50 }

/** Takes the readings in MiB. */
const judge = (given: Partial<Readings>) =>
  judgeRoom(
    Object.fromEntries(Object.entries({ ...usual, ...given }).map(([name, size]) => [name, size * MiB])) as never
  )

it.for([[128, 16], [320, 30], [512, 78], [1024, 206], [2048, 256], [Infinity, 256]] as const)(
  "a container of %d MiB has a default of %d MiB, which fits",
  ([container, expected]) => {
    assert.equal(defaultMaxMemory(container * MiB), expected * MiB)
    assert.isEmpty(listNeeds(expected * MiB, { containerBytes: container * MiB, heapBytes: 2048 * MiB }))
  }
)

it("the settings that a warning names are enough", () => {
  const [container, heap] = listNeeds(300 * MiB, { containerBytes: 512 * MiB, heapBytes: 256 * MiB })
    .map((need) => Number(/\d+/.exec(need)![0]) * MiB)
  assert.isEmpty(listNeeds(300 * MiB, { containerBytes: container!, heapBytes: heap! }))
})

it("as a container fills, writes slow down, then the keys stop growing, and a follower gives them up last", () => {
  const stages = [400, 440, 480, 505].map((containerUsed) => {
    const { bytesPerMs, holdsKeys, keyBytes } = judge({ containerUsed })
    return [bytesPerMs < Infinity, keyBytes < 50 * MiB, !holdsKeys].filter(Boolean).length
  })
  assert.deepEqual(stages, [0, 1, 2, 3])
  assert.include(judge({ containerUsed: 490 }).reason, "512 MiB")
})

it("keys stop growing before they fill the heap, and a follower holds more than an owner takes", () => {
  const room = judge({ containerBytes: Infinity, heapBytes: 128, heapUsed: 100, keyBytes: 80 })
  assert.isBelow(room.keyBytes, 80 * MiB)
  assert.include(room, { holdsKeys: true, bytesPerMs: Infinity })
  assert.include(room.reason, "--max-old-space-size")
  assert.isFalse(judge({ heapBytes: 128, heapUsed: 120, keyBytes: 100 }).holdsKeys)
})

it("a service that fills its container can still have a few keys", () => {
  assert.include(judge({ containerUsed: 510, keyBytes: 1 }), { keyBytes: 16 * MiB, holdsKeys: true })
})

const shortRoom = { ...ampleRoom, keyBytes: 1000, reason: "memory is short" }
const fill = (owner: TestEngine): void => {
  for (let i = 0; i < 100; i++) owner.call(`SET k${i} v`)
}

it("a shortage refuses growth with its cause, and only for as long as it lasts", () => {
  const owner = new TestEngine()
  fill(owner)
  owner.engine.limitKeys(undefined, shortRoom)
  const oom = "-OOM command not allowed when memory is short."
  assert.deepEqual(owner.callAll("SET a 1; SET b 1; SET c 1; DEL k1"), ["+OK", oom, oom, 1])
  assert.lengthOf(owner.logs.filter((line) => line.includes("because memory is short")), 1)
  owner.engine.limitKeys(undefined, ampleRoom)
  assert.deepEqual(owner.callAll("SET b 1; SET c 1"), ["+OK", "+OK"])
})

it("a shortage evicts as much as comes in, and not all that is beyond the room", () => {
  const owner = new TestEngine({ policy: "allkeys-lru" })
  fill(owner)
  owner.engine.limitKeys(undefined, shortRoom)
  for (let i = 10; i < 20; i++) assert.equal(owner.call(`SET n${i} v`), "+OK")
  assert.closeTo(owner.engine.stats().keys, 100, 2)
})

it("jobs that pass through during a shortage evict only once (I211)", () => {
  const owner = new TestEngine({ policy: "volatile-lru" })
  for (let i = 0; i < 100; i++) owner.call(`SET k${i} v EX 1000`)
  const push = `LPUSH jobs ${"j".repeat(500)}`
  const passJobs = (): number => {
    for (const request of [push, push, "RPOP jobs", "RPOP jobs"]) {
      owner.engine.limitKeys(undefined, shortRoom)
      owner.call(request)
    }
    return owner.engine.stats().keys
  }
  const kept = passJobs()
  assert.closeTo(kept, 95, 4)
  for (let i = 0; i < 50; i++) assert.equal(passJobs(), kept)
})

it.for([[100, 30], [40, 20], [10, 16]] as const)(
  "in a shortage with %d MiB free, %d of 30 deleted MiB can be written again (I211)",
  ([freeMiB, expected]) => {
    const owner = new TestEngine({ maxMemory: 100 * MiB })
    const room = { ...shortRoom, freeBytes: freeMiB * MiB }
    const add = (i: number): boolean => owner.call(`SETRANGE k${i} ${MiB - 1} v`) === MiB
    for (let i = 0; i < 30; i++) add(i)
    owner.engine.limitKeys(undefined, room)
    owner.call("FLUSHALL")
    owner.engine.limitKeys(undefined, room)
    assert.closeTo(Array.from({ length: 40 }, (_, i) => add(i)).indexOf(false), expected, 1)
  }
)

it("a consumer group can be drained during a shortage", () => {
  const owner = new TestEngine({ maxMemory: 100 * MiB })
  owner.callAll(`SETRANGE large ${3 * MiB} v; XADD s 1-1 a b; XGROUP CREATE s g 0`)
  owner.engine.limitKeys(undefined, shortRoom)
  assert.deepEqual(owner.call("XREADGROUP GROUP g c STREAMS s >"), [["s", [["1-1", ["a", "b"]]]]])
})

it("under an inherited limit, keys are held until the container is really full", () => {
  const holds = (usedMiB: number, isInherited: boolean): boolean => {
    const readings = { containerBytes: 512 * MiB, heapBytes: 2048 * MiB, heapUsed: 0, keyBytes: 300 * MiB }
    return judgeRoom({ ...readings, containerUsed: usedMiB * MiB }, isInherited).holdsKeys
  }
  assert.deepEqual([holds(400, false), holds(500, true), holds(510, true)], [false, true, false])
})

it("a small machine lowers only the default of a new store", () => {
  const capacity = { containerBytes: Infinity, heapBytes: 2048 * MiB }
  const memory = new MaxMemory({ maxMemory: undefined, capacity, machineBytes: 512 * MiB })
  assert.equal(memory.limit, 78 * MiB)
  memory.takeRecord({ ...noOwner, defaultMaxMemory: 256 * MiB })
  assert.deepEqual([memory.limit, memory.takeWarnings()], [256 * MiB, []])
})

it("in a small container, a string grows no further than an argument may be long", () => {
  const owner = new TestEngine({ budget: budgetFor(512 * MiB) })
  assert.equal(owner.call(`SETRANGE a ${9 * MiB - 1} b`), 9 * MiB)
  assert.match(String(owner.call("APPEND a c")), /exceeds maximum allowed size .* 9 MiB in this container/)
})
