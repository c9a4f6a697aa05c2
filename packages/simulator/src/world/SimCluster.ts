/**
 * A cluster of production nodes in a simulated world. Clocks, network and disks are simulated; everything else is
 * production code. Use it in an ordinary synchronous test:
 *
 * ```ts
 * const cluster = SimCluster.make({ nodes: 3, seed: 7 })
 * cluster.start()
 * cluster.isolate(cluster.leader()!)
 * cluster.call("n2", Effect.flatMap(DistKv, (kv) => kv.set("greeting", "hello")))
 * cluster.heal()
 * cluster.converge()
 * ```
 *
 * Every step checks Raft's invariants. Each method that lets time pass throws `SimulationFailed` with a timeline as
 * soon as one is violated.
 */
import type { Address, DistKv, LogEntry, NodeId, PeerMessage, SettingsInput, Term } from "@distkv/core"
import type { Membership } from "@distkv/core"
import { Cause, type Effect, Exit, type Fiber, type Tracer } from "effect"
import { GlobalView } from "../invariants/GlobalView.ts"
import { allInvariants } from "../invariants/index.ts"
import { SimulationFailed } from "../SimulationFailed.ts"
import { addressOf, foundingEntry, identityOf } from "./Founding.ts"
import { SimDisk } from "./SimDisk.ts"
import { publicKeyOf } from "./SimEndpoint.ts"
import type { SimHostOptions } from "./SimHost.ts"
import { SimNetwork } from "./SimNetwork.ts"
import { type AppLayer, SimNode } from "./SimNode.ts"
import { SimWorld } from "./SimWorld.ts"

/** The options of a `SimCluster`. */
export interface SimClusterOptions<App = never> {
  /** Default: 1. */
  readonly seed?: number | undefined
  /** Number of voters, which are named n1, n2, … (default: 3). */
  readonly nodes?: number | undefined
  /** Your own services, which run on each node and use its store. */
  readonly app?: AppLayer<App> | undefined
  /** Default: an election timeout of 300 ms and a heartbeat of 60 ms. */
  readonly settings?: SettingsInput | undefined
  /**
   * `founded` (default): the nodes start as an existing cluster. `joined`: n1 founds a cluster, and the others join it.
   */
  readonly begin?: "founded" | "joined" | undefined
  /** The features and the level in the first log of `founded` nodes, as an earlier release stored them. */
  readonly stored?: Pick<Membership, "features" | "level"> | undefined
  /** Runs fibers in random order, and preempts them after about this many operations. */
  readonly fuzz?: { readonly preemptEvery: number } | undefined
  /** The clocks of each node (default: all correct). */
  readonly clocks?: ((node: string) => SimHostOptions) | undefined
  /**
   * Factor by which applying commands is slower than on a normal machine. The work per turn is reduced by the same
   * factor. Default: 1.
   */
  readonly slowness?: number | undefined
  /** Reduces the amount of work that a node applies in one turn. */
  readonly turnWork?: number | undefined
  /** The age up to which history is kept beyond its limits, in milliseconds. Default: 0. */
  readonly historyFloorMs?: number | undefined
  /** The tracer of all nodes (default: none). */
  readonly tracer?: Tracer.Tracer | undefined
  /** Number of events that the timeline keeps (default: 400). */
  readonly events?: number | undefined
  /** The command that repeats the run, for the message of a failure. */
  readonly replay?: string | undefined
}

/** The timing of simulated nodes, unless their settings give another. */
export const defaultSimSettings = { electionTimeout: "300 millis", heartbeat: "60 millis" } as const

/** A simulated cluster that a test drives step by step. */
export class SimCluster<App = never> {
  readonly world: SimWorld
  readonly network: SimNetwork
  readonly view: GlobalView
  readonly nodes = new Map<string, SimNode<App>>()
  private readonly options: SimClusterOptions<App>

  private constructor(options: SimClusterOptions<App>) {
    this.options = options
    this.world = new SimWorld({
      seed: options.seed ?? 1,
      events: options.events,
      fuzz: options.fuzz !== undefined,
      slowness: options.slowness,
      preemptEvery: options.fuzz?.preemptEvery
    })
    this.view = new GlobalView(this.world)
    for (const invariant of allInvariants) this.view.add(invariant(this.view))
    this.network = new SimNetwork(this.world, this.view)
    // Only a follower asks, and only when its election timeout is over.
    this.network.starvedPeers.onFound = () => this.view.coverage.happened("starved leader awaited")
    const names = Array.from({ length: options.nodes ?? 3 }, (_, i) => `n${i + 1}`)
    const isFounded = options.begin !== "joined"
    for (const name of names) {
      const seed = addressOf(names[0]!)
      this.addNode(name, isFounded ? "await" : name === names[0] ? "bootstrap" : { join: [seed] })
    }
    if (isFounded) this.found(names)
  }

  static make<App = never>(options: SimClusterOptions<App> = {}): SimCluster<App> {
    return new SimCluster(options)
  }

