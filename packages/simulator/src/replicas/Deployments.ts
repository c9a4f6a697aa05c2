/**
 * One random run of deployments: replicas close in order, at any moment and in any order, while others start, restart
 * or are cut off for a while. After each deployment the cluster must serve, and in the end have all acknowledged
 * writes.
 */
import { calmNetwork } from "../world/NetworkFaults.ts"
import { makePrng, type Prng } from "../world/Prng.ts"
import type { SimNode } from "../world/SimNode.ts"
import { Platform } from "./Platform.ts"
import { ReplicaWorld, T } from "./ReplicaWorld.ts"
import { VolumeDeployments } from "./VolumeDeployments.ts"
import { Writer } from "./Writer.ts"

export interface DeploymentsReport {
  readonly acknowledged: number
  readonly simulatedMs: number
  /** How often each deployment and each fault has happened. */
  readonly counts: ReadonlyMap<string, number>
}

type Kind = "ephemeral" | "lasting"

const zones = ["a", "b", "c"]

class Deployments {
  readonly counts = new Map<string, number>()
  readonly replicas: ReplicaWorld
  private readonly platform: Platform
  private readonly random: Prng
  private readonly kind: Kind
  private readonly hasZones: boolean
  private readonly hasFaults: boolean
  /** The beginnings and ends of faults that are still to come. */
  private pendingSteps = 0

  constructor(seed: number, events: number | undefined) {
    const random = this.random = makePrng(seed).fork("deployments")
    this.kind = random.pick<Kind>(["ephemeral", "ephemeral", "ephemeral", "lasting"])
    this.hasZones = random.chance(0.5)
    this.hasFaults = this.kind === "ephemeral" && random.chance(0.7)
    this.replicas = new ReplicaWorld({
      seed,
      events,
      expect: random.pick([2, 3, 3, 3, 5]),
      settings: { limits: random.chance(0.5) ? { logEntries: 16 } : {} },
      freshMs: T + 1,
      fuzz: random.chance(0.3),
      replay: `npm run sim -- --deployments --replay ${seed}`
    })
    this.replicas.network.silenceMs = T
    this.platform = new Platform(this.replicas)
    this.add(this.replicas.expect + random.int(0, 2))
    this.replicas.awaitWhole()
    this.count(this.kind)
  }

  deploy(): void {
    const { platform, random, replicas } = this
    const name = random.pick(["surge", "allNewThenAllOld", "scale", "scale", "recreate"] as const)
    replicas.world.timeline.record(replicas.now, null, name)
    this.count(name)
    this[name]()
    platform.awaitStopped()
    replicas.until("a cluster that serves (I92)", () => this.isSettled(), 40 * T)
    platform.checkVotes()
    if (this.hasZones) replicas.until("spread voters (I93)", () => this.isSpread(), 20 * T)
  }

  /** A fault can outlast its deployment, and a call ends with the replica that makes it. */
  awaitCalm(): void {
    const { replicas } = this
    replicas.until("a cluster that serves (I92)", () => this.pendingSteps === 0 && this.isSettled(), 40 * T)
  }

  private surge(): void {
    const step = this.random.int(1, 2)
    for (const old = [...this.random.shuffle(this.platform.staying)]; old.length > 0;) {
      const going = old.splice(0, step)
      this.awaitReady(this.add(going.length))
      this.stop(going)
    }
  }

  private allNewThenAllOld(): void {
    const old = this.platform.staying
    this.awaitReady(this.add(old.length))
    this.stop(old)
  }

  private scale(): void {
    const { kind, platform: { staying }, random, replicas: { expect } } = this
    const size = random.pick([1, 1, 2, 3, 4, 6, 10].filter((one) => kind === "ephemeral" || one >= expect))
    if (size >= staying.length) this.awaitReady(this.add(size - staying.length))
    else this.stop(random.shuffle(staying).slice(size))
  }

