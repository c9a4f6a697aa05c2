/** One node of a simulated cluster across all its runs, with one disk and successive processes. */
import {
  type Address,
  DistKv,
  DistKvLayer,
  LogStore,
  type NodeId,
  type SettingsInput,
  StateStore,
  Transport
} from "@distkv/core"
import {
  commandKind,
  EntriesPage,
  HistoryFloor,
  type NodeObserver,
  Observer,
  ProgramLevel,
  TurnWork,
  turnWork
} from "@distkv/core/internal/simulator"
import { Cause, Context, Effect, Exit, type Fiber, Layer, Tracer } from "effect"
import type { GlobalView } from "../invariants/GlobalView.ts"
import { applyingMs } from "../invariants/progress/ShortTurns.ts"
import type { CrashPoint } from "./CrashPoint.ts"
import type { SimDisk } from "./SimDisk.ts"
import type { SimHost, SimHostOptions } from "./SimHost.ts"
import type { SimNetwork } from "./SimNetwork.ts"
import type { SimWorld } from "./SimWorld.ts"

/** A user's own services, which run on each node and use its store. */
export type AppLayer<App> = Layer.Layer<App, unknown, DistKv>

export interface SimNodeParts<App> {
  readonly world: SimWorld
  readonly network: SimNetwork
  readonly view: GlobalView
  readonly disk: SimDisk
  readonly settings: SettingsInput
  readonly clocks: SimHostOptions
  readonly app: AppLayer<App> | null
  /** The amount of work that a node applies in one turn, in units of `Work.ts`; null for a few milliseconds of work. */
  readonly turnWork: number | null
  /** The age up to which history is kept beyond its limits, in milliseconds. */
  readonly historyFloorMs: number
  readonly tracer?: Tracer.Tracer | undefined
  /** Further services of each process. */
  readonly services?: ((host: SimHost) => Context.Context<never>) | undefined
}

/**
 * `down`: never started, crashed, or closed. `starting`: recovering. `up`: serving. `stopped`: stopped itself because
 * of `failure`.
 */
export type Condition = "down" | "starting" | "up" | "stopped"

interface Run<App> {
  readonly host: SimHost
  readonly fiber: Fiber.Fiber<void, unknown>
  services: Context.Context<DistKv | App> | null
}

/** So few that the largest ranges of simulated clients are copied. */
export const entriesPage = 4

export class SimNode<App = never> {
  readonly id: NodeId
  /** The address of its next run. */
  address: Address
  readonly disk: SimDisk
  condition: Condition = "down"
  /** The reason why the node stopped itself. */
  failure: Cause.Cause<unknown> | null = null
  /** Number of starts. */
  runs = 0
  /** Number of power failures while it was running. */
  powerCuts = 0
  /** Called when a run ends for any reason. */
  onEnd: (node: SimNode<App>) => void = () => {}
  /** Called when the node starts serving. */
  onUp: (node: SimNode<App>) => void = () => {}
  /** Called when the node begins to close. */
  onClose: () => void = () => {}
  private startsAgain = false
  private readonly parts: SimNodeParts<App>
  private run: Run<App> | null = null

  constructor(parts: SimNodeParts<App>, address: Address) {
    this.parts = parts
    this.disk = parts.disk
    this.id = parts.disk.node
    this.address = address
  }

  /** True if the node was removed permanently. */
  get isGone(): boolean {
    return this.disk.isGone
  }

  /** The computer of the current run; null if the node is not running. */
  get host(): SimHost | null {
    return this.run?.host ?? null
  }

  get isPaused(): boolean {
    return this.run?.host.isPaused ?? false
  }

  /** True if a process is running. */
  get isRunning(): boolean {
    return this.condition === "starting" || this.condition === "up"
  }

  /** The node's services; null unless it is serving. */
  get services(): Context.Context<DistKv | App> | null {
    return this.run?.services ?? null
  }

  /** Starts a process unless one is running. */
  start(): void {
    if (this.isRunning || this.isGone) return
    const { clocks, disk, view, world } = this.parts
    this.runs++
    this.condition = "starting"
    this.failure = null
    const host = world.host(this.id, clocks, `run ${this.runs}`)
    world.timeline.record(world.now, this.id, `starts (run ${this.runs})`)
    const stores = disk.attach(host)
    view.started(this.id)
    const ports = Layer.mergeAll(
      Layer.succeed(Transport, this.parts.network.transport(this.id, this.address, host)),
      Layer.succeed(LogStore, stores.log),
      Layer.succeed(StateStore, stores.state)
    )
    const store = DistKvLayer(this.parts.settings).pipe(Layer.provide(ports))
    const all = (this.parts.app === null ? store : Layer.provideMerge(this.parts.app, store)) as Layer.Layer<
      DistKv | App,
      unknown
    >
    const observer = this.observer(host)
    const lifecycle = Effect.scoped(Effect.gen({ self: this }, function*() {
      const services = yield* Layer.build(all)
      if (this.run?.host === host) {
        this.run.services = services
        this.condition = "up"
        const { damaged } = this.disk
        if (damaged !== null) world.violate("D04", `${this.id} serves, although its ${damaged} is damaged`)
        this.onUp(this)
      }
      yield* Context.get(services, DistKv).stopped
    }))
    const begin = Effect.yieldNow.pipe(Effect.andThen(lifecycle))
    const own = Context.make(Observer, observer).pipe(
      Context.add(TurnWork, this.parts.turnWork ?? turnWork / world.slowness),
      Context.add(HistoryFloor, { ms: this.parts.historyFloorMs, bytes: 2 ** 31 }),
      Context.add(Tracer.Tracer, this.parts.tracer ?? Tracer.nativeTracer),
      Context.add(ProgramLevel, () => this.parts.network.levels.of(this.id)),
      Context.add(EntriesPage, entriesPage),
      Context.merge(this.parts.services?.(host) ?? Context.empty())
    )
    const fiber = host.fork(Effect.provideContext(begin, own))
    this.run = { host, fiber, services: null }
    fiber.addObserver((exit) => this.ended(host, exit))
    world.drain()
  }

