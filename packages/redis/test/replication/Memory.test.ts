/** The limit of the keys among replicas whose containers differ. */
import { assert, it } from "vitest"
import type { MemoryGauge } from "../../src/execution/Runner.ts"
import { MiB } from "../../src/protocol/Limits.ts"
import { ownerKey } from "../../src/replication/Layout.ts"
import { ampleRoom, type Room } from "../../src/state/Capacity.ts"
import { beginCluster, type RedisCluster } from "../simulation/RedisCluster.ts"

const gaugeOf = (containerMiB: number, findRoom: (keyBytes: number) => Room = () => ampleRoom): MemoryGauge => ({
  capacity: { containerBytes: containerMiB * MiB, heapBytes: 2048 * MiB },
  findRoom
})

/** In MiB, as the clients and the status of each replica see it. */
const readLimits = (cluster: RedisCluster): Array<number> => {
  cluster.awaitOwner()
  const [[, configured]] = cluster.ask("n1", "CONFIG GET maxmemory") as [[string, string]]
  const shown = cluster.sim.ids.map((id) => cluster.find(id)!.readStatus().maxMemory)
  return [...new Set([Number(configured), ...shown])].map((bytes) => bytes / MiB)
}

const restart = (cluster: RedisCluster, id: string): void => {
  cluster.sim.close(id)
  cluster.sim.restart(id)
  cluster.sim.run(15_000)
}

it("a new store's default follows the container, never sinks, and rises once all voters have the room (I194)", () => {
  const containers: Record<string, number> = { n1: 1024, n2: 1024, n3: 1024 }
  const { cluster, sim } = beginCluster({ gauge: (id) => gaugeOf(containers[id]!) })
  const resize = (id: string, size: number): Array<number> => {
    containers[id] = size
    restart(cluster, id)
    return readLimits(cluster)
  }
  assert.deepEqual(readLimits(cluster), [206])
  assert.isEmpty(cluster.logged)
  assert.deepEqual(sim.ids.flatMap((id) => resize(id, 512)), [206, 206, 206])
  assert.lengthOf(
    cluster.logged.filter((line) => /206 MiB, which does not fit.* 633 MiB for the container/.test(line)),
    3
  )
  assert.deepEqual(sim.ids.flatMap((id) => resize(id, 4096)), [206, 206, 256])
  sim.crash(cluster.awaitOwner())
  const survivor = sim.ids.find((id) => cluster.find(id) !== undefined)!
  assert.deepEqual(cluster.ask(survivor, "CONFIG GET maxmemory"), [["maxmemory", String(256 * MiB)]])
})

it("a store whose owner record has no default keeps 256 MiB, and the option wins over every default", () => {
  const { cluster } = beginCluster({ nodes: 1, gauge: () => gaugeOf(512) })
  assert.deepEqual(readLimits(cluster), [78])
  cluster.store("n1", (kv) => kv.set(ownerKey, JSON.stringify({ version: 1, node: null, replicas: [] })))
  for (let i = 0; i < 2; i++) {
    restart(cluster, "n1")
    assert.deepEqual(readLimits(cluster), [256])
  }
  assert.deepEqual(readLimits(beginCluster({ maxMemory: 20 * MiB, gauge: () => gaugeOf(512) }).cluster), [20])
})

it("a container below 512 MiB gets one warning", () => {
  const { cluster, sim } = beginCluster({ nodes: 1, gauge: () => gaugeOf(256) })
  sim.run(2000)
  assert.lengthOf(cluster.logged, 1)
  assert.include(cluster.logged[0], "give it at least 512 MiB")
})

it("the limit counts small values as packed, and INFO agrees with the status", () => {
  const { cluster, owner } = beginCluster({ maxMemory: 5000 })
  const fill = (): unknown => {
    cluster.ask(owner, ...Array.from({ length: 40 }, (_, i) => `HSET h${i + 10} a 1`))
    const [keys, info] = cluster.ask(owner, "DBSIZE", "INFO memory")
    assert.include(info, `used_memory:${cluster.find(owner)!.readStatus().usedMemory}\r`)
    return keys
  }
  assert.equal(fill(), 26)
})

it("a replica that cannot hold the keys says what they need, and its clients and its store go on", () => {
  let tooSmall: string | undefined
  const findRoom = (id: string) => (keyBytes: number): Room => ({
    ...ampleRoom,
    holdsKeys: id !== tooSmall || keyBytes < 1000,
    reason: "it is full"
  })
  const { cluster, other, owner, sim } = beginCluster({
    maxMemory: 400 * MiB,
    gauge: (id) => gaugeOf(512, findRoom(id))
  })
  tooSmall = other
  for (let i = 0; i < 10; i++) assert.deepEqual(cluster.ask(other, `SET k${i} v`), ["+OK"])
  sim.run(1000)
  const resets = cluster.calls.reset
  sim.run(30_000)
  assert.equal(cluster.calls.reset, resets)
  const { keys, problem } = cluster.find(other)!.readStatus()
  assert.isNull(keys)
  assert.match(problem!, /cannot be loaded, because it is full. Keys of up to 400 MiB need a memory limit of 956 MiB/)
  cluster.store(other, (kv) => kv.set("plain", "key"))
  sim.crash(owner)
  assert.deepEqual(cluster.ask(other, "DBSIZE"), [10])
  tooSmall = undefined
  sim.until("the keys are loaded", () => cluster.find(other)!.readStatus().keys === 10, 70_000)
})

it("while memory runs short, writes keep to its pace", () => {
  let bytesPerMs = Infinity
  const { cluster, owner, sim } = beginCluster({
    nodes: 1,
    gauge: () => gaugeOf(512, () => ({ ...ampleRoom, bytesPerMs }))
  })
  const measureWrites = (): number => {
    const began = sim.world.now
    for (let i = 0; i < 11; i++) cluster.ask(owner, `SET a ${"v".repeat(150)}`)
    return sim.world.now - began
  }
  assert.isBelow(measureWrites(), 1500)
  bytesPerMs = 1
  assert.isAbove(measureWrites(), 1500)
})

it("while an image is written, the log grows half as fast, so that few replaced keys wait for it", () => {
  const { cluster, owner, sim } = beginCluster({ nodes: 1 })
  const writes = Array.from({ length: 600 }, (_, i) => `SET k${i % 100} ${"v".repeat(700)}`)
  const pieces: Array<string> = []
  cluster.afterPiece = (_, key) => void pieces.push(key.startsWith("redis/log") ? "log" : key.split("/")[2] ?? "end")
  cluster.ask(owner, ...writes)
  sim.run(3000)
  const images = Object.entries(Object.groupBy(pieces.keys(), (i) => pieces[i]!)).filter(([name]) => /\d/.test(name))
  const [, largest] = images.reduce((a, b) => b[1]!.length > a[1]!.length ? b : a)
  const logged = pieces.slice(largest![0], largest!.at(-1)).filter((name) => name === "log").length
  assert.isAbove(largest!.length, 200)
  assert.isAbove(logged, largest!.length / 4)
  assert.isBelow(logged, largest!.length * 0.7)
})

it("an owner in a large container does not raise the default while a smaller voter is away", () => {
  const containers: Record<string, number> = { n1: 512, n2: 512, n3: 512 }
  const { cluster, sim } = beginCluster({ gauge: (id) => gaugeOf(containers[id]!) })
  for (const id of ["n2", "n3"]) {
    containers[id] = 4096
    restart(cluster, id)
  }
  sim.crash("n1")
  sim.run(5000)
  assert.deepEqual(cluster.ask("n2", "CONFIG GET maxmemory"), [["maxmemory", String(78 * MiB)]])
})
