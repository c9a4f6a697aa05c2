/** An owner whose disk stalls loses the keys, and one that is merely slow hands them over gracefully. */
import { isFull, listSeeds } from "@distkv/harness"
import { assert, it } from "vitest"
import { ampleRoom } from "../../src/state/Capacity.ts"
import { beginCluster, type RedisCluster } from "../simulation/RedisCluster.ts"

const settings = { electionTimeout: "1 second", heartbeat: "100 millis", commitTimeout: "5 minutes" } as const

/** Counts through these replicas at once, checks each reply, and returns the longest wait. */
const count = (cluster: RedisCluster, ids: ReadonlyArray<string>, durationMs: number): number => {
  const { sim } = cluster
  const [clients, start] = [ids.map((id) => cluster.connect(id)), sim.now]
  let longestMs = 0
  for (let n = 1; sim.now < start + durationMs; n++, sim.run(100)) {
    const began = sim.now
    clients.forEach((client, i) => client.send(`INCR ${start}:${i}`))
    sim.until("the replies (I208)", () => clients.every(({ isClosed, replies }) => isClosed || replies.length > 0))
    assert.deepStrictEqual(clients.map(({ replies }) => replies.splice(0)), ids.map(() => [n]))
    longestMs = Math.max(longestMs, sim.now - began)
  }
  return longestMs
}

const stall = ({ sim }: RedisCluster, id: string): void => {
  sim.node(id).disk.logDevice.hang()
  sim.node(id).disk.stateDevice.hang()
}

const readOwners = (cluster: RedisCluster): Array<string | null> =>
  cluster.sim.ids.map((id) => cluster.find(id)!.readStatus().owner)

it.for(listSeeds(isFull ? 100 : 4))("seed %i: the owner's stalled disk holds up no client for 2 s (I208)", (seed) => {
  const { cluster, owner, sim } = beginCluster({ seed, settings, nodes: seed % 2 === 0 ? 5 : 3 })
  count(cluster, sim.ids, 300 + 37 * (seed % 20))
  stall(cluster, owner)
  assert.isBelow(count(cluster, sim.ids, 8000), 2000)
  assert.notInclude(readOwners(cluster), owner)
  sim.mend()
  assert.isBelow(count(cluster, sim.ids, 2000), 2000)
  cluster.store(owner, (kv) => kv.transferLeadership(owner))
  assert.isBelow(count(cluster, sim.ids, 1000), 2000)
  assert.strictEqual(cluster.awaitOwner(), owner)
})

it.for([3, 5])("a stall that begins during a checkpoint costs %i replicas no election timeout (I208)", (nodes) => {
  const { cluster, owner, sim } = beginCluster({ seed: 12, settings, nodes })
  sim.run(3000)
  sim.node(owner).disk.stateDevice.hang()
  for (let i = 0; i < 150; i++) cluster.store(owner, (kv) => kv.set(`k${i}`, "v"))
  sim.run(1100)
  stall(cluster, owner)
  assert.isBelow(count(cluster, sim.ids, 5000), 1300)
  assert.notInclude(readOwners(cluster), owner)
})

// fails-with: waits-for-a-silent-predecessor
it.for([1, 2, 3, 4])("seed %i: a frozen owner that was the leader holds up no client for 0.7 s (I262)", (seed) => {
  const { cluster, other, owner, sim, third } = beginCluster({ seed, settings })
  cluster.lanes.silenceMs = 1000
  count(cluster, sim.ids, 1000 + 70 * seed)
  sim.pause(owner)
  assert.isBelow(count(cluster, [other, third], 2000), 700)
  sim.resume(owner)
  assert.isBelow(count(cluster, sim.ids, 2000), 2000)
})

it("an idle owner that cannot store its resignation holds up no client either (I208)", () => {
  const { cluster, other, owner, sim } = beginCluster({ settings })
  count(cluster, sim.ids, 300)
  stall(cluster, owner)
  cluster.store(other, (kv) => kv.set("plain", "key"))
  sim.until("another leader", () => ![null, owner].includes(sim.leader()))
  sim.run(300)
  assert.isBelow(count(cluster, sim.ids, 3000), 1200)
})

it("replicas leave a deposed owner that has not heard of it (I208)", () => {
  const { cluster, other, owner, sim, third } = beginCluster({ settings })
  count(cluster, sim.ids, 300)
  cluster.channels.get(owner)!.takeLetter = () => {}
  stall(cluster, owner)
  assert.isBelow(count(cluster, [other, third], 4000), 2000)
})

it("a follower's stalled disk delays no hand-over, and it finds the owner again after a lost link (I208)", () => {
  const { cluster, other, owner, sim, third } = beginCluster({ settings })
  stall(cluster, third)
  count(cluster, sim.ids, 1000)
  cluster.store(owner, (kv) => kv.transferLeadership(other))
  assert.isBelow(count(cluster, sim.ids, 2000), 500)
  cluster.lanes.reset(third)
  assert.isBelow(count(cluster, sim.ids, 2000), 1000)
  assert.deepStrictEqual(readOwners(cluster), [other, other, other])
})

const pace = { bytesPerMs: Infinity }
const delays: Readonly<Record<string, (cluster: RedisCluster) => unknown>> = {
  "a long script": (cluster) => cluster.nextBatchMs = 4000,
  "a slow commit": (cluster) => {
    cluster.holdsPieces = true
    cluster.sim.world.after(4000, () => cluster.holdsPieces = false)
  },
  "a paced write": () => pace.bytesPerMs = 1,
  "a large write on slow disks": ({ sim }) => sim.nodes.forEach(({ disk }) => disk.logDevice.faults.minDelayMs = 200)
}

it.for(Object.keys(delays))("%s does not turn a hand-over into a crash (I209)", (name) => {
  pace.bytesPerMs = Infinity
  const capacity = { containerBytes: Infinity, heapBytes: Infinity }
  const gauge = () => ({ capacity, findRoom: () => ({ ...ampleRoom, ...pace }) })
  const { cluster, other, owner, sim, third } = beginCluster({ settings, gauge })
  const [writer, subscriber] = [cluster.connect(third), cluster.connect(third)]
  cluster.ask(subscriber, "SUBSCRIBE news")
  const loads = cluster.calls.reset
  delays[name]!(cluster)
  writer.send(`APPEND a ${"v".repeat(3000)}`, "PUBLISH news kept")
  sim.run(50)
  cluster.store(owner, (kv) => kv.transferLeadership(other))
  for (let i = 0; i < 15; i++, sim.run(200)) cluster.store(other, (kv) => kv.set("plain", "key"))
  assert.strictEqual(cluster.awaitOwner(), other)
  sim.run(1000)
  assert.deepStrictEqual([writer.replies, subscriber.replies], [[3000, 1], [["message", "news", "kept"]]])
  assert.deepStrictEqual([subscriber.isClosed, cluster.calls.reset, cluster.logged], [false, loads, []])
})