  /** Starts a process now, or as soon as the current one has stopped. */
  keepUp(): void {
    this.startsAgain = this.isRunning
    this.start()
  }

  /** Simulates a power failure. Memory is lost, and pending writes survive as configured for the disk. */
  crash(): void {
    const host = this.run?.host
    if (host === undefined) return
    this.startsAgain = false
    this.powerCuts++
    this.parts.world.timeline.record(this.parts.world.now, this.id, "loses power")
    host.crash()
    this.disk.crash()
    this.parts.network.closedLinks.crashed(this.id)
    this.finish("down")
  }

  /** Removes the node permanently. */
  retire(): void {
    this.disk.isGone = true
    this.crash()
  }

  /** Lets the power fail when the current process reaches this point for the nth time. */
  armCrash(point: CrashPoint, times: number, then: () => void): void {
    this.run?.host.trap.arm(point, times, () => {
      this.crash()
      then()
    })
  }

  /** Starts closing the node gracefully, like the release of its Layer. This takes simulated time. */
  close(): void {
    if (this.run === null) return
    this.parts.world.timeline.record(this.parts.world.now, this.id, "closes")
    this.startsAgain = false
    this.onClose()
    this.run.fiber.interruptUnsafe()
    this.parts.world.drain()
  }

  pause(): void {
    if (this.run === null || this.run.host.isPaused) return
    this.parts.world.timeline.record(this.parts.world.now, this.id, "is paused")
    this.run.host.pause()
  }

  resume(): void {
    if (this.run === null || !this.run.host.isPaused) return
    this.parts.world.timeline.record(this.parts.world.now, this.id, "resumes")
    this.run.host.resume()
  }

  /** Runs an effect on this node with its services. Null if the node is not serving. */
  fork<A, E>(effect: Effect.Effect<A, E, DistKv | App>): Fiber.Fiber<A, E> | null {
    const run = this.run
    if (run === null || run.services === null) return null
    return run.host.fork(effect, run.services)
  }

  /** Forwards the node's events to the view until the host crashes. Each event is also a crash point. */
  private observer(host: SimHost): NodeObserver {
    const { view, world } = this.parts
    let commit = 0
    let role = ""
    return {
      appended: (node, entries) => {
        if (host.isDead) return
        view.appended(node, entries)
        const isChange = entries.some((entry) => entry.kind === commandKind.Configure)
        host.trap.pass(isChange ? "configuration appended" : "entries appended")
      },
      installed: (node, last, keepsLog) => {
        if (!host.isDead) view.installed(node, last, keepsLog)
      },
      applied: (node, entry, outcome) => {
        if (host.isDead) return
        host.work(applyingMs(outcome) * world.slowness)
        view.appliedEntry(node, entry, outcome)
        host.trap.pass("entry applied")
      },
      stepped: (node) => {
        if (host.isDead) return
        view.stepped(node)
        if (node.commit > commit) host.trap.pass("commit advanced")
        if (node.role === "Leader" && role !== "Leader") host.trap.pass("elected")
        commit = node.commit
        role = node.role
      }
    }
  }

  private ended(host: SimHost, exit: Exit.Exit<void, unknown>): void {
    if (this.run?.host !== host || host.isDead) return
    const { world } = this.parts
    const isClosed = Exit.isSuccess(exit) || Cause.hasInterruptsOnly(exit.cause)
    if (!isClosed) this.failure = exit.cause
    const why = isClosed ? "is closed" : `stops: ${String(Cause.squash(exit.cause))}`
    world.timeline.record(world.now, this.id, why)
    host.crash()
    this.disk.crash()
    this.finish(isClosed ? "down" : "stopped")
  }

  private finish(condition: Condition): void {
    this.run = null
    this.condition = condition
    this.parts.view.ended(this.id)
    this.onEnd(this)
    const { startsAgain } = this
    this.startsAgain = false
    if (startsAgain) this.start()
  }
}