  /** Simulated milliseconds since the start. */
  get now(): number {
    return this.world.now
  }

  get ids(): ReadonlyArray<NodeId> {
    return [...this.nodes.values()].map((node) => node.id)
  }

  node(id: string): SimNode<App> {
    const node = this.nodes.get(id)
    if (node === undefined) throw new Error(`there is no node ${id}`)
    return node
  }

  /** The addresses of all nodes except this one. */
  private addressesBut(own: Address): ReadonlyArray<Address> {
    return [...new Set([...this.nodes.values()].map(({ address }) => address))].filter((address) => address !== own)
  }

  /**
   * Adds a node without starting it. It becomes a member when it joins or is added. It may reuse the address of another
   * node.
   */
  addNode(
    id: string,
    start?: SettingsInput["start"],
    address: Address = addressOf(id)
  ): SimNode<App> {
    const disk = new SimDisk(this.world, id as NodeId, {
      hardState: this.view.hardStateDurable.bind(this.view),
      written: this.view.logDurable.bind(this.view),
      broken: this.world.violate.bind(this.world),
      snapshots: this.view.ledger,
      happened: this.view.coverage.happened.bind(this.view.coverage)
    })
    const { app, clocks, historyFloorMs = 0, settings, turnWork } = this.options
    const parts = {
      world: this.world,
      network: this.network,
      view: this.view,
      disk,
      settings: {
        ...defaultSimSettings,
        ...settings,
        nodeId: id,
        start: start ?? { join: this.addressesBut(address) }
      },
      clocks: clocks?.(id) ?? {},
      app: app ?? null,
      turnWork: turnWork ?? null,
      tracer: this.options.tracer,
      historyFloorMs
    }
    const node = new SimNode<App>(parts, address)
    node.onEnd = () => {
      if (node.condition !== "stopped" || disk.isLost || disk.logDevice.isFaulty || disk.stateDevice.isFaulty) return
      this.world.violate(
        "end of a node",
        `${id} has stopped itself: ${node.failure === null ? "?" : Cause.pretty(node.failure)}`
      )
    }
    this.view.addNode(disk)
    this.nodes.set(id, node)
    return node
  }

  /** Starts all nodes, and waits for a serving leader with all nodes as voters. */
  start(limitMs = 60_000): void {
    for (const node of this.nodes.values()) node.start()
    const voters = this.nodes.size
    this.until(`a leader with ${voters} voters (I30)`, () => {
      const leader = this.leader()
      const record = leader === null ? null : this.view.node(leader)
      const config = record === null ? 0 : record.configs.at(-1) ?? 0
      return record !== null && record.log[config - 1]?.voters?.length === voters &&
        (record.last?.commit ?? 0) >= config &&
        record.log[(record.last?.commit ?? 0) - 1]?.term === record.last?.term
    }, limitMs)
  }

  /** The leader of the highest term among the running nodes; null if there is none. */
  leader(): NodeId | null {
    let best: { readonly id: NodeId; readonly term: number } | null = null
    for (const { id, isUp, last } of this.view.nodes.values()) {
      if (isUp && last?.role === "Leader" && last.term > (best?.term ?? 0)) best = { id, term: last.term }
    }
    return best?.id ?? null
  }

  /** Lets time pass. */
  run(ms: number): void {
    this.world.run(ms)
    this.check()
  }

  /**
   * Lets time pass until a condition is true. Fails after the limit, with the invariant that `what` names in
   * parentheses.
   */
  until(what: string, holds: () => boolean, limitMs = 10_000): void {
    if (!this.world.runWhile(this.now + limitMs, () => !holds())) {
      const [, invariant = "waiting"] = /\((I\d+)\)/.exec(what) ?? []
      this.world.violate(invariant, `${what} did not come within ${limitMs} ms`)
    }
    this.check()
  }

  /** Starts an effect on a node, with the node's services. */
  fork<A, E>(id: string, effect: Effect.Effect<A, E, DistKv | App>): Fiber.Fiber<A, E> {
    const fiber = this.node(id).fork(effect)
    if (fiber === null) throw new Error(`${id} does not serve`)
    this.check()
    return fiber
  }

  /** Runs an effect on a node and lets time pass until it ends. Fails after the limit. */
  exit<A, E>(id: string, effect: Effect.Effect<A, E, DistKv | App>, limitMs = 70_000): Exit.Exit<A, E> {
    const fiber = this.fork(id, effect)
    this.until(`the end of a call on ${id}`, () => fiber.pollUnsafe() !== undefined, limitMs)
    return fiber.pollUnsafe()!
  }

  /** Like `exit`, but returns the effect's value, and throws its error. */
  call<A, E>(id: string, effect: Effect.Effect<A, E, DistKv | App>, limitMs?: number): A {
    const exit = this.exit(id, effect, limitMs)
    if (Exit.isSuccess(exit)) return exit.value
    throw Cause.squash(exit.cause)
  }

