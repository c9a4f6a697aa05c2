/**
 * One random run of 1 to 15 replicas: faults while they found their cluster, a calm in which it must serve, faults
 * while it runs, and a calm in which it must become whole and have all acknowledged writes.
 */
import type { Address } from "@distkv/core"
import { makePrng } from "../world/Prng.ts"
import { FaultyDiscovery } from "./FaultyDiscovery.ts"
import { type ReplicaFault, ReplicaFaults, replicaFaults } from "./ReplicaFaults.ts"
import { ReplicaWorld, T } from "./ReplicaWorld.ts"
import { Writer } from "./Writer.ts"

export interface StormReport {
  readonly replicas: number
  readonly expect: number
  /** The time from the end of the first faults until a write was acknowledged, in milliseconds. */
  readonly servedAfterMs: number
  readonly acknowledged: number
  readonly simulatedMs: number
  /** How often each fault and each change by a leader has happened. */
  readonly counts: ReadonlyMap<string, number>
  readonly hash: string
}

export interface StormOptions {
  /** End the run once the cluster is founded and whole. */
  readonly foundingOnly?: boolean | undefined
  readonly events?: number | undefined
}

const replaceAfter = 5 * T
const forgetAfter = 20 * T

/** Throws `SimulationFailed` at the first violation. */
export const simulateReplicas = (seed: number, { events, foundingOnly = false }: StormOptions = {}): StormReport => {
  const random = makePrng(seed).fork("plan")
  const count = random.chance(0.15) ? random.int(1, 15) : seed % 8 === 0 ? random.int(1, 2) : random.int(3, 6)
  const expect = random.pick([1, 2, 3, 3, 3, 3, 4, 5, 5, 7].filter((voters) => voters <= count))
  const limits = random.chance(0.5) ? { logEntries: 16 } : {}
  const replicas = new ReplicaWorld({
    seed,
    expect,
    omitsExpect: expect === 3 && seed % 2 === 0,
    events,
    settings: { replaceAfter, forgetAfter, limits },
    freshMs: T + 1,
    spaceLeft: 1e9,
    fuzz: random.chance(0.3),
    replay: `npm run sim -- --replicas ${foundingOnly ? "--founding " : ""}--replay ${seed}`
  })
  const { network, view, world } = replicas
  network.isWildcard = random.chance(0.7)
  network.strangers.add("10.9.9.9:7000" as Address)
  const [anchor] = Array.from({ length: count }, () => replicas.create())
  const faults = new ReplicaFaults(replicas, anchor!)
  view.onChange = ({ membership }) => {
    const action = membership.upkeep?.changes.at(-1)?.action ?? ""
    faults.counts.set(action, (faults.counts.get(action) ?? 0) + 1)
  }
  const [exact, faulty] = [network.resolve, new FaultyDiscovery(replicas, anchor!).resolve]
  const storm = (forMs: number, everyMs: number, more: ReadonlyArray<ReplicaFault>) => {
    const kinds = [...more, ...replicaFaults.filter(() => random.chance(0.5))]
    network.resolve = random.chance(0.8) ? faulty : exact
    for (const end = replicas.now + forMs; replicas.now < end; replicas.run(random.exponential(everyMs))) {
      faults.make(random.pick(kinds))
    }
    network.resolve = exact
    faults.mend()
  }
  const writer = new Writer(replicas, T / 2)

  const spreadMs = random.pick([0, T / 10, 3 * T])
  for (const node of replicas.all) world.after(random.between(0, spreadMs), () => node.start())
  if (random.chance(0.7)) faults.make("crashInMeeting")
  storm(random.between(0, 15 * T), random.pick([T / 2, T, 3 * T]), ["crashInMeeting", "crashPoint"])
  const [calmAt, before] = [replicas.now, writer.acknowledged.length]
  replicas.until("an acknowledged write (I66)", () => writer.acknowledged.length > before, 20 * T)
  const servedAfterMs = replicas.now - calmAt

  if (!foundingOnly) storm(random.between(20 * T, 80 * T), random.pick([T, 3 * T, 6 * T]), ["loseDisk", "absence"])
  replicas.awaitWhole(replaceAfter + 25 * T)
  if (!foundingOnly) {
    const isBounded = () => replicas.leader?.membership.members.length === replicas.all.length && replicas.isWhole()
    replicas.until("a membership without lost replicas (I64)", isBounded, 2 * forgetAfter + 20 * T)
  }
  writer.verify()
  const { acknowledged: { length: acknowledged } } = writer
  const { counts } = faults
  return {
    replicas: count,
    expect,
    servedAfterMs,
    acknowledged,
    simulatedMs: replicas.now,
    counts,
    hash: world.timeline.hash
  }
}
