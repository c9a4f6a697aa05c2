/** Identical replicas in a simulated world, with the operations of an orchestrator. No operator ever calls them. */
import { type Address, DistKv, type NodeId, type SettingsInput, type Status } from "@distkv/core"
import { type NodeView, voterIds } from "@distkv/core/internal/simulator"
import { Cause, Effect, Exit } from "effect"
import { SimulationFailed } from "../SimulationFailed.ts"
import { SimDisk } from "../world/SimDisk.ts"
import type { SimHostOptions } from "../world/SimHost.ts"
import { SimNode, type SimNodeParts } from "../world/SimNode.ts"
import { SimWorld } from "../world/SimWorld.ts"
import { ReplicaNetwork } from "./ReplicaNetwork.ts"
import { ReplicaView } from "./ReplicaView.ts"

/** The election timeout, in milliseconds. */
export const T = 1000
const heartbeat = 200

export interface ReplicaWorldOptions {
  readonly seed?: number | undefined
  /** Default: 3. */
  readonly expect?: number | undefined
  /** True if the replicas are not given `expect`, so that three voters may shrink too. */
  readonly omitsExpect?: boolean | undefined
  /** The work of a turn; see `SimClusterOptions`. */
  readonly turnWork?: number | undefined
  /** True if `services` give them a bucket. */
  readonly hasBucket?: boolean | undefined
  readonly settings?: SettingsInput | undefined
  /** See `ReplicaViewOptions`. Default: true. */
  readonly checksRaft?: boolean | undefined
  /** See `ReplicaViewOptions`. Default: a heartbeat, which holds in a calm network. */
  readonly freshMs?: number | undefined
  readonly services?: SimNodeParts<never>["services"]
  /** The clocks of each new replica. */
  readonly clocks?: (() => SimHostOptions) | undefined
  /** The free bytes of each new disk. A node that starts without a limit notices one only at a checkpoint. */
  readonly spaceLeft?: number | undefined
  readonly fuzz?: boolean | undefined
  readonly events?: number | undefined
  readonly replay?: string | undefined
}

export class ReplicaWorld {
  readonly world: SimWorld
  readonly view: ReplicaView
  readonly network: ReplicaNetwork
  readonly expect: number
  /** The replicas that exist, whether they run or not. */
  readonly replicas = new Map<string, SimNode>()
  readonly zones = new Map<string, string | undefined>()
  /** The warnings and errors in the replicas' logs, as `r1 Error: …`. */
  readonly logged: Array<string> = []
  private readonly options: ReplicaWorldOptions
  private readonly settings = new WeakMap<SimNode, SettingsInput>()
  private made = 0
  private addresses = 0

  constructor(options: ReplicaWorldOptions = {}) {
    const { checksRaft = true, events, expect = 3, freshMs = heartbeat, fuzz, seed = 1 } = options
    this.options = options
    this.expect = expect
    this.world = new SimWorld({ seed, events, fuzz })
    this.world.timeline.onText = (node, text) =>
      void (/^(Warn|Error): /.test(text) && this.logged.push(`${node} ${text}`))
    const [mayShrink, hasBucket] = [options.omitsExpect === true || expect < 3, options.hasBucket === true]
    this.view = new ReplicaView(this.world, { checksRaft, expect, freshMs, hasBucket, mayShrink })
    this.network = new ReplicaNetwork(this.world, this.view)
    this.network.resolve = () => Effect.succeed(this.all.map(({ address }) => address))
  }

  get now(): number {
    return this.world.now
  }

  get all(): ReadonlyArray<SimNode> {
    return [...this.replicas.values()]
  }

  /** The running leader of the highest term. */
  get leader(): NodeView | undefined {
    return [...this.view.views.values()].filter(({ role }) => role === "Leader").sort((a, b) => b.term - a.term)[0]
  }

  /** The voters according to the leader. */
  get voters(): ReadonlyArray<string> {
    const { leader } = this
    return leader === undefined ? [] : voterIds(leader.membership)
  }

  node(id: string): SimNode {
    const node = this.replicas.get(id)
    if (node === undefined) throw new Error(`there is no replica ${id}`)
    return node
  }

  newAddress(): Address {
    const number = ++this.addresses
    return `10.0.${number >> 8}.${number & 255}:7000` as Address
  }

  /** Makes a replica with an empty disk, without starting it. */
  create(address: Address = this.newAddress(), own: SettingsInput = {}): SimNode {
    const { expect, network, options: { checksRaft = true, settings }, view, world } = this
    const id = `r${++this.made}` as NodeId
    const disk = new SimDisk(
      world,
      id,
      !checksRaft ? null : {
        hardState: view.hardStateDurable.bind(view),
        written: view.logDurable.bind(view),
        broken: world.violate.bind(world),
        snapshots: view.ledger,
        happened: view.coverage.happened.bind(view.coverage)
      }
    )
    disk.spaceLeft = this.options.spaceLeft ?? null
    const start = { peers: ["kv:7000"], ...(this.options.omitsExpect !== true && { expect }) }
    // With the default heartbeat, which even seeds have, a quiet leader skips some.
    const timing = { electionTimeout: T, heartbeat: (this.options.seed ?? 1) % 2 === 0 ? undefined : heartbeat }
    const all = { ...timing, start, ...settings, ...own, nodeId: id }
    const parts = {
      world,
      network,
      view,
      disk,
      settings: all,
      clocks: this.options.clocks?.() ?? {},
      services: this.options.services,
      app: null,
      turnWork: this.options.turnWork ?? null,
      historyFloorMs: 0
    }
    const node = new SimNode(parts, address)
    node.onClose = () => void (all.ephemeral === true ? view.going : view.closed).add(id)
    node.onEnd = ({ condition, failure }) => {
      if (condition !== "stopped" || disk.logDevice.isFaulty || disk.stateDevice.isFaulty) return
      world.violate("end of a node", `${id} has stopped itself: ${failure === null ? "?" : Cause.pretty(failure)}`)
    }
    if (checksRaft) view.addNode(disk)
    this.replicas.set(id, node)
    this.zones.set(id, all.zone)
    this.settings.set(node, all)
    if (all.voter === false) view.nonVoters.add(id)
    return node
  }

