/** Wakes the tickers of one store handle, with one timer, and one watch for each prefix of their records. */
import { Effect, type Fiber, FiberSet, Latch, type Scope, Semaphore } from "effect"
import type { DistKv } from "../../DistKv.ts"
import type { ServiceError } from "../../DistKvError.ts"
import type { WatchMessage } from "../../DistKvWatch.ts"
import { keepWatching } from "../../recipes/Outages.ts"
import { PerStore } from "../../recipes/PerStore.ts"
import { type Alarm, stopSkipsAt } from "../../TimeSkips.ts"
import { findEventKey } from "../JobWatches.ts"
import { wallTime } from "../Layout.ts"

interface Watch {
  /** By the keys of their records. */
  readonly latches: Map<string, Set<Latch.Latch>>
  readonly fiber: Fiber.Fiber<unknown>
}

/** The wall clock may jump during a sleep. */
const longestSleepMs = 30_000
const pauseAfterRefusalMs = 30_000
const maxActiveTickers = 32

export class Wakeups implements Alarm {
  /** Tickers call the store with a permit, so that thousands do not flood it at one instant or during an outage. */
  readonly permits: Semaphore.Semaphore = Semaphore.makeUnsafe(maxActiveTickers)
  private readonly kv: DistKv["Service"]
  private readonly fork: (effect: Effect.Effect<unknown>) => Fiber.Fiber<unknown>
  private readonly sleeps = new Map<Latch.Latch, { readonly from: number; readonly until: number }>()
  private readonly hasEarlierSleep = Latch.makeUnsafe()
  private timerEndsAt = Infinity
  /** By the prefix of the records, which ends with a slash, or by the key of one. */
  private readonly watches = new Map<string, Watch>()
  /** The prefixes of which the credential reaches only a part. */
  private readonly forbidden = new Set<string>()

  constructor(kv: DistKv["Service"], fork: Wakeups["fork"]) {
    this.kv = kv
    this.fork = (effect) => fork(Effect.raceFirst(Effect.exit(kv.stopped), effect))
    this.fork(stopSkipsAt(this, Effect.forever(Effect.flatMap(wallTime, (now) => this.runTimer(now)))))
  }

  get dueAt(): number {
    return [...this.sleeps.values()].reduce((first, { until }) => Math.min(first, until), Infinity)
  }

  /** Waits for the latch, which is opened when the wall clock reaches `until`, or has jumped to before `from`. */
  sleep(latch: Latch.Latch, from: number, until: number): Effect.Effect<void> {
    return Effect.suspend(() => {
      this.sleeps.set(latch, { from, until })
      if (until < this.timerEndsAt) this.hasEarlierSleep.openUnsafe()
      return latch.await
    }).pipe(Effect.ensuring(Effect.sync(() => this.sleeps.delete(latch))))
  }

  /** Opens the latch whenever the record with this key or its `declared` entries may have changed. */
  subscribe(key: string, latch: Latch.Latch): void {
    const name = this.findName(key)
    const watch: Watch = this.watches.get(name) ?? { latches: new Map(), fiber: this.fork(this.follow(name)) }
    watch.latches.set(key, (watch.latches.get(key) ?? new Set()).add(latch))
    this.watches.set(name, watch)
  }

  unsubscribe(key: string, latch: Latch.Latch): void {
    const name = this.findName(key)
    const watch = this.watches.get(name)
    const latches = watch?.latches.get(key)
    if (watch === undefined || latches?.delete(latch) !== true) return
    if (latches.size === 0) watch.latches.delete(key)
    if (watch.latches.size > 0) return
    this.watches.delete(name)
    watch.fiber.interruptUnsafe()
  }

  private runTimer(now: number): Effect.Effect<unknown> {
    const ended = [...this.sleeps].filter(([, { from, until }]) => until <= now || now < from)
    for (const [latch] of ended) this.sleeps.delete(latch)
    this.hasEarlierSleep.closeUnsafe()
    this.timerEndsAt = Math.min(this.dueAt, now + longestSleepMs)
    for (const [latch] of ended.toSorted(([, a], [, b]) => a.until - b.until)) latch.openUnsafe()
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
    const latches = this.watches.get(name)?.latches
    for (const key of message.events.map(findEventKey)) {
      const found = latches?.get(key) ?? latches?.get(key.replace(/\/declared\/[^/]*$/, ""))
      for (const latch of found ?? []) latch.openUnsafe()
    }
  }

  private wakeAll(name: string): void {
    for (const latches of this.watches.get(name)?.latches.values() ?? []) for (const one of latches) one.openUnsafe()
  }

  /** Without a watch, the tickers read their records. If they are refused too, they report it. */
  private fail(name: string, error: ServiceError): void {
    const watch = this.watches.get(name)
    const isTooWide = error._tag === "InvalidRequest" && error.denied === "Forbidden" && name.endsWith("/")
    if (!isTooWide || watch === undefined) return this.wakeAll(name)
    this.forbidden.add(name)
    this.watches.delete(name)
    for (const [key, latches] of watch.latches) for (const latch of latches) this.subscribe(key, latch)
    watch.fiber.interruptUnsafe()
  }
}

const shared = new PerStore<null, Wakeups>()

export const acquireWakeups = (kv: DistKv["Service"]): Effect.Effect<Wakeups, never, Scope.Scope> =>
  shared.acquire(kv, null, Effect.map(FiberSet.makeRuntime(), (fork) => new Wakeups(kv, fork)))
