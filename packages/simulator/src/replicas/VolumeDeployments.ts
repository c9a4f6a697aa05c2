/**
 * One random run of a service with persistent volumes. It is scaled to any size, updated and stopped, and its volumes
 * return after any time. No setting changes. After each orderly stop, the replicas that stay must serve (I146).
 */
import { Exit } from "effect"
import { makePrng, type Prng } from "../world/Prng.ts"
import type { SimNode } from "../world/SimNode.ts"
import { ReplicaWorld, T } from "./ReplicaWorld.ts"

const forgetAfter = 15 * T

export class VolumeDeployments {
  readonly counts = new Map<string, number>([["volumes", 1]])
  readonly replicas: ReplicaWorld
  private readonly random: Prng

  constructor(seed: number, events: number | undefined) {
    const random = this.random = makePrng(seed).fork("volumes")
    const expect = random.pick([2, 3, 3, 3])
    const replicas = this.replicas = new ReplicaWorld({
      seed,
      events,
      expect,
      omitsExpect: expect === 3,
      settings: { forgetAfter, limits: random.chance(0.5) ? { logEntries: 16 } : {} },
      freshMs: T + 1,
      fuzz: random.chance(0.3),
      replay: `npm run sim -- --deployments --replay ${seed}`
    })
    replicas.network.silenceMs = T
    replicas.add(expect)
    replicas.awaitWhole()
  }

  /** A change of the size, and something that happens at that size. */
  deploy(): void {
    const { counts, random, replicas } = this
    this.scale(random.pick([1, 1, 2, 2, 3, 5]))
    const name = random.pick(["update", "update", "stopAll", "stopGradually", "outage", "longWait"] as const)
    replicas.world.timeline.record(replicas.now, null, name)
    for (const one of [name, `size ${this.running.length}`]) counts.set(one, (counts.get(one) ?? 0) + 1)
    this[name]()
  }

  awaitCalm(): void {
    this.start(this.replicas.all)
    this.replicas.awaitWhole()
  }

  private get running(): ReadonlyArray<SimNode> {
    return this.replicas.all.filter(({ isRunning }) => isRunning)
  }

  private scale(size: number): void {
    const { random, replicas, running } = this
    if (size < running.length) return this.stop(random.shuffle(running).slice(size), random.pick([0, T / 5, T, 5 * T]))
    const volumes = random.shuffle(replicas.all.filter(({ isRunning }) => !isRunning))
    this.start(Array.from({ length: size - running.length }, () => volumes.pop() ?? replicas.create()))
  }

  private update(): void {
    for (const node of this.random.shuffle(this.running)) {
      this.stop([node], 0)
      this.start([node])
    }
  }

  private stopAll(): void {
    const { replicas, running } = this
    this.awaitVotes()
    const { length } = replicas.voters
    replicas.view.onChange = () => {
      if (replicas.voters.length < length) replicas.world.violate("I145", "a stop of all has shrunk the voters")
    }
    this.stop(running, T / 2)
    replicas.view.onChange = () => {}
    this.start(running)
  }

  private stopGradually(): void {
    const { running } = this
    this.stop(running, 8 * T)
    this.start(running)
  }

  /** One replica crashes or is cut off, and another may close meanwhile. The first must not count as closed. */
  private outage(): void {
    const { random, replicas, running } = this
    this.awaitVotes()
    const [node, ...others] = random.shuffle(running)
    if (random.chance(0.5)) node!.crash()
    else replicas.network.partition([node!.id], others.map(({ id }) => id))
    replicas.run(random.between(0, 2 * T))
    if (others[0] !== undefined && random.chance(0.5)) replicas.close(others[0].id)
    replicas.run(random.between(0, 12 * T))
    replicas.network.heal()
    this.start(running)
  }

  private longWait(): void {
    this.replicas.run(forgetAfter + 3 * T)
  }

  /** Lets the leader learn who is back, and finish its changes. */
  private awaitVotes(): void {
    this.replicas.run(3 * T)
    for (const { id } of this.running) this.replicas.view.closed.delete(id)
  }

  private start(nodes: ReadonlyArray<SimNode>): void {
    const { random, replicas } = this
    const spreadMs = random.pick([0, 3 * T])
    for (const node of nodes) {
      if (!node.isRunning && random.chance(0.5)) node.address = replicas.newAddress()
      replicas.world.after(random.between(0, spreadMs), () => node.start())
    }
    replicas.run(spreadMs)
    replicas.until("ready replicas (I146)", () => nodes.every(({ id }) => replicas.isReady(id)), 40 * T)
  }

  /** Blocks the event loop of any replica, beginning within that time. Returns the time until it has links again. */
  private stall(withinMs: number): number {
    const { counts, random, replicas: { world }, running } = this
    const [node, afterMs, forMs] = [random.pick(running), random.between(0, withinMs), random.between(T / 2, 6 * T)]
    counts.set("stall", (counts.get("stall") ?? 0) + 1)
    world.after(afterMs, () => node.pause())
    world.after(afterMs + forMs, () => node.resume())
    return afterMs + forMs + 2 * T
  }

  private stop(nodes: ReadonlyArray<SimNode>, spreadMs: number): void {
    const { random, replicas } = this
    for (const node of nodes) replicas.world.after(random.between(0, spreadMs), () => node.close())
    const stallMs = this.running.length > nodes.length && random.chance(0.5) ? this.stall(spreadMs + 2 * T) : 0
    const end = replicas.now + stallMs
    const isOver = () => replicas.now > end && nodes.every(({ isRunning }) => !isRunning)
    replicas.until("the end of the close (I146)", isOver, Math.max(spreadMs, stallMs) + 10 * T)
    for (const { id } of this.running) {
      if (Exit.isSuccess(replicas.exit(id, (kv) => kv.set("probe", "", { timeout: 5 * T })))) continue
      replicas.world.violate("I146", `${id} does not serve after ${nodes.map((node) => node.id).join()} closed`)
    }
    replicas.check()
  }
}
