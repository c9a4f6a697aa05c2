/**
 * One seed of careless callers, against production nodes that fail, shed load, answer late, run short of memory and
 * compact. In some seeds, one endpoint belongs to another cluster.
 */
import { DistKv, DistKvLayer, type SettingsInput } from "@distkv/core"
import { makePrng, type Prng, SimCluster } from "@distkv/simulator"
import { Effect } from "effect"
import { type ClientSite, nobody } from "../ClientSite.ts"
import { type Fault, faults, members, nearMs, pickNode } from "../Faults.ts"
import type { Server } from "../Wires.ts"
import { Callers } from "./Callers.ts"
import { Calls, sharedKeys } from "./Calls.ts"
import { checkCalls, firstValue } from "./Checks.ts"
import { listHardships } from "./Hardships.ts"

const phases = 4
/** Only these faults may change the order of a follower's forwarded writes. */
const betweenNodes: ReadonlySet<string> = new Set(["isolated", "gone"])

/** Fixes what a seed would draw: these hardships in each phase, and frames to each node and to a stray one. */
export interface Focus {
  readonly hardships: ReadonlyArray<string>
  readonly limits?: SettingsInput["limits"]
}

/** Small limits make the nodes refuse a large write, and take the small one after it. */
const drawLimits = (random: Prng, focus: Focus | undefined): SettingsInput["limits"] => ({
  inflightBytes: 16_384,
  ...focus ? focus.limits : random.pick([{}, { uncommittedBytes: 8192 }, { pendingBytes: 8192 }])
})

const startStray = (cluster: SimCluster): Server => {
  const host = cluster.world.host("stray")
  let kv: DistKv["Service"] | undefined
  host.fork(Effect.provide(DistKv.use((service) => (kv = service, Effect.never)), DistKvLayer.memory))
  cluster.until("the stray node's start", () => kv !== undefined)
  return { host, kv: kv! }
}

const makeSite = (seed: number, focus: Focus | undefined): ClientSite => {
  const random = makePrng(seed).fork("careless")
  const replay = focus ? undefined : `npm run sim -- --clients --replay ${seed}`
  const cluster = SimCluster.make({ seed, replay, settings: { limits: drawLimits(random, focus) } })
  for (const id of members) cluster.node(id).disk.memory.checkpointBytes = 512 * 1024
  cluster.start()
  cluster.addNode(nobody, "await")
  cluster.call("n1", DistKv.use((kv) => kv.setMany(sharedKeys.map((key) => [key, firstValue]))))
  const topology = focus ? "direct" : random.pick(["direct", "name", "proxy"] as const)
  // Behind one proxy, a client cannot keep two clusters apart.
  const stray = topology !== "proxy" && (focus || random.chance(0.5)) ? startStray(cluster) : undefined
  const ids = random.shuffle([...members, nobody, ...stray === undefined ? [] : ["stray"]])
  return {
    cluster,
    random,
    host: cluster.world.host("client"),
    topology,
    protocol: focus || random.chance(0.75) ? "frames" : "http",
    keepsAlive: random.chance(0.5),
    // A client takes the first cluster that serves it, so the stray node answers only later.
    wires: new Map(ids.map((id) => [id, { isCut: id === "stray", delayMs: nearMs }])),
    stray,
    era: 0
  }
}

const noteLeaderChanges = (cluster: SimCluster, calls: Calls, last = ""): void => {
  const leader = cluster.leader()
  const present = leader === null ? "" : `${leader} ${cluster.view.node(leader).last?.term}`
  if (present !== last) calls.clusterChanges.push(cluster.now)
  cluster.world.after(2, () => noteLeaderChanges(cluster, calls, present))
}

/** One or two hardships, and sometimes a fault of one node beside them. */
const drawPhase = (random: Prng, hardships: Record<string, Fault>): ReadonlyArray<readonly [string, Fault]> => {
  const chosen = random.shuffle(Object.entries(hardships)).slice(0, random.int(1, 2))
  const isRestart = chosen.some(([name]) => name.includes("restart"))
  return !isRestart && random.chance(0.4) ? [...chosen, random.pick(Object.entries(faults))] : chosen
}

const runPhase = (site: ClientSite, calls: Calls, chosen: ReadonlyArray<readonly [string, Fault]>): void => {
  const { cluster, random } = site
  const note = (text: string): void => {
    cluster.world.timeline.record(cluster.now, null, `${text}: ${chosen.map(([name]) => name).join(", ")}`)
    if (chosen.some(([name]) => betweenNodes.has(name))) calls.clusterChanges.push(cluster.now)
  }
  note("the phase begins")
  const ends = chosen.map(([, begin]) => begin(site, pickNode(site)))
  cluster.run(random.between(1000, 4000))
  for (const end of ends.toReversed()) end()
  note("the phase ends")
  cluster.run(random.between(500, 2000))
}

/** Each client must be served once nothing is wrong. */
const awaitWrites = ({ cluster }: ClientSite, callers: ReadonlyArray<Callers>): void => {
  const writes = callers.map((one) => one.writePatiently())
  cluster.until("a write of each client (I70)", () => writes.every(({ ending }) => ending._tag === "Answered"), 20_000)
}

/** Throws `SimulationFailed` if an invariant is violated. */
export const simulateCarelessCallers = (seed: number, focus?: Focus): Calls["counts"] => {
  const site = makeSite(seed, focus)
  const { cluster, wires } = site
  const calls = new Calls()
  const callers = [1, 2].map((client) => new Callers(site, calls, client))
  noteLeaderChanges(cluster, calls)
  awaitWrites(site, callers)
  for (const wire of wires.values()) wire.isCut = false
  for (const one of callers) one.begin()
  const hardships = listHardships(callers)
  for (let i = 0; i < phases; i++) {
    runPhase(site, calls, focus?.hardships.map((name) => [name, hardships[name]!]) ?? drawPhase(site.random, hardships))
  }
  for (const one of callers) one.isActive = false
  cluster.run(10_000)
  checkCalls(cluster, calls, site.protocol)
  awaitWrites(site, callers)
  return calls.counts
}