  /** Power loss on one node. */
  crash(id: string): void {
    this.node(id).crash()
    this.check()
  }

  /** Starts a stopped node, and by default waits until it serves. */
  restart(id: string, wait = true): void {
    const node = this.node(id)
    node.start()
    if (wait) this.until(`${id} serving`, () => node.condition !== "starting")
    this.check()
  }

  /** Closes a node gracefully, and waits until it has stopped. */
  close(id: string): void {
    const node = this.node(id)
    node.close()
    this.until(`${id} closed`, () => !node.isRunning)
  }

  pause(id: string): void {
    this.node(id).pause()
  }

  resume(id: string): void {
    this.node(id).resume()
    this.check()
  }

  /** Cuts all links of one node. */
  isolate(id: string): void {
    this.world.timeline.record(this.now, null, `${id} is isolated`)
    this.network.partition([id], this.ids.filter((other) => other !== id))
  }

  /** Cuts the links between groups of nodes. */
  partition(...groups: ReadonlyArray<ReadonlyArray<string>>): void {
    this.world.timeline.record(this.now, null, `partition ${groups.map((group) => group.join(" ")).join(" | ")}`)
    this.network.partition(...groups)
  }

  /** Restores all links. */
  heal(): void {
    this.world.timeline.record(this.now, null, "all links are restored")
    this.network.heal()
  }

  /**
   * Ends all faults, starts stopped nodes, and waits until there is one leader and all nodes have applied the same
   * entries: the liveness part of every test. Fails after the limit.
   */
  converge(limitMs = 30_000): void {
    this.mend()
    this.until("one leader and equal nodes (I30)", () => this.isConverged(), limitMs)
  }

  /** Ends all faults immediately, and starts stopped nodes. */
  mend(): void {
    this.network.filter = null
    this.network.held = []
    this.heal()
    for (const node of this.nodes.values()) {
      node.resume()
      node.disk.logDevice.resume()
      node.disk.stateDevice.resume()
      node.disk.spaceLeft = node.disk.spaceLeft === null ? null : 1_000_000_000
      node.disk.logDevice.mend()
      node.disk.stateDevice.mend()
      node.keepUp()
    }
  }

  /** True if there is a leader that has committed an entry of its own term. */
  leaderServes(): boolean {
    const leader = this.leader()
    const record = leader === null ? null : this.view.node(leader)
    return record?.last != null && record.log[record.last.commit - 1]?.term === record.last.term
  }

  /** True if all members are in the leader's term and have applied its whole log. */
  isConverged(): boolean {
    const leader = this.leader()
    if (leader === null) return false
    const record = this.view.node(leader)
    const { last } = record
    if (last === null || last.commit < record.log.length || record.log.at(-1)?.term !== last.term) return false
    return [...this.view.nodes.values()].every((node) =>
      !this.isMember(node.id) || node.disk.isLost ||
      (node.isUp && node.last !== null && node.last.term === last.term && node.last.applied === last.commit)
    )
  }

  /** True if this node is in the committed membership. */
  isMember(id: string): boolean {
    return this.view.members.has(id as NodeId)
  }

  /** Throws the first violation, if any. */
  check(): void {
    const violation = this.world.violations[0]
    if (violation === undefined) return
    throw new SimulationFailed(violation, this.timeline(), this.options.replay ?? null)
  }

  /** Delivers a message from one member to another immediately, despite all faults. */
  deliver(from: string, to: string, message: PeerMessage): void {
    const { id, disk } = this.node(from)
    const own = disk.identity ?? identityOf(from)
    const { clusterId, incarnation } = own
    this.network.inject(to, { from: id, incarnation, publicKey: publicKeyOf(from), clusterId, message })
    this.check()
  }

  /** Runs several actions at the same instant, so that a node handles their effects in one turn. */
  together(action: () => void): void {
    this.world.schedule(this.world.root, action)
    this.world.drain()
    this.check()
  }

  /** The last events as text. */
  timeline(limit = 200): string {
    return this.world.timeline.render(this.ids, limit)
  }

  /** Writes a prepared log to the disk of a stopped node. */
  prepare(
    id: string,
    hardState: { readonly term: number; readonly votedFor?: string },
    entries: ReadonlyArray<LogEntry>
  ) {
    const { disk } = this.node(id)
    const { term, votedFor } = hardState
    disk.prepare(identityOf(id), { term: term as Term, votedFor: (votedFor ?? null) as NodeId | null }, entries)
  }

  /** The initial config entry of `founded` nodes, as entry 1 of term 1. */
  foundingEntry(voters: ReadonlyArray<string>): LogEntry {
    return foundingEntry(voters, this.options.stored)
  }

  private found(names: ReadonlyArray<string>): void {
    const entry = this.foundingEntry(names)
    for (const name of names) this.prepare(name, { term: 1 }, [entry])
  }
}
