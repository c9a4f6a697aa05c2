/**
 * A simulated computer, with its scheduler, wall clock, monotonic clock, randomness and power switch.
 *
 * `crash` cuts the power: all fibers disappear immediately, without finalisers. `pause` suspends the processor while
 * clocks and the world continue. Events in the meantime are queued, expired timers before messages.
 */
import { LockHolder } from "@distkv/core"
import { RunningNodes } from "@distkv/core/internal/simulator"
import { Clock, Context, Duration, Effect, type Fiber, Logger, Random, Scheduler } from "effect"
import { SecureRandom, WebCrypto } from "effect/crypto"
import { CrashTrap } from "./CrashPoint.ts"
import type { Prng } from "./Prng.ts"
import type { SimWorld } from "./SimWorld.ts"

export interface SimHostOptions {
  /** Offset of the wall clock, in milliseconds. */
  readonly wallOffsetMs?: number | undefined
  /** The monotonic clock's value at the start of the world, in milliseconds. */
  readonly monotonicOffsetMs?: number | undefined
  /** Speed of the clocks relative to the world's time. */
  readonly rate?: number | undefined
}

/** 2026-01-01, for realistic wall-clock times. */
const epochMs = 1_767_225_600_000

/** Shorter work, in milliseconds, is ignored: simulating it would cost more than it could reveal. */
const minWorkMs = 1

export class SimHost {
  readonly label: string
  readonly world: SimWorld
  readonly random: Prng
  /** The services of this host's fibers: scheduler, clock, randomness. */
  readonly context: Context.Context<never>
  readonly clock: Clock.Clock
  /** A crash in the middle of a task does not end that task. Clients must ignore what they get in the rest of it. */
  isDead = false
  isPaused = false
  /** The world's times of the latest pause. `until` is null while it lasts. */
  lastPause: { readonly since: number; until: number | null } | null = null
  /** The crash point at which this host will lose power. */
  readonly trap = new CrashTrap()
  /** True while the current task is still busy. */
  private isBusy = false
  private workMs = 0
  private stallIn = 0
  private stallMs = 0
  private wallOffsetMs: number
  private readonly monotonicOffsetMs: number
  /** The speed of its clocks relative to the world's time. */
  readonly rate: number
  private preemptAfter: number
  private pausedSince: number | null = null
  private pausedMs = 0
  private heldTimers: Array<() => void> = []
  private heldTasks: Array<() => void> = []
  private heldArrivals: Array<() => void> = []

  constructor(world: SimWorld, label: string, random: Prng, options?: SimHostOptions) {
    this.world = world
    this.label = label
    this.random = random
    this.wallOffsetMs = epochMs + (options?.wallOffsetMs ?? 0)
    this.monotonicOffsetMs = options?.monotonicOffsetMs ?? 0
    this.rate = options?.rate ?? 1
    this.preemptAfter = 2048
    this.clock = this.makeClock()
    const crypto = seededCrypto(random.fork("crypto"))
    this.context = Context.empty().pipe(
      Context.add(Clock.Clock, this.clock),
      Context.add(RunningNodes, new Set()),
      Context.add(Scheduler.Scheduler, this.makeScheduler()),
      Context.add(Random.Random, random.fork("effects")),
      Context.add(Logger.CurrentLoggers, new Set([this.makeLogger()])),
      Context.add(LockHolder, { host: label, pid: 1 }),
      Context.add(WebCrypto.WebCrypto, crypto),
      Context.add(SecureRandom.SecureRandom, SecureRandom.make((size) => crypto.getRandomValues(new Uint8Array(size))))
    )
  }

  /** True if tasks, timers and arrivals must wait. */
  get isHeld(): boolean {
    return this.isPaused || this.isBusy
  }

  /** Local milliseconds on the monotonic clock. */
  get monotonicMs(): number {
    return this.monotonicOffsetMs + this.world.now * this.rate
  }

  /** Local running time without pauses, in milliseconds. */
  get runningMs(): number {
    const current = this.pausedSince === null ? 0 : this.world.now - this.pausedSince
    return this.monotonicMs - (this.pausedMs + current) * this.rate
  }

  /** Starts an effect on this host. */
  fork<A, E, R>(effect: Effect.Effect<A, E, R>, services?: Context.Context<R>): Fiber.Fiber<A, E> {
    const context = services === undefined ? this.context : Context.merge(services, this.context)
    const fiber = Effect.runForkWith(context as Context.Context<R>)(effect)
    this.world.drain()
    return fiber
  }

  /**
   * Calls `action` after this many world milliseconds, unless this host has crashed. Delayed while the host is paused.
   */
  after(ms: number, action: () => void): { cancel: () => void } {
    const timer = this.world.after(ms, () => this.timerFired(action))
    return { cancel: () => void (timer.fire = undefined) }
  }

  /** Handles an external event, such as a message or a completed write: immediately, or in order after a pause. */
  arrive(action: () => void): void {
    if (this.isDead) return
    if (this.isHeld) this.heldArrivals.push(action)
    else this.run(action)
  }

