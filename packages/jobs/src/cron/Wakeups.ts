/** Wakes the tickers of one store handle, with one timer, and one watch for each prefix of their records. */
import type { DistKv, ServiceError, WatchMessage } from "@distkv/core/internal/contract"
import { type Alarm, keepWatching, limitSleep, PerStore, stopSkipsAt } from "@distkv/core/internal/jobs"
import { Cause, type Clock, Effect, type Fiber, FiberSet, Latch, type Scope, Semaphore } from "effect"
import { findEventKey } from "../JobWatches.ts"
import { readWallTime } from "../Layout.ts"

export interface Sleeper {
  /** It is woken when the wall clock reaches `dueAt`, or has jumped to before `viewedAt`. */
  readonly dueAt: number
  readonly viewedAt: number
  /** Must not call `Wakeups` in the same turn. */
  wake(): void
}

interface Watch {
  /** By the keys of their records. */
  readonly sleepers: Map<string, Set<Sleeper>>
  readonly fiber: Fiber.Fiber<unknown>
}

/** The wall clock may jump during a sleep. */
const longestSleepMs = 30_000
const pauseAfterRefusalMs = 30_000
const maxActiveTickers = 32

const logDefect = (defect: unknown): Effect.Effect<void> => Effect.logError("a schedule has failed", Cause.die(defect))

export class Wakeups implements Alarm {
  /** Tickers call the store with a permit, so that thousands do not flood it at one instant or during an outage. */
  readonly permits: Semaphore.Semaphore = Semaphore.makeUnsafe(maxActiveTickers)
  private readonly kv: DistKv["Service"]
  /** The effect ends with the store, or with its last schedule. */
  readonly fork: (effect: Effect.Effect<unknown>) => Fiber.Fiber<unknown>
  private readonly sleeping = new Set<Sleeper>()
  private readonly hasEarlierSleep = Latch.makeUnsafe()
  private timerEndsAt = Infinity
  /** By the prefix of the records, which ends with a slash, or by the key of one. */
  private readonly watches = new Map<string, Watch>()
  /** The prefixes of which the credential reaches only a part. */
  private readonly forbidden = new Set<string>()

  constructor(kv: DistKv["Service"], fork: Wakeups["fork"]) {
    this.kv = kv
    this.fork = (effect) => fork(Effect.raceFirst(Effect.exit(kv.stopped), Effect.tapDefect(effect, logDefect)))
    this.fork(stopSkipsAt(this, Effect.forever(Effect.clockWith((clock) => this.runTimer(clock)))))
  }

  get dueAt(): number {
    return [...this.sleeping].reduce((first, { dueAt }) => Math.min(first, dueAt), Infinity)
  }

  /** Call it whenever a sleeper has chosen its times. */
  setTimer(sleeper: Sleeper): void {
    this.sleeping.add(sleeper)
    if (sleeper.dueAt < this.timerEndsAt) this.hasEarlierSleep.openUnsafe()
  }

  /** Wakes the sleeper whenever the record with this key or its `declared` entries may have changed. */
  subscribe(key: string, sleeper: Sleeper): void {
    const name = this.findName(key)
    const watch: Watch = this.watches.get(name) ?? { sleepers: new Map(), fiber: this.fork(this.follow(name)) }
    watch.sleepers.set(key, (watch.sleepers.get(key) ?? new Set()).add(sleeper))
    this.watches.set(name, watch)
  }

  unsubscribe(key: string, sleeper: Sleeper): void {
    this.sleeping.delete(sleeper)
    const name = this.findName(key)
    const watch = this.watches.get(name)
    const sleepers = watch?.sleepers.get(key)
    if (watch === undefined || sleepers?.delete(sleeper) !== true) return
    if (sleepers.size === 0) watch.sleepers.delete(key)
    if (watch.sleepers.size > 0) return
    this.watches.delete(name)
    watch.fiber.interruptUnsafe()
  }

  private runTimer(clock: Clock.Clock): Effect.Effect<unknown> {
    const now = readWallTime(clock)
    const ended = [...this.sleeping].filter(({ dueAt, viewedAt }) => dueAt <= now || now < viewedAt)
    for (const sleeper of ended.toSorted((a, b) => a.dueAt - b.dueAt)) {
      this.sleeping.delete(sleeper)
      sleeper.wake()
    }
    this.hasEarlierSleep.closeUnsafe()
    this.timerEndsAt = Math.min(this.dueAt, now + limitSleep(clock, longestSleepMs))
    return Effect.timeoutOption(this.hasEarlierSleep.await, this.timerEndsAt - now)
  }

  private findName(key: string): string {
    const prefix = key.slice(0, key.lastIndexOf("/") + 1)
    return this.forbidden.has(prefix) ? key : prefix
  }

  private follow(name: string): Effect.Effect<void> {
    const range = name.endsWith("/") ? { prefix: name } : { from: name, to: `${name}/declared0` }
    return Effect.yieldNow.pipe(
      Effect.andThen(keepWatching(this.kv, range, (message) => Effect.sync(() => this.deliver(name, message)))),
      Effect.catch((error) => Effect.sync(() => this.fail(name, error))),
      Effect.andThen(Effect.sleep(pauseAfterRefusalMs)),
      Effect.forever
    )
  }

  private deliver(name: string, message: WatchMessage): void {
    if (message._tag === "Started") this.wakeAll(name)
    if (message._tag !== "Changes") return
    const sleepers = this.watches.get(name)?.sleepers
    for (const key of message.events.map(findEventKey)) {
      const found = sleepers?.get(key) ?? sleepers?.get(key.replace(/\/declared\/[^/]*$/, ""))
      for (const sleeper of found ?? []) sleeper.wake()
    }
  }

  private wakeAll(name: string): void {
    for (const sleepers of this.watches.get(name)?.sleepers.values() ?? []) for (const one of sleepers) one.wake()
  }

  /** Without a watch, the tickers read their records. If they are refused too, they report it. */
  private fail(name: string, error: ServiceError): void {
    const watch = this.watches.get(name)
    const isTooWide = error._tag === "InvalidRequest" && error.denied === "Forbidden" && name.endsWith("/")
    if (!isTooWide || watch === undefined) return this.wakeAll(name)
    this.forbidden.add(name)
    this.watches.delete(name)
    for (const [key, sleepers] of watch.sleepers) for (const sleeper of sleepers) this.subscribe(key, sleeper)
    watch.fiber.interruptUnsafe()
  }
}

const shared = new PerStore<null, Wakeups>()

export const acquireWakeups = (kv: DistKv["Service"]): Effect.Effect<Wakeups, never, Scope.Scope> =>
  shared.acquire(kv, null, Effect.map(FiberSet.makeRuntime(), (fork) => new Wakeups(kv, fork)))
