/**
 * Deletes the failed jobs of a queue after `keepFailed`. Their TTL does that too, but it does not cover a `keepFailed`
 * that was lowered, or jobs that are stored without a TTL. It makes no calls while the queue has none, and is
 * idle.
 */
import { Effect, type Fiber } from "effect"
import { forget } from "../inspection/Settled.ts"
import type { QueueListener } from "../JobWatches.ts"
import { type StoredQueue, wallTime } from "../Layout.ts"
import type { QueueTerms } from "../Options.ts"
import { keepTrying } from "./Completer.ts"
import type { Engine } from "./Engine.ts"

const pauseMs = { least: 1000, most: 3_600_000, afterRefusal: 60_000 }

/** It runs from its construction until `stop`. */
export class Cleanup implements QueueListener {
  private readonly queue: StoredQueue
  private readonly keptMs: number
  private readonly engine: Engine
  private readonly unsubscribe: () => void
  private fiber: Fiber.Fiber<unknown> | null = null
  /** A job may have failed up to this revision. */
  private changedAt = 0

  constructor(queue: StoredQueue, terms: QueueTerms, engine: Engine) {
    this.queue = queue
    this.keptMs = Math.max(terms.keepFailed, terms.remember)
    this.engine = engine
    this.unsubscribe = engine.watches.subscribe(queue, this)
    this.onStart(0)
  }

  onStart(revision: number): void {
    this.changedAt = revision
    this.fiber ??= this.engine.fork(Effect.andThen(Effect.yieldNow, this.sweep()))
  }

  onChanges(_: unknown, revision: number): void {
    this.changedAt = revision
    this.fiber ??= this.engine.fork(this.sweepLater())
  }

  onFailure(): void {
    this.onChanges([], this.changedAt)
  }

  stop(): void {
    this.unsubscribe()
    this.fiber?.interruptUnsafe()
  }

  private sweepLater(): Effect.Effect<void> {
    const pause = Effect.sleep(Math.min(pauseMs.most, Math.max(pauseMs.least, this.keptMs / 10)))
    return Effect.flatMap(pause, () => this.sweep())
  }

  private sweep(): Effect.Effect<void> {
    const { keptMs, queue } = this
    const attempt = Effect.gen(function*() {
      const page = yield* queue.kv.list({ prefix: `${queue.settled}failed/`, limit: 1, keysOnly: true })
      if (page.entries.length > 0) yield* forget(queue, "failed", (yield* wallTime) - keptMs)
      return page
    })
    return Effect.flatMap(keepTrying(queue, "delete old failed jobs", attempt, pauseMs.afterRefusal), (page) => {
      if (page.entries.length > 0 || page.revision < this.changedAt) return this.sweepLater()
      this.fiber = null
      return Effect.void
    })
  }
}
