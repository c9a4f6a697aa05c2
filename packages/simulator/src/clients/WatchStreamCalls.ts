/**
 * A client that has several watches on one stream, as a server has them, and asks for their progress (I42). Their
 * changes are compared with the log like those of other watches (I41).
 */
import { InvalidRequest } from "@distkv/core"
import {
  findNodeCalls,
  type NodeCalls,
  type ProgressMember,
  type Run,
  StreamProgress,
  type WatchFeed
} from "@distkv/core/internal/simulator"
import { Effect, type Scope, Stream } from "effect"
import type { AppliedHistory } from "../invariants/state/AppliedHistory.ts"
import type { Prng } from "../world/Prng.ts"
import type { ClientParts } from "./SimClient.ts"
import { changesAt, WatchCheck } from "./WatchCheck.ts"
import type { WatchPlace } from "./WatchPlaces.ts"

interface Member extends ProgressMember {
  readonly place: WatchPlace
  readonly check: WatchCheck
}

class WatchedStream {
  readonly progress: StreamProgress
  private readonly parts: ClientParts
  private readonly calls: NodeCalls
  private readonly applied: AppliedHistory
  private readonly random: Prng
  private readonly members = new Set<Member>()
  /** The highest revision that the stream has carried. */
  private carried = 0
  /** The node's revision at the oldest request without an answer. */
  private least: number | null = null
  /** The node's revision at the latest request. */
  private lastAsked = 0
  private isCatchingUp = false

  constructor(parts: ClientParts, applied: AppliedHistory, random: Prng, run: Run) {
    this.parts = parts
    this.calls = findNodeCalls(parts.kv)!
    this.applied = applied
    this.random = random
    const runCatchUp: Run = (effect) => {
      this.least ??= this.lastAsked
      this.isCatchingUp = true
      const fiber = run(effect)
      fiber.addObserver(() => void (this.isCatchingUp = false))
      return fiber
    }
    this.progress = new StreamProgress(runCatchUp, (revision) => this.checkAnswer(revision))
  }

  /** Begins a watch of the past, the present or the near future. It may be refused. */
  add(): Effect.Effect<void, never, Scope.Scope> {
    const { applied, parts, random } = this
    const present = parts.history.watches.modelOf(applied).moments.length
    const since = random.chance(0.4) ? 0 : Math.max(1, present + random.int(-40, 2))
    const place = { prefix: random.pick(["k", "m/", "", "none/"]), previous: random.chance(0.5), next: null, at: null }
    const options = { previous: place.previous, sinceRevision: since === 0 ? undefined : since }
    const served = { stream: this, isLocal: true, isRelayed: true, isFresh: true }
    const feed = this.calls.feed({ prefix: place.prefix }, options, served)
    if (feed instanceof InvalidRequest) return Effect.die(feed)
    const started = Stream.runForEach(
      feed.begin(),
      ({ revision }) =>
        Effect.sync(() => this.start(feed, since, { ...place, next: since === 0 ? revision + 1 : since }, revision))
    )
    return Effect.andThen(Effect.addFinalizer(() => Effect.sync(() => feed.close())), Effect.ignore(started))
  }

  request(): void {
    this.lastAsked = this.calls.summary().revision
    if (this.members.size > 0) this.least ??= this.lastAsked
    this.progress.request()
  }

  private start(feed: WatchFeed, since: number, place: WatchPlace, revision: number): void {
    const member = { feed, since, isHolding: false, place, check: new WatchCheck(this.parts, this.applied, place) }
    this.members.add(member)
    this.progress.add(member)
    this.carry(revision)
    this.ask(member)
  }

  private carry(revision: number): void {
    this.carried = Math.max(this.carried, revision)
    this.progress.noteSent(revision)
  }

  private ask(member: Member): void {
    const { parts: { host, pace }, random } = this
    member.feed.ask(() => {
      if (host.isDead) return
      const taken = member.feed.take()
      if ("_tag" in taken) {
        this.members.delete(member)
        return this.progress.remove(member)
      }
      for (const message of taken) {
        if (message._tag !== "Changes") continue
        member.check.take(message)
        this.carry(message.revision)
      }
      this.progress.noteAdvance(member)
      if (pace() !== null && random.chance(0.3)) host.after(random.exponential(100), () => this.ask(member))
      else this.ask(member)
    })
  }

  private checkAnswer(revision: number): void {
    const { history: { watches }, host, node } = this.parts
    if (host.isDead) return
    const violate = (what: string) => host.world.violate("I42", `a stream on ${node} has progress ${revision}, ${what}`)
    const model = watches.modelOf(this.applied)
    if (revision >= model.moments.length) return violate("which does not exist")
    if (revision < this.carried) violate(`after it has carried ${this.carried}`)
    if (revision < (this.least ?? 0)) violate(`but the node was at ${this.least} when it was asked`)
    for (const { place, since } of this.members) {
      if (revision < since) violate(`but a watch begins at ${since}`)
      for (let at = place.next!; at <= revision; at++) {
        const [missing] = changesAt(model, at, place)
        if (missing !== undefined) violate(`but a watch of ${place.prefix}* lacks, of ${at}: ${missing}`)
      }
    }
    this.carried = revision
    // A request that came meanwhile gets an answer of its own, which is not that of a later request.
    this.least = this.isCatchingUp ? this.lastAsked : null
    watches.happened("progress of a stream answered")
  }
}

/** Opens one stream after another as long as the node runs. */
export const runWatchStreams = (parts: ClientParts, applied: AppliedHistory): Effect.Effect<never> => {
  const random = parts.random.fork("watch streams")
  const once = Effect.scoped(Effect.gen(function*() {
    const stream = new WatchedStream(parts, applied, random, Effect.runForkWith(yield* Effect.context()))
    yield* Effect.addFinalizer(() => Effect.sync(() => stream.progress.clear()))
    for (let step = 0; step < 12 && parts.pace() !== null; step++) {
      if (step === 0 || random.chance(0.25)) yield* stream.add()
      stream.request()
      yield* Effect.sleep(random.exponential(150))
    }
  }))
  return Effect.forever(Effect.andThen(once, Effect.sleep(500)))
}
