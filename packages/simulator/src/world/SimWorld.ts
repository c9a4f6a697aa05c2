/**
 * A simulated world: its time, one list of runnable tasks for all fibers, and the seed of everything that may vary.
 *
 * A run is synchronous, without real timers, microtasks or I/O. It is a function of its seed (and of the program and
 * the effect version, since yields are counted in operations), so a seed repeats a run on any machine. With `fuzz`, the
 * next runnable task is random, and fibers are preempted at random operations.
 */
import type { Effect } from "effect"
import { makePrng, type Prng } from "./Prng.ts"
import { SimHost, type SimHostOptions } from "./SimHost.ts"
import { Timeline } from "./Timeline.ts"
import { type Timer, TimerHeap } from "./TimerHeap.ts"

/** A violation of an invariant. The first one ends a run. */
export interface Violation {
  /** The invariant's id, `I1` and so on, or the name of another check. */
  readonly invariant: string
  readonly message: string
  /** Simulated milliseconds since the start. */
  readonly at: number
}

export interface SimWorldOptions {
  readonly seed: number
  /** Runs fibers in random order, derived from the seed. */
  readonly fuzz?: boolean | undefined
  /** With `fuzz`: the mean number of operations after which a fiber is preempted. 0 means effect's default of 2,048. */
  readonly preemptEvery?: number | undefined
  /** Number of events that the timeline keeps (default: 400). */
  readonly events?: number | undefined
  /** Factor by which applying commands is slower than on a normal machine (default: 1). */
  readonly slowness?: number | undefined
}

/** Maximum number of tasks at one instant. More are treated as an endless loop. */
const maxTasksPerInstant = 500_000

/** Duration of a task, in milliseconds. Almost zero, but a fiber that yields until a later time must make progress. */
const taskMs = 0.0002

export class SimWorld {
  readonly seed: number
  readonly random: Prng
  readonly timeline: Timeline
  readonly violations: Array<Violation> = []
  readonly slowness: number
  /** The host for effects of the test, which belong to no node. */
  readonly root: SimHost
  /** Number of tasks run. */
  steps = 0
  /** Simulated milliseconds since the start. */
  now = 0
  private readonly timers = new TimerHeap()
  private readonly order: Prng
  private readonly fuzz: boolean
  private readonly preemptEvery: number
  private ready: Array<() => void> = []
  private owners: Array<SimHost> = []
  private head = 0
  private draining = false
  /** True if timers run after the current tasks. */
  private inRun = false

  constructor(options: SimWorldOptions) {
    this.seed = options.seed
    this.timeline = new Timeline(options.events)
    this.slowness = options.slowness ?? 1
    this.random = makePrng(options.seed)
    this.order = this.random.fork("order")
    this.fuzz = options.fuzz ?? false
    this.preemptEvery = this.fuzz ? options.preemptEvery ?? 0 : 0
    this.root = this.host("root")
  }

  /** Creates a computer with its own clocks. `stream` distinguishes computers with the same label. */
  host(label: string, options?: SimHostOptions, stream = ""): SimHost {
    return new SimHost(this, label, this.random.fork(`host ${label} ${stream}`), options)
  }

  /** Calls `action` after this many milliseconds, independently of all nodes. */
  after(ms: number, action: () => void): Timer {
    return this.timers.push(this.now + Math.max(0, ms), action)
  }

  /** Adds a runnable task. */
  schedule(owner: SimHost, task: () => void): void {
    this.ready.push(task)
    this.owners.push(owner)
  }

  /** The number of operations until the next preemption. */
  nextPreemption(): number {
    return this.preemptEvery === 0 ? 2048 : 1 + Math.floor(this.order.exponential(this.preemptEvery))
  }

  /** Records a violation. The caller continues, and the world stops afterwards. */
  violate(invariant: string, message: string): void {
    this.violations.push({ invariant, message, at: this.now })
    this.timeline.record(this.now, null, `VIOLATION ${invariant}: ${message}`)
  }

  /** Runs until the given instant, or until the first violation. */
  runUntil(instant: number): void {
    this.runWhile(instant, () => true)
  }

  /** Runs for this many milliseconds, or until the first violation. */
  run(ms: number): void {
    this.runUntil(this.now + ms)
  }

  /**
   * Runs while `pending` is true, at most until `instant`. Returns true if `pending` has become false. `pending` is
   * called between events, never during a task.
   */
  runWhile(instant: number, pending: () => boolean): boolean {
    const outer = this.inRun
    this.inRun = true
    this.advance(instant, pending)
    this.inRun = outer
    return !pending()
  }

  /** Runs an effect on a host of this world for at most `limitMs`, and returns its exit. */
  runEffect<A, E>(effect: Effect.Effect<A, E>, limitMs: number, host: SimHost = this.root) {
    const fiber = host.fork(effect)
    this.runWhile(this.now + limitMs, () => fiber.pollUnsafe() === undefined)
    const exit = fiber.pollUnsafe()
    if (exit === undefined) fiber.interruptUnsafe()
    return exit
  }

  /**
   * Runs all tasks that can run at this instant. Has no effect if called during a task, because the loop continues
   * anyway.
   */
  drain(): void {
    if (this.draining) return
    this.draining = true
    let tasks = 0
    while (this.head < this.ready.length && this.violations.length === 0) {
      if (this.fuzz) this.shuffleNext()
      const task = this.ready[this.head]!
      const owner = this.owners[this.head]!
      this.head++
      if (owner.isDead) continue
      if (owner.isHeld) {
        owner.hold(task)
        continue
      }
      this.steps++
      if (++tasks > maxTasksPerInstant) {
        this.violate("endless loop", `more than ${maxTasksPerInstant} tasks at one instant; the last on ${owner.label}`)
      }
      owner.run(task)
      this.now += taskMs
      // Fibers that only yield must not block the world's timers.
      const timer = this.timers.top
      if (this.inRun && timer !== undefined && timer.at <= this.now) break
      if (this.head > 1024) this.compact()
    }
    if (this.violations.length === 0) this.compact()
    this.draining = false
  }

  private advance(instant: number, pending: () => boolean): void {
    this.drain()
    while (this.violations.length === 0 && pending()) {
      const next = this.timers.top
      if (next === undefined || next.at > instant) {
        this.now = Math.max(this.now, instant)
        return
      }
      this.timers.pop()
      const fire = next.fire
      if (fire === undefined) continue
      next.fire = undefined
      this.now = Math.max(this.now, next.at)
      fire()
      this.drain()
    }
  }

  private shuffleNext(): void {
    const waiting = this.ready.length - this.head
    if (waiting < 2) return
    const other = this.head + (this.order.bits() % waiting)
    const task = this.ready[other]!
    const owner = this.owners[other]!
    this.ready[other] = this.ready[this.head]!
    this.owners[other] = this.owners[this.head]!
    this.ready[this.head] = task
    this.owners[this.head] = owner
    this.timeline.mix(other - this.head)
  }

  private compact(): void {
    this.ready = this.ready.slice(this.head)
    this.owners = this.owners.slice(this.head)
    this.head = 0
  }
}