  /** Starts a stopped replica with this value of the option `voter`. */
  startWithVoter(id: string, voter: boolean): void {
    const node = this.node(id)
    Object.assign(this.settings.get(node)!, { voter })
    if (voter) this.view.nonVoters.delete(id)
    else this.view.nonVoters.add(id)
    node.start()
  }

  /** Makes and starts replicas. */
  add(count = 1): ReadonlyArray<SimNode> {
    const nodes = Array.from({ length: count }, () => this.create())
    for (const node of nodes) node.start()
    return nodes
  }

  /** The replica is gone, with its disk. */
  lose(id: string): void {
    this.world.timeline.record(this.now, null, `${id} is lost with its disk`)
    this.node(id).retire()
    this.replicas.delete(id)
    this.network.retire(id)
  }

  /** Closes replicas at the same time, and waits until they have stopped. */
  close(...ids: ReadonlyArray<string>): void {
    for (const id of ids) this.node(id).close()
    this.until("the end of the close", () => ids.every((id) => !this.node(id).isRunning), 20 * T)
  }

  /** Null unless the replica serves. */
  status(id: string): Status | null {
    const node = this.node(id)
    const exit = node.isPaused ? undefined : node.fork(DistKv.use((kv) => kv.status))?.pollUnsafe()
    return exit !== undefined && Exit.isSuccess(exit) ? exit.value : null
  }

  isReady(id: string): boolean {
    const status = this.status(id)
    return status !== null && Object.values(status.ready).every(Boolean)
  }

  /** True if all replicas are ready members of one cluster, which has its voters among them, at their addresses. */
  isWhole(): boolean {
    const { leader, voters } = this
    if (leader === undefined || leader.membershipIndex > leader.commit) return false
    const isMember = (node: SimNode) =>
      leader.membership.members.some(({ address, id }) => id === node.id && address === node.address) &&
      this.view.views.get(node.id)?.leader === leader.id
    return voters.length === this.expect && voters.every((id) => this.replicas.has(id)) &&
      this.all.every((node) => isMember(node) && this.isReady(node.id))
  }

  run(ms: number): void {
    this.world.run(ms)
    this.check()
  }

  /** Lets time pass until a condition holds. Fails after the limit, with the invariant that `what` names. */
  until(what: string, holds: () => boolean, limitMs: number): void {
    const end = this.now + limitMs
    while (!holds()) {
      if (this.now >= end) {
        const lacks = this.all.map(({ id }) => `\n${id}: ${this.status(id)?.replica?.waiting}`).join("")
        this.world.violate(/I\d+/.exec(what)?.[0] ?? "waiting", `${what} did not come within ${limitMs} ms${lacks}`)
      }
      this.run(heartbeat / 4)
    }
    this.check()
  }

  awaitWhole(limitMs = 20 * T): void {
    this.until("a whole cluster (I66)", () => this.isWhole(), limitMs)
  }

  /** Runs a call on a replica, and returns its exit. */
  exit<A, E>(id: string, call: (kv: DistKv["Service"]) => Effect.Effect<A, E>): Exit.Exit<A, E> {
    const fiber = this.node(id).fork(DistKv.use(call))
    if (fiber === null) throw new Error(`${id} does not serve`)
    this.until(`the end of a call on ${id}`, () => fiber.pollUnsafe() !== undefined, 70 * T)
    return fiber.pollUnsafe()!
  }

  /** The same, but returns the value and throws the error. */
  call<A, E>(id: string, call: (kv: DistKv["Service"]) => Effect.Effect<A, E>): A {
    const exit = this.exit(id, call)
    if (Exit.isSuccess(exit)) return exit.value
    throw Cause.squash(exit.cause)
  }

  /** Throws the first violation, if any. */
  check(): void {
    const [violation] = this.world.violations
    if (violation === undefined) return
    const events = this.world.timeline.last(this.options.events ?? 200)
    const lines = events.map(({ at, node, text }) =>
      `${at.toFixed(1).padStart(10)} ${(node ?? "==").padEnd(4)} ${typeof text === "string" ? text : text()}`
    )
    throw new SimulationFailed(violation, lines.join("\n"), this.options.replay ?? null)
  }
}

/** The clusters that replicas have on their disks. */
export const clustersOf = (
  { all }: ReplicaWorld
): ReadonlyArray<string> => [...new Set(all.flatMap(({ disk }) => disk.identity?.clusterId ?? []))]