  /** Runs a task of this host now. */
  run(task: () => void): void {
    task()
    if (this.workMs > 0) this.finishWork()
    if (this.stallIn === 0 || --this.stallIn > 0 || this.isPaused) return
    this.pause()
    this.world.after(this.stallMs, () => this.resume())
  }

  /** Extends the current task by this many milliseconds, during which this host does nothing else. */
  work(ms: number): void {
    this.workMs += ms
  }

  private finishWork(): void {
    const ms = this.workMs
    this.workMs = 0
    if (ms < minWorkMs) return
    this.isBusy = true
    this.world.after(ms, () => {
      this.isBusy = false
      this.release()
    })
  }

  /** Pauses for `ms` after `tasks` more tasks, possibly between two that belong together. */
  stall(tasks: number, ms: number): void {
    this.stallIn = tasks
    this.stallMs = ms
  }

  /** Queues a task until the end of the pause. */
  hold(task: () => void): void {
    this.heldTasks.push(task)
  }

  crash(): void {
    this.isDead = true
    this.heldTimers = []
    this.heldTasks = []
    this.heldArrivals = []
  }

  pause(): void {
    if (this.isPaused) return
    this.isPaused = true
    this.pausedSince = this.world.now
    this.lastPause = { since: this.world.now, until: null }
  }

  /** Ends the pause. Runs the interrupted tasks, then the expired timers, then the queued arrivals in order. */
  resume(): void {
    if (!this.isPaused || this.isDead) return
    this.isPaused = false
    if (this.pausedSince !== null) this.pausedMs += this.world.now - this.pausedSince
    this.pausedSince = null
    if (this.lastPause !== null) this.lastPause.until = this.world.now
    this.release()
  }

  /** Runs everything that was queued. */
  private release(): void {
    if (this.isHeld || this.isDead) return
    const arrivals = this.heldArrivals
    for (const task of [...this.heldTasks, ...this.heldTimers]) this.world.schedule(this, task)
    if (arrivals.length > 0) this.world.schedule(this, () => arrivals.forEach((action) => action()))
    this.heldTasks = []
    this.heldTimers = []
    this.heldArrivals = []
    this.world.drain()
  }

  /** Changes the wall clock only, not the monotonic clock. */
  jumpWallClock(ms: number): void {
    this.wallOffsetMs += ms
  }

  private timerFired(action: () => void): void {
    if (this.isDead) return
    if (this.isHeld) this.heldTimers.push(action)
    else this.run(action)
  }

  /** Writes the programs' logs to the timeline. */
  private makeLogger(): Logger.Logger<unknown, void> {
    return Logger.make(({ logLevel, message }) => {
      const parts = Array.isArray(message) ? message : [message]
      const text = parts.map((part) => typeof part === "string" ? part : JSON.stringify(part)).join(" ")
      this.world.timeline.record(this.world.now, this.label, `${logLevel}: ${text}`)
    })
  }

  private makeScheduler(): Scheduler.Scheduler {
    const dispatcher: Scheduler.SchedulerDispatcher = {
      scheduleTask: (task) => this.world.schedule(this, task),
      flush: () => this.world.drain()
    }
    return {
      executionMode: "async",
      shouldYield: (fiber) => {
        if (fiber.currentOpCount < this.preemptAfter) return false
        this.preemptAfter = this.world.nextPreemption()
        return true
      },
      makeDispatcher: () => dispatcher
    }
  }

  private makeClock(): Clock.Clock {
    const wall = () => this.wallOffsetMs + this.world.now * this.rate
    const wholeMillis = (): number => Math.floor(wall())
    const nanos = (ms: number) => BigInt(Math.round(ms * 1000)) * 1000n
    return {
      currentTimeMillisUnsafe: wholeMillis,
      currentTimeMillis: Effect.sync(wholeMillis),
      currentTimeNanosUnsafe: () => nanos(wall()),
      currentTimeNanos: Effect.sync(() => nanos(wall())),
      monotonicTimeNanosUnsafe: () => nanos(this.monotonicMs),
      monotonicTimeNanos: Effect.sync(() => nanos(this.monotonicMs)),
      sleep: (duration) => {
        const ms = Duration.toMillis(duration)
        if (ms <= 0) return Effect.yieldNow
        if (!Number.isFinite(ms)) return Effect.never
        return Effect.callback<void>((resume) => {
          const timer = this.after(ms / this.rate, () => resume(Effect.void))
          return Effect.sync(timer.cancel)
        })
      }
    }
  }
}

/** A `crypto` object with random bytes from the seed. Simulated programs need nothing else of it. */
const seededCrypto = (random: Prng): Parameters<typeof WebCrypto.layer>[0] => ({
  getRandomValues: <T extends ArrayBufferView | null>(array: T): T => {
    if (array !== null) {
      const bytes = new Uint8Array(array.buffer, array.byteOffset, array.byteLength)
      for (let i = 0; i < bytes.length; i++) bytes[i] = random.bits() & 0xff
    }
    return array
  },
  randomUUID: () => {
    throw new Error("a simulated program draws its ids from effect/crypto/SecureRandom")
  },
  subtle: globalThis.crypto.subtle
})
