/** The keys leave a replica that is short of memory, if another one has clearly more. */
import { isFull, listSeeds } from "@distkv/harness"
import { makePrng } from "@distkv/simulator"
import { assert, it } from "vitest"
import type { MemoryGauge } from "../../src/execution/Runner.ts"
import { MiB } from "../../src/protocol/Limits.ts"
import { judgeRoom, type Room } from "../../src/state/Capacity.ts"
import { beginCluster, type RedisClusterOptions } from "../simulation/RedisCluster.ts"
import { Workload } from "../simulation/Workload.ts"

const capacity = { containerBytes: 1024 * MiB, heapBytes: 2048 * MiB }

/** `percents` says how full each container is, and `rooms` overrides what follows from that. */
const begin = (options?: RedisClusterOptions) => {
  const percents: Record<string, number> = {}
  const rooms: Record<string, Partial<Room>> = {}
  const gauge = (id: string): MemoryGauge => ({
    capacity,
    findRoom: (keyBytes) => {
      const containerUsed = (percents[id] ?? 30) / 100 * capacity.containerBytes
      const room = judgeRoom({ ...capacity, keyBytes, containerUsed, heapUsed: 0 })
      // These tests have fewer keys than the 16 MiB that are always allowed.
      return { ...room, keyBytes: room.keyBytes - 16 * MiB, ...rooms[id] }
    }
  })
  const begun = beginCluster({ gauge, ...options })
  const { cluster, sim } = begun
  /** Adds keys for this time, and returns the owner. No write may be refused. */
  const write = (durationMs: number): string => {
    const client = cluster.connect(sim.ids.findLast((id) => cluster.find(id) !== undefined)!)
    for (const end = sim.now + durationMs; sim.now < end; sim.run(durationMs / 20)) {
      assert.deepStrictEqual(cluster.ask(client, `SET k${sim.now} v`), ["+OK"])
    }
    return cluster.find(sim.ids.findLast((id) => cluster.find(id) !== undefined)!)!.readStatus().owner!
  }
  const countTransfers = (): number => cluster.logged.filter((line) => line.includes("transfers the leader")).length
  return { ...begun, percents, rooms, write, countTransfers }
}

it.for(
  [
    [[95, 50, 30], 2],
    [[95, 84, 95], 1],
    [[88, 60, 95], 1],
    [[95, 95, 95], 0],
    [[95, 91, 88], 0],
    [[88, 79, 79], 0],
    [[83, 30, 30], 0]
  ] as const
)("with containers that are %j percent full, replica %i has the keys after 2 s (I210)", ([given, expected]) => {
  const { countTransfers, other, owner, percents, third, write } = begin()
  const ids = [owner, other, third]
  ids.forEach((id, i) => percents[id] = given[i]!)
  assert.deepStrictEqual([write(2000), write(70_000)], [ids[expected], ids[expected]])
  assert.strictEqual(countTransfers(), Math.min(expected, 1))
})

it("the keys leave a small heap before they fill it, but not for one that is barely larger (I210)", () => {
  const { other, owner, rooms, third, write } = begin()
  rooms[owner] = { keyBytes: 1.9 * MiB }
  rooms[other] = rooms[third] = { keyBytes: 2.2 * MiB }
  assert.strictEqual(write(2000), owner)
  rooms[third] = {}
  assert.strictEqual(write(2000), third)
})

it("a replica transfers once a minute, and sooner only if its target has gone (I210)", () => {
  const { cluster, owner, percents, sim, write } = begin()
  const bringBack = () => cluster.store(owner, (kv) => kv.transferLeadership(owner))
  percents[owner] = 95
  assert.notStrictEqual(write(2000), owner)
  bringBack()
  assert.strictEqual(write(50_000), owner)
  const target = write(12_000)
  assert.notStrictEqual(target, owner)
  bringBack()
  sim.crash(target)
  assert.notInclude([owner, target, null], write(3000))
})

it("a voter that is stopping, or that does not report, does not get the keys (I210)", () => {
  const { cluster, other, owner, percents, third, write } = begin()
  cluster.signalled.add(other)
  cluster.channels.get(third)!.takeLetter = () => {}
  percents[owner] = 95
  assert.strictEqual(write(3000), owner)
})

it("a leader that has given up the keys transfers the leadership to their owner", () => {
  const { cluster, other, owner, rooms, sim, write } = begin()
  rooms[other] = { holdsKeys: false }
  write(1000)
  cluster.store(owner, (kv) => kv.transferLeadership(other))
  assert.deepStrictEqual([write(2000), sim.leader()], [owner, owner])
})

it("a full leader that is far behind in the journal serves its clients through the next owner", () => {
  const { cluster, other, owner, percents, sim, write } = begin()
  percents[other] = 95
  write(1000)
  sim.pause(other)
  write(100)
  sim.run(300)
  cluster.applyMs = 20_000
  const applied = cluster.calls.apply
  sim.resume(other)
  sim.until("a slow step", () => cluster.calls.apply !== applied)
  cluster.applyMs = 0
  sim.run(200)
  cluster.store(owner, (kv) => kv.transferLeadership(other))
  sim.run(300)
  const began = sim.now
  assert.deepStrictEqual(cluster.ask(other, "INCR a"), [1])
  assert.isBelow(sim.now - began, 2000)
})

it("the keys also move if the leader does not serve Redis", () => {
  const { cluster, percents, write } = begin({ without: ["n1"] })
  cluster.store("n1", (kv) => kv.transferLeadership("n1"))
  const owner = cluster.awaitOwner()
  percents[owner] = 95
  assert.notInclude([owner, null], write(2000))
})

it("an owner forgets its ceiling, so it does not evict what others have added since (I211)", () => {
  const { cluster, other, owner, rooms, write } = begin({ policy: "allkeys-lru" })
  rooms[owner] = { keyBytes: 0 }
  assert.notStrictEqual(write(5000), owner)
  const [keys] = cluster.ask(other, "DBSIZE")
  cluster.store(owner, (kv) => kv.transferLeadership(owner))
  assert.strictEqual(cluster.awaitOwner(), owner)
  assert.deepStrictEqual(cluster.ask(other, "SET a 1", "DBSIZE"), ["+OK", Number(keys) + 1])
})

it.for(listSeeds(isFull ? 40 : 1))("seed %i: clients notice no transfer (I163, I210)", { timeout: 600_000 }, (seed) => {
  const [{ cluster, countTransfers, percents, sim }, random] = [begin({ seed }), makePrng(seed)]
  const workload = new Workload(cluster)
  for (let round = 0; round < 4; round++) {
    const owner = cluster.awaitOwner()
    for (const id of sim.ids) percents[id] = id === owner ? 95 : random.int(30, round === 0 ? 80 : 95)
    sim.run(random.between(800, 1500))
  }
  workload.stop()
  sim.run(2000)
  workload.check(cluster.awaitOwner())
  assert.deepStrictEqual(workload.disturbances, [])
  assert.include([1, 2, 3], countTransfers())
})
