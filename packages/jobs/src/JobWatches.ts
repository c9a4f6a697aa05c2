/**
 * Tells the parts of a process of the changes in a queue. A store handle has one watch for each queue, and one for the
 * queues of all its schedules.
 */
import type { DistKv, ServiceError, WatchEvent, WatchMessage, WatchRange } from "@distkv/core/internal/contract"
import { keepWatching, PerStore } from "@distkv/core/internal/jobs"
import { Effect, type Fiber, FiberSet, type Scope } from "effect"
import type { StoredQueue } from "./Layout.ts"

/** A listener reads the queue after it has subscribed, and again after each `onStart`. */
export interface QueueListener {
  /** Changes of one revision. Only those of `claim`, `hung`, `paused` and `ready` are sure to come, maybe apart. */
  readonly onChanges: (events: ReadonlyArray<WatchEvent>, revision: number) => void
  /** The watch has begun, or begun again. Changes up to this revision may be missing. */
  readonly onStart: (revision: number) => void
  /** The watch is refused, or the store has stopped. After a refusal, it is tried again. */
  readonly onFailure: (error: ServiceError) => void
}

interface Watch {
  /** By the bases of their queues. */
  readonly listeners: Map<string, Set<QueueListener>>
  fibers: ReadonlyArray<Fiber.Fiber<unknown>>
}

const pauseAfterRefusalMs = 5000
/** Payloads lie between the watched keys. After one of this size, two watches leave them out, to save the traffic. */
const largePayloadBytes = 16 * 1024

export const findEventKey = (event: WatchEvent): string => event._tag === "Put" ? event.entry.key : event.key

const isLarge = (event: WatchEvent): boolean => event._tag === "Put" && event.entry.value.length > largePayloadBytes

export class JobWatches {
  private readonly kv: DistKv["Service"]
  private readonly fork: (effect: Effect.Effect<unknown>) => Fiber.Fiber<unknown>
  /** By the prefix of a queue, which ends with a slash, or the one that the queues of schedules share. */
  private readonly watches = new Map<string, Watch>()
  /** False once the credential has turned out to reach only some of those queues. */
  private mayShare = true

  constructor(kv: DistKv["Service"], fork: JobWatches["fork"]) {
    this.kv = kv
    this.fork = fork
  }

  /** Returns the function that ends the subscription. */
  subscribe({ base }: Pick<StoredQueue, "base">, listener: QueueListener): () => void {
    const name = this.findName(base)
    const watch: Watch = this.watches.get(name) ?? { listeners: new Map(), fibers: [] }
    watch.listeners.set(base, (watch.listeners.get(base) ?? new Set()).add(listener))
    if (!this.watches.has(name)) {
      this.watches.set(name, watch)
      const range = name.endsWith("/") ? { from: `${name}claim/`, to: `${name}ready0` } : { prefix: name }
      this.follow(name, watch, [range])
    }
    return () => this.unsubscribe(base, listener)
  }

  private findName(base: string): string {
    return (this.mayShare ? /^(.*cron%2F)[^/]+$/.exec(base)?.[1] : undefined) ?? `${base}/`
  }

  private unsubscribe(base: string, listener: QueueListener): void {
    const name = this.findName(base)
    const watch = this.watches.get(name)
    const listeners = watch?.listeners.get(base)
    if (watch === undefined || listeners?.delete(listener) !== true) return
    if (listeners.size === 0) watch.listeners.delete(base)
    if (watch.listeners.size > 0) return
    this.watches.delete(name)
    this.follow(name, watch, [])
  }

  /** Replaces the ranges that are watched. */
  private follow(name: string, watch: Watch, ranges: ReadonlyArray<WatchRange>): void {
    const { kv } = this
    for (const fiber of watch.fibers) fiber.interruptUnsafe()
    const stop = Effect.andThen(Effect.exit(kv.stopped), Effect.interrupt)
    watch.fibers = ranges.map((range) =>
      Effect.yieldNow.pipe(
        Effect.andThen(keepWatching(kv, range, (message) => Effect.sync(() => this.deliver(name, watch, message)))),
        Effect.catch((error) => Effect.sync(() => this.fail(name, watch, error))),
        Effect.andThen(Effect.raceFirst(stop, Effect.sleep(pauseAfterRefusalMs))),
        Effect.forever,
        this.fork
      )
    )
  }

  private deliver(name: string, watch: Watch, message: WatchMessage): void {
    if (message._tag === "Started") {
      for (const listeners of watch.listeners.values()) for (const one of listeners) one.onStart(message.revision)
    }
    if (message._tag !== "Changes") return
    const findBase = (key: string): string => key.slice(0, key.indexOf("/", name.length - 1))
    for (const [base, events] of Map.groupBy(message.events, (event) => findBase(findEventKey(event)))) {
      for (const listener of watch.listeners.get(base) ?? []) listener.onChanges(events, message.revision)
    }
    if (!name.endsWith("/") || watch.fibers.length !== 1 || !message.events.some(isLarge)) return
    this.follow(name, watch, [{ prefix: `${name}claim/` }, { from: `${name}hung/`, to: `${name}ready0` }])
  }

  private fail(name: string, watch: Watch, error: ServiceError): void {
    if (error._tag === "InvalidRequest" && error.denied === "Forbidden" && !name.endsWith("/")) {
      return this.stopSharing()
    }
    for (const listeners of watch.listeners.values()) for (const listener of listeners) listener.onFailure(error)
  }

  private stopSharing(): void {
    this.mayShare = false
    for (const [name, watch] of this.watches) {
      if (name.endsWith("/")) continue
      this.watches.delete(name)
      for (const [base, listeners] of watch.listeners) for (const one of listeners) this.subscribe({ base }, one)
      this.follow(name, watch, [])
    }
  }
}

const shared = new PerStore<null, JobWatches>()

export const acquireJobWatches = (kv: DistKv["Service"]): Effect.Effect<JobWatches, never, Scope.Scope> =>
  shared.acquire(kv, null, Effect.map(FiberSet.makeRuntime(), (fork) => new JobWatches(kv, fork)))
