/** One watch, over the life of several connections. It goes on at another node if its node is lost or has no leader. */
import {
  Compacted,
  defaultTimeoutMs,
  type Entry,
  monotonicNow,
  type Revision,
  type WatchMessage,
  type WatchOptions,
  type WatchRange
} from "@distkv/core/internal/contract"
import { Effect, type Scope, Stream } from "effect"
import type { Failure, Link, OpenWatch } from "../calls/Link.ts"
import { Unreachable } from "../calls/Unreachable.ts"
import type { Chooser } from "../choice/Chooser.ts"
import type { Probed } from "../choice/Job.ts"
import { isTransient } from "../choice/Verdicts.ts"
import type { Outage } from "./Outage.ts"
import { openStream } from "./Requests.ts"
import { readResumed } from "./ResumedRange.ts"

type Messages = Stream.Stream<WatchMessage, Failure>

/** The bounds of the pause between connections that bring nothing. */
const firstPauseMs = 50
const mostPauseMs = 1000
/** A watch that has not begun fails after this many of them, like any other call. */
const firstConnections = 3

class ResumedWatch<L extends Link & Probed> {
  readonly #chooser: Chooser<L>
  readonly #outage: Outage
  readonly #range: WatchRange
  readonly #options: WatchOptions
  /** The revision at which the changes go on; null until that is known. */
  #since: number | null
  #hasStarted = false
  /** The pages of entries so far: their revision, and the last key. */
  #present: { readonly revision: Revision; readonly after: string | undefined } | null = null
  /** The cluster to which the revisions belong. */
  #clusterId: string | undefined
  /** The revision of the latest changes or progress. */
  #reached = 0
  /** The link of the open stream. */
  #link: L | null = null
  /** The failures since the watch last advanced, and the time of the first. */
  #failures = 0
  #failedAt = 0
  #wasRefused = false

  constructor(chooser: Chooser<L>, outage: Outage, range: WatchRange, options: WatchOptions) {
    this.#chooser = chooser
    this.#outage = outage
    this.#range = range
    this.#options = options
    this.#since = options.sinceRevision ?? null
  }

  get #hasBegun(): boolean {
    return this.#hasStarted || this.#present !== null
  }

  /** The messages until a failure, of which only a final one is passed on. To be called again for the rest. */
  next(): Messages {
    const messages = this.#present !== null && !this.#hasStarted ? this.#readRestOfPresent() : this.#readChanges()
    return Stream.catch(messages, (failure) => Stream.fromEffectDrain(this.#recover(failure)))
  }

  #recover(failure: Failure): Effect.Effect<void, Failure> {
    const link = this.#link
    this.#link = null
    if (link !== null) this.#chooser.blame(link)
    const failures = ++this.#failures
    if (!this.#hasBegun && (link === null || failures >= firstConnections)) return Effect.fail(failure)
    if (this.#chooser.isClosed) return failure._tag === "Shutdown" ? Effect.fail(failure) : Effect.void
    if (!isTransient(failure)) {
      // Another node, or a token that is read again, may get further than the open stream did.
      if (link === null || this.#wasRefused) return Effect.fail(failure)
      this.#wasRefused = true
    }
    return Effect.flatMap(monotonicNow, (now) => {
      if (failures === 1) this.#failedAt = now
      const pauseMs = failures === 1 ? 0 : Math.min(mostPauseMs, firstPauseMs * 2 ** (failures - 2))
      return pauseMs === 0
        ? Effect.void
        : Effect.andThen(this.#outage.report(now, now - this.#failedAt, failure), Effect.sleep(pauseMs))
    })
  }

  /** The messages until this connection ends. */
  #readChanges(): Messages {
    const opened = openStream(this.#chooser, {
      kind: "read",
      needsLeader: true,
      timeoutMs: defaultTimeoutMs,
      asksAll: true,
      isPinned: false,
      begin: (link) => this.#begin(link)
    })
    return Stream.unwrap(Effect.map(opened, ([{ clusterId, messages }, link]) => {
      this.#link = link
      if (!this.#hasBegun || this.#clusterId === undefined) this.#clusterId = clusterId
      const taken = Stream.filter(messages, (message) => this.#take(message))
      return this.#outage.isReported ? Stream.concat(Stream.fromEffectDrain(this.#outage.end()), taken) : taken
    }))
  }

  #begin(link: L): Effect.Effect<OpenWatch, Failure, Scope.Scope> {
    const since = this.#since
    const options = since === null ? this.#options : { ...this.#options, initial: undefined, sinceRevision: since }
    return Effect.flatMap(link.watch(this.#range, options), (watch): Effect.Effect<OpenWatch, Failure> => {
      const known = this.#hasBegun ? this.#clusterId : undefined
      if (known === undefined || watch.clusterId === known) return Effect.succeed(watch)
      // A restored or new cluster has another history, even if its revisions are lower.
      return Effect.fail(
        watch.clusterId === undefined
          ? new Unreachable({ message: `${link.url} is in no cluster` })
          : new Compacted({ compactRevision: watch.revision })
      )
    })
  }

  #advance(): void {
    this.#failures = 0
    this.#wasRefused = false
  }

  /** Takes note of the place. Returns false for a message that the caller has not asked for. */
  #take(message: WatchMessage): boolean {
    const { _tag, revision } = message
    // A node may fail right after each beginning.
    if (_tag !== "Started" || !this.#hasStarted) this.#advance()
    if (_tag === "Present") {
      this.#present = { revision, after: message.entries.at(-1)?.key ?? this.#present?.after }
      return true
    }
    if (_tag === "Started") {
      const isFirst = !this.#hasStarted
      this.#hasStarted = true
      this.#since ??= revision + 1
      return isFirst
    }
    this.#since = Math.max(this.#since ?? 0, revision + 1)
    // A node that lags behind the previous one reports its own revision.
    if (_tag === "Progress" && revision < this.#reached) return false
    this.#reached = revision
    return _tag === "Changes" || this.#options.progress !== undefined
  }

  /** The connection was lost among the pages of entries. The rest is read as of the same revision. */
  #readRestOfPresent(): Messages {
    const { after, revision } = this.#present!
    const { all: _, key, ...range } = this.#range
    const rest = key === undefined
      ? readResumed(this.#chooser, { ...range, after, atRevision: revision })
      : Stream.empty
    const pages = Stream.mapArray(rest, (entries: readonly [Entry, ...Array<Entry>]): readonly [WatchMessage] => {
      this.#advance()
      this.#present = { revision, after: entries.at(-1)!.key }
      return [{ _tag: "Present", revision, entries }]
    })
    const started = Stream.suspend((): Messages => {
      this.#hasStarted = true
      this.#since = revision + 1
      return Stream.make({ _tag: "Started", revision } as const)
    })
    return Stream.concat(pages, started)
  }
}

export const watchResumed = <L extends Link & Probed>(
  chooser: Chooser<L>,
  outage: Outage,
  range: WatchRange,
  options: WatchOptions
): Messages =>
  Stream.suspend(() => {
    const watch = new ResumedWatch(chooser, outage, range, options)
    return Stream.forever(Stream.suspend(() => watch.next()))
  })