  /** The new replicas start only after all old ones were asked to close. */
  private recreate(): void {
    if (this.kind !== "ephemeral") return this.surge()
    const old = this.platform.staying
    this.stop(old)
    this.replicas.run(this.random.between(0, 8 * T))
    this.awaitReady(this.add(old.length))
  }

  private add(count: number): ReadonlyArray<SimNode> {
    const { random, replicas } = this
    return Array.from({ length: count }, () => {
      const zone = this.hasZones ? random.pick(zones) : undefined
      const node = replicas.create(undefined, { ephemeral: this.kind !== "lasting", zone })
      node.start()
      return node
    })
  }

  private stop(nodes: ReadonlyArray<SimNode>): void {
    const { platform, random } = this
    const spreadMs = random.pick([0, T / 5, T, 3 * T])
    for (const node of nodes) platform.stop(node, random.between(0, spreadMs))
    if (this.hasFaults && random.chance(0.6)) {
      this.schedule(random.between(0, spreadMs + T), () => this.disturb())
    }
  }

  private schedule(ms: number, step: () => void): void {
    this.pendingSteps++
    this.replicas.world.after(ms, () => {
      this.pendingSteps--
      step()
    })
  }

  /** A fault that ends well within the grace period, and takes no disk. */
  private disturb(): void {
    const { platform: { staying }, random, replicas: { all, network, world } } = this
    const fault = random.pick(["crash", "pause", "partition", "lossyLinks"] as const)
    const later = (mend: () => void) => this.schedule(random.between(0, 3 * T), mend)
    if (fault === "crash" && staying.length === 0) return
    this.count(fault)
    world.timeline.record(world.now, null, fault)
    if (fault === "crash") {
      const node = random.pick(staying)
      node.crash()
      later(() => node.start())
    } else if (fault === "pause") {
      const node = random.pick(all)
      node.pause()
      later(() => node.resume())
    } else if (fault === "partition") {
      const ids = random.shuffle(all.map(({ id }) => id))
      const size = random.int(1, Math.max(1, ids.length >> 1))
      network.partition(ids.slice(0, size), ids.slice(size))
      later(() => network.heal())
    } else {
      Object.assign(network.faults, { dropChance: 0.15, duplicateChance: 0.05, reorders: true })
      later(() => Object.assign(network.faults, calmNetwork()))
    }
  }

  private awaitReady(nodes: ReadonlyArray<SimNode>): void {
    const { replicas } = this
    replicas.until("ready newcomers (I92)", () => nodes.every(({ id }) => replicas.isReady(id)), 40 * T)
  }

  private isSettled(): boolean {
    const { replicas } = this
    const { all, expect, leader, voters } = replicas
    return leader !== undefined && leader.membershipIndex <= leader.commit &&
      voters.length === Math.min(expect, all.length) && all.every(({ id }) => replicas.isReady(id)) &&
      (this.kind === "ephemeral" || voters.every((id) => replicas.replicas.has(id)))
  }

  /** True if no learner is in a zone with two voters fewer than another. */
  private isSpread(): boolean {
    const { all, voters, zones: zoneOf } = this.replicas
    const count = (zone: string | undefined) => voters.filter((id) => zoneOf.get(id) === zone).length
    const most = Math.max(...zones.map(count))
    return this.isSettled() && all.every(({ id }) => voters.includes(id) || count(zoneOf.get(id)) >= most - 1)
  }

  private count(name: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1)
  }
}

/** Throws `SimulationFailed` at the first violation. Every third seed has persistent volumes. */
export const simulateDeployments = (seed: number, events?: number): DeploymentsReport => {
  const run = seed % 3 === 2 ? new VolumeDeployments(seed, events) : new Deployments(seed, events)
  const writer = new Writer(run.replicas, T / 4)
  for (let done = 0; done < 4; done++) run.deploy()
  run.awaitCalm()
  writer.verify()
  return { acknowledged: writer.acknowledged.length, simulatedMs: run.replicas.now, counts: run.counts }
}
