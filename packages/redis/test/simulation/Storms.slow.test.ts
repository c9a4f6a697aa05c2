/** Redis under random faults. `DISTKV_SEEDS` sets the number of runs, and `-t "seed 7:"` repeats one. */
import { DistKv } from "@distkv/core"
import { isFull, listSeeds } from "@distkv/harness"
import { defaultSimSettings, makePrng, type Prng } from "@distkv/simulator"
import { Effect } from "effect"
import { assert, it } from "vitest"
import { RedisCluster, type RedisClusterOptions } from "./RedisCluster.ts"
import { Workload } from "./Workload.ts"

type Fault = (cluster: RedisCluster, id: string, random: Prng) => void

const transfer: Fault = ({ sim }, id) =>
  void sim.node(id).fork(Effect.ignore(Effect.flatMap(DistKv, (kv) => kv.transferLeadership())))

const faults: Readonly<Record<string, Fault>> = {
  transfer,
  changeVoters: ({ sim }, id, random) => {
    const change = (kv: DistKv["Service"]) =>
      Effect.andThen(
        kv.members.demote(id),
        Effect.delay(Effect.eventually(Effect.delay(kv.members.promote(id), 50)), random.int(0, 2000))
      )
    sim.node(random.pick(sim.ids)).fork(Effect.ignore(Effect.flatMap(DistKv, change)))
  },
  kill: ({ sim }, id) => sim.crash(id),
  killAll: ({ sim }) => sim.ids.forEach((id) => sim.crash(id)),
  killWithinBatch: ({ sim }, id, random) => sim.node(id).armCrash("entry applied", random.int(1, 5), () => {}),
  killAfterCommit: (cluster) => cluster.afterNextPiece((owner) => cluster.sim.crash(owner)),
  killTwice: (cluster) =>
    cluster.afterNextPiece((first) => {
      cluster.sim.crash(first)
      cluster.sim.restart(first)
      cluster.afterNextPiece((second) => cluster.sim.crash(second))
    }),
  killWithinImage: (cluster) => cluster.afterNextPiece((owner) => cluster.sim.crash(owner), /image/),
  loseReplies: ({ lanes, sim }, id, random) => {
    const deaf = random.pick(sim.ids.filter((other) => other !== id))
    lanes.deaf.add(deaf)
    sim.world.after(random.between(50, 500), () => {
      lanes.reset(deaf)
      lanes.deaf.delete(deaf)
    })
  },
  close: ({ sim }, id) => sim.node(id).close(),
  pause: ({ sim }, id) => sim.pause(id),
  isolate: ({ sim }, id) => sim.isolate(id),
  cutOneWay: ({ sim }, id, random) => sim.network.cut(id, random.pick(sim.ids.filter((other) => other !== id))),
  delayCommits: ({ sim }, id) => sim.ids.forEach((other) => sim.network.clog(id, other, 6000)),
  resetLanes: ({ lanes }, id) => lanes.reset(id),
  killThread: ({ deadRunners }, id) => void deadRunners.add(id),
  clockJump: ({ sim }, id, random) => sim.node(id).host?.jumpWallClock(random.int(-3000, 3000)),
  hangDisk: ({ sim }, id) => sim.node(id).disk.logDevice.hang(),
  fillDisks: ({ sim }) => sim.nodes.forEach(({ disk }) => void (disk.spaceLeft = 0))
}

type Shape = RedisClusterOptions & { readonly learners?: number }

const closesSubscribers = (seed: number): boolean => seed % 4 === 2

const begin = (seed: number, { learners = 0, ...options }: Shape = {}): [RedisCluster, Workload, Prng] => {
  const random = makePrng(seed)
  const cluster = new RedisCluster({
    seed,
    without: seed % 3 === 0 ? ["n1"] : [],
    // Faults may follow each other for long.
    outageTimeoutMs: 120_000,
    closeSubscribers: closesSubscribers(seed),
    nodes: seed % 5 === 0 ? 5 : 3,
    fuzz: seed % 2 === 0 ? { preemptEvery: 50 } : undefined,
    clocks: () => ({ wallOffsetMs: random.int(-3000, 3000) }),
    ...options
  })
  // Even with samples of the keys, the checks of the history are too slow for the gate. The queue has them.
  if (!isFull) { for (const id of ["I37", "I46"] as const) cluster.sim.view.omit(id) }
  cluster.lanes.delayMs = random.pick([0.5, 5, 20])
  cluster.sim.network.closedLinks.vary()
  const owner = cluster.awaitOwner()
  for (const id of cluster.sim.ids.filter((one) => one !== owner && cluster.find(one)).slice(0, learners)) {
    cluster.store(owner, (kv) => kv.members.demote(id))
  }
  return [cluster, new Workload(cluster), random]
}

