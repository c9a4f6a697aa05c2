/** Redis under random faults. `DISTKV_SEEDS` sets the number of runs, and `-t "seed 7:"` repeats one. */
import { DistKv } from "@distkv/core"
import { isFull, listSeeds } from "@distkv/harness"
import { makePrng, type Prng } from "@distkv/simulator"
import { Effect } from "effect"
import { assert, it } from "vitest"
import { RedisCluster } from "./RedisCluster.ts"
import { Workload } from "./Workload.ts"

type Fault = (cluster: RedisCluster, id: string, random: Prng) => void

const transfer: Fault = ({ sim }, id) =>
  void sim.node(id).fork(Effect.ignore(Effect.flatMap(DistKv, (kv) => kv.transferLeadership())))

const faults: Readonly<Record<string, Fault>> = {
  transfer,
  kill: ({ sim }, id) => sim.crash(id),
  killAll: ({ sim }) => sim.ids.forEach((id) => sim.crash(id)),
  killWithinBatch: ({ sim }, id, random) => sim.node(id).armCrash("entry applied", random.int(1, 5), () => {}),
  close: ({ sim }, id) => sim.node(id).close(),
  pause: ({ sim }, id) => sim.pause(id),
  isolate: ({ sim }, id) => sim.isolate(id),
  cutOneWay: ({ sim }, id, random) => sim.network.cut(id, random.pick(sim.ids.filter((other) => other !== id))),
  delayCommits: ({ sim }, id) => sim.ids.forEach((other) => sim.network.clog(id, other, 6000)),
  resetLanes: ({ lanes }, id) => lanes.reset(id),
  killThread: ({ deadRunners }, id) => void deadRunners.add(id),
  jumpClock: ({ sim }, id, random) => sim.node(id).host?.jumpWallClock(random.int(-3000, 3000)),
  fillDisks: ({ sim }) => sim.nodes.forEach(({ disk }) => void (disk.spaceLeft = 0))
}

const begin = (seed: number, without: ReadonlyArray<string>, skewMs: number = 3000): [RedisCluster, Workload, Prng] => {
  const random = makePrng(seed)
  const cluster = new RedisCluster({
    seed,
    without,
    nodes: seed % 5 === 0 ? 5 : 3,
    fuzz: seed % 2 === 0 ? { preemptEvery: 50 } : undefined,
    clocks: () => ({ wallOffsetMs: random.int(-skewMs, skewMs) })
  })
  cluster.lanes.delayMs = random.pick([0.5, 5, 20])
  cluster.awaitOwner()
  return [cluster, new Workload(cluster), random]
}

/** Checks the owner's memory, and then what the journal alone holds. */
const finish = (cluster: RedisCluster, workload: Workload): void => {
  const { sim } = cluster
  const { written } = workload.counts
  sim.until("writes after the faults (I166)", () => workload.counts.written > written + 20, 30_000)
  workload.stop()
  sim.run(2000)
  workload.check(cluster.awaitOwner())
  for (const id of sim.ids) sim.crash(id)
  sim.converge()
  workload.check(cluster.awaitOwner())
  assert.isAbove(cluster.calls.startImage ?? 0, 0)
  assert.isAbove(workload.counts.messages, 0)
}

it.for(listSeeds(isFull ? 60 : 2))(
  "seed %i: faults lose, repeat and reorder nothing",
  { timeout: 600_000 },
  (seed) => {
    const [cluster, workload, random] = begin(seed, seed % 3 === 0 ? ["n1"] : [])
    const { sim } = cluster
    for (const [name, fault] of random.shuffle(Object.entries(faults))) {
      const owners = sim.ids.filter((id) => cluster.find(id)?.readStatus().owner === id)
      const id = random.pick(owners.length > 0 && random.chance(0.75) ? owners : sim.ids)
      sim.world.timeline.record(sim.now, null, `fault: ${name} ${id}`)
      fault(cluster, id, random)
      sim.run(random.pick([5, 100, 1000, 1500, 6000]) * random.between(1, 1.2))
      if (random.chance(0.25)) continue
      sim.mend()
      sim.run(random.between(0, 1500))
    }
    for (let round = 0; round < 2; round++) {
      sim.mend()
      sim.run(2000)
    }
    finish(cluster, workload)
    assert.isNotEmpty(workload.disturbances)
  }
)

it.for(listSeeds(isFull ? 40 : 2))(
  "seed %i: orderly changes of owner are invisible (I163)",
  { timeout: 600_000 },
  (seed) => {
    const [cluster, workload, random] = begin(seed, seed % 3 === 0 ? ["n1"] : [])
    const { sim } = cluster
    for (let round = 0; round < 6; round++) {
      sim.run(random.between(100, 600))
      const owner = cluster.awaitOwner()
      if (round % 2 === 0) transfer(cluster, owner, random)
      else {
        sim.close(owner)
        sim.run(random.between(0, 500))
        sim.restart(owner)
      }
    }
    finish(cluster, workload)
    assert.deepStrictEqual(workload.disturbances, [])
  }
)

it.for(listSeeds(isFull ? 40 : 1))("seed %i: refused batches have no effect (I177)", { timeout: 600_000 }, (seed) => {
  // With skewed clocks, I165 needs room on the disk.
  const [cluster, workload, random] = begin(seed, seed % 3 === 0 ? ["n1"] : [], 0)
  const { sim } = cluster
  for (const fault of [undefined, random.pick([transfer, faults["kill"], faults["close"], faults["resetLanes"]])]) {
    sim.run(random.between(1500, 2000))
    const [owner, loads] = [cluster.awaitOwner(), cluster.calls.reset!]
    cluster.refusesPieces = true
    sim.until("a retracted batch", () => cluster.calls.reset! > loads)
    cluster.refusesPieces = false
    sim.run(random.exponential(10))
    fault?.(cluster, owner, random)
  }
  sim.run(500)
  sim.converge()
  finish(cluster, workload)
  assert.isAbove(workload.counts.refused, 0)
})
