/**
 * One seed of the client's simulation, against production nodes. Most seeds have one fault at a time, so that no call
 * may fail. Every fourth has a storm, in which calls must only be reported truly.
 */
import { DistKv } from "@distkv/core"
import { calmNetwork, commonFaults, faultClasses, SimCluster } from "@distkv/simulator"
import { Adversary, drawPlan } from "@distkv/simulator/internal"
import { Stream } from "effect"
import { type ClientWorld, startClients } from "./Clients.ts"
import { nobody } from "./ClientSite.ts"
import { faults, members, nearMs, pickNode } from "./Faults.ts"
import { Ledger } from "./Ledger.ts"

const note = (world: ClientWorld, id: string, text: string): void => {
  world.changedAt = world.cluster.now
  world.cluster.world.timeline.record(world.cluster.now, id, text)
}

const runOneAtATime = (world: ClientWorld): void => {
  const { cluster, random } = world
  for (let i = 0; i < 3; i++) {
    const [name, id] = [random.pick(Object.keys(faults)), pickNode(world)]
    note(world, id, `client fault: ${name}`)
    const end = faults[name]!(world, id)
    cluster.run(random.between(500, 7000))
    end()
    if (world.topology === "name" && random.chance(0.5)) world.era++
    note(world, id, `client fault ends, in era ${world.era}`)
    cluster.run(name === "late" ? 5000 : 2000)
  }
}

const runStorm = (world: ClientWorld, seed: number): void => {
  const { cluster, host, random } = world
  const plan = drawPlan(seed, {
    nodes: 3,
    faultMs: 15_000,
    off: faultClasses.filter((one) => !commonFaults.includes(one))
  })
  const adversary = new Adversary(cluster, plan, { onStart: () => {}, burst: () => {} })
  adversary.begin()
  for (const until = cluster.now + plan.faultMs; cluster.now < until;) {
    const ends = random.shuffle(members).slice(random.int(0, 2))
      .map((id) => faults[random.pick(["cut", "late"])]!(world, id))
    if (random.chance(0.2)) host.stall(random.int(1, 20), random.between(200, 6000))
    cluster.run(random.between(200, 7000))
    for (const end of ends) end()
    cluster.run(random.between(0, 1000))
  }
  adversary.end()
  Object.assign(cluster.network.faults, calmNetwork())
  cluster.mend()
}

/** Throws `SimulationFailed` if an invariant is violated. */
export const simulateClients = (seed: number): Ledger["counts"] => {
  const cluster = SimCluster.make({ seed, replay: `npm run sim -- --clients --replay ${seed}` })
  cluster.start()
  const random = cluster.world.random.fork("clients")
  const isStorm = seed % 4 === 0
  cluster.addNode(nobody, "await")
  // A node that has not joined is among the endpoints of some runs.
  const strangers = !isStorm && random.chance(0.3) ? ["x"] : []
  for (const id of strangers) cluster.addNode(id, "await").start()
  const ids = random.shuffle([...members, ...strangers, nobody])
  const world: ClientWorld = {
    cluster,
    random,
    ledger: new Ledger(cluster),
    host: cluster.world.host("client"),
    topology: (["direct", "name", "proxy"] as const)[seed % 3]!,
    protocol: seed % 5 < 3 ? "frames" : "http",
    keepsAlive: seed % 5 === 3,
    wires: new Map(ids.map((id) => [id, { isCut: false, delayMs: nearMs }])),
    era: 0,
    isLoaded: true,
    hasOneFault: !isStorm,
    changedAt: -Infinity
  }
  startClients(world)
  cluster.run(1000)
  if (isStorm) runStorm(world, seed)
  else runOneAtATime(world)
  world.isLoaded = false
  cluster.run(isStorm ? 20_000 : 7000)
  world.ledger.audit(cluster.call("n1", DistKv.use((kv) => Stream.runCollect(kv.entries({ prefix: "k/" })))))
  cluster.check()
  return world.ledger.counts
}