/** Without any other work, the owner must still end a blocked request in time. */
const idle = (cluster: RedisCluster, workload: Workload, random: Prng): void => {
  const { sim } = cluster
  workload.isIdle = true
  sim.converge()
  sim.run(random.pick([2000, 12_000]))
  const [owner, began] = [cluster.awaitOwner(), sim.now]
  assert.deepStrictEqual(cluster.ask(owner, "BLPOP nothing 0.3"), [null])
  if (sim.now - began > 5000) sim.world.violate("I166", "a blocked request has not ended in time")
  workload.isIdle = false
}

/** Plays each fault once. Only a full disk may close connections, since it has no room for their replies. */
const play = (cluster: RedisCluster, workload: Workload, random: Prng, names: ReadonlyArray<string>): void => {
  const { sim } = cluster
  const { mustStayOpen } = workload
  for (const name of random.shuffle(names)) {
    const owners = sim.ids.filter((id) => cluster.find(id)?.readStatus().owner === id)
    const id = random.pick(owners.length > 0 && random.chance(0.75) ? owners : sim.ids)
    sim.world.timeline.record(sim.now, null, `fault: ${name} ${id}`)
    workload.mustStayOpen &&= name !== "fillDisks"
    faults[name]!(cluster, id, random)
    sim.run(random.pick([5, 100, 1000, 1500, 6000]) * random.between(1, 1.2))
    if (random.chance(0.25)) continue
    sim.mend()
    sim.run(random.between(0, 1500))
    if (workload.mustStayOpen === mustStayOpen && !random.chance(0.1)) continue
    cluster.afterPiece = null
    idle(cluster, workload, random)
    workload.mustStayOpen = mustStayOpen
  }
  cluster.afterPiece = null
  for (let round = 0; round < 2; round++) {
    sim.mend()
    sim.run(2000)
  }
}

/** Checks the owner's memory, and then what the journal alone holds. */
const assertOutcome = (cluster: RedisCluster, workload: Workload): void => {
  const { sim } = cluster
  const { written } = workload.counts
  sim.until("writes after the faults (I166)", () => workload.counts.written > written + 20, 30_000)
  workload.stop()
  sim.run(2000)
  workload.check(cluster.awaitOwner())
  for (const id of sim.ids) sim.crash(id)
  sim.converge()
  workload.check(cluster.awaitOwner())
  assert.deepStrictEqual(cluster.logged.filter((line) => line.includes("differ from the owner")), [], "I220")
  assert.isAbove(cluster.calls.startImage ?? 0, 0)
  assert.isAbove(workload.counts.messages, 0)
  assert.isAbove(cluster.calls.runReads ?? 0, 0)
}

it.for(listSeeds(isFull ? 60 : 2))(
  "seed %i: faults lose, repeat and reorder nothing",
  { timeout: 600_000 },
  (seed) => {
    const [cluster, workload, random] = begin(seed)
    workload.mustStayOpen = true
    play(
      cluster,
      workload,
      random,
      Object.keys(faults).filter((name) => name !== "changeVoters" && name !== "hangDisk")
    )
    assertOutcome(cluster, workload)
    // Where subscribers stay connected, a run may disturb no client at all.
    if (closesSubscribers(seed)) assert.isNotEmpty(workload.disturbances)
    assert.isAbove(Math.min(workload.counts.delivered, workload.counts.events), 0)
  }
)

/** They differ in whose word proves a read. */
const shapes: ReadonlyArray<readonly [string, Shape]> = [
  ["one voter", { nodes: 1 }],
  ["two voters", { nodes: 2 }],
  ["three voters and a learner", { nodes: 4, learners: 1 }],
  ["one voter and two learners", { nodes: 3, learners: 2 }],
  ["five voters", { nodes: 5 }],
  ["read leases", { nodes: 3, settings: { ...defaultSimSettings, clockDrift: 0.1 } }]
]

it.for(listSeeds(isFull ? 80 : shapes.length).map((seed) => [seed, ...shapes[seed % shapes.length]!] as const))(
  "seed %i: with %s, reads are linearizable among faults (I160)",
  { timeout: 600_000 },
  ([seed, , shape]) => {
    const [cluster, workload, random] = begin(seed, { without: [], ...shape })
    const ofLinks = ["isolate", "isolate", "cutOneWay", "delayCommits", "loseReplies", "transfer", "changeVoters"]
    workload.mustStayOpen = true
    play(cluster, workload, random, ["pause", "killAfterCommit", "killThread", ...shape.nodes === 1 ? [] : ofLinks])
    assertOutcome(cluster, workload)
  }
)

it.for(listSeeds(isFull ? 40 : 1))("seed %i: one wrong clock changes nothing (I192)", { timeout: 600_000 }, (seed) => {
  const wrong = `n${1 + seed % 3}`
  const clocks = (id: string) => ({ wallOffsetMs: id === wrong ? (seed % 4 < 2 ? 3_600_000 : -3_600_000) : 0 })
  const [cluster, workload, random] = begin(seed, { clocks, without: [] })
  workload.mustStayOpen = true
  workload.watchTime(cluster.awaitOwner())
  const names = ["transfer", "transfer", "close", "killAfterCommit", "isolate", "pause", "resetLanes"]
  play(cluster, workload, random, names)
  assertOutcome(cluster, workload)
})

it.for(listSeeds(isFull ? 40 : 1))("seed %i: stalled owners lose nothing (I190)", { timeout: 600_000 }, (seed) => {
  const [cluster, workload, random] = begin(seed, { without: [] })
  workload.mustStayOpen = true
  cluster.sim.run(random.between(200, 500))
  faults["hangDisk"]!(cluster, cluster.awaitOwner(), random)
  cluster.sim.until("a deposed owner (I208)", () => cluster.logged.some((line) => line.includes("no progress")), 5000)
  cluster.sim.run(random.pick([0, 5, 50, 500]))
  play(cluster, workload, random, [random.pick(["hangDisk", "transfer", "resetLanes", "killAfterCommit", "pause"])])
  assertOutcome(cluster, workload)
})

it.for(listSeeds(isFull ? 40 : 2))(
  "seed %i: orderly changes of owner are invisible (I163)",
  { timeout: 600_000 },
  (seed) => {
    const [cluster, workload, random] = begin(seed)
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
    assertOutcome(cluster, workload)
    assert.deepStrictEqual(workload.disturbances, [])
  }
)

// fails-with: redis-keeps-no-messages
it.for(listSeeds(isFull ? 40 : 1))(
  "seed %i: crashes close nobody on other replicas, and lose no message (I216, I320)",
  { timeout: 600_000 },
  (seed) => {
    const [cluster, workload, random] = begin(seed, { closeSubscribers: false })
    const { sim } = cluster
    let holds = 0
    for (let round = 0; round < 4; round++) {
      sim.run(random.between(1000, 2000))
      const owner = cluster.awaitOwner()
      for (const watch of cluster.watches.values()) holds += watch.holds
      faults[random.pick(["kill", "killAfterCommit"])]!(cluster, owner, random)
      sim.until("the crash", () => cluster.afterPiece === null)
      cluster.awaitOwner()
      sim.converge()
    }
    assertOutcome(cluster, workload)
    assert.deepStrictEqual(workload.disturbances, [])
    assert.isAbove(holds, 0)
  }
)

it.for(listSeeds(isFull ? 40 : 1))("seed %i: refused batches have no effect (I177)", { timeout: 600_000 }, (seed) => {
  // With skewed clocks, I165 needs room on the disk.
  const [cluster, workload, random] = begin(seed, { clocks: () => ({}) })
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
  idle(cluster, workload, random)
  assertOutcome(cluster, workload)
  assert.isAbove(workload.counts.refused, 0)
})
