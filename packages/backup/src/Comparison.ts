/**
 * Compares a directory with the chain after each start, because it may be an old snapshot of its volume.
 *
 * - *Waiting:* the node does not serve. `run` reads the chain, and waits until the log has caught up with it.
 * - *Unchecked:* the bucket has not answered, so the node serves. A note on its disk says where its log ended, since
 *   the log may have grown past the chain and been compacted by the time of the answer.
 * - *Passed:* the log has all that the chain has. Only now does `check` let the node write there.
 *
 * Invariants (I151): a node that lacks writes of the chain neither serves, if it can read the chain, nor continues it.
 * Every follower and every deposed leader may lack some. So only a sole voter stops for that, or a leader that a quorum
 * has confirmed after it has read the chain.
 */
import { StorageFailed } from "@distkv/core"
import { isQuorum, type NoteFile } from "@distkv/core/internal/backup"
import { Effect, Latch, Option, Schema, Semaphore } from "effect"
import type { Chain } from "./chain/Chain.ts"
import { ChainUnusable, type Link } from "./chain/Record.ts"
import { isSettledLeader, isWritingLeader, type LogParts, type Match, matchLastEntry } from "./LogReading.ts"
import { findReplacement, Replaced } from "./Replacement.ts"
import { describeRecovery } from "./Silence.ts"

/** Up to `index`, the log is from before the node ran without having seen the chain. */
const Note = Schema.Struct({ owner: Schema.String, index: Schema.Int, wasSoleVoter: Schema.Boolean })
const noteText = Schema.fromJsonString(Note)

/** A node waits this long for an answer of the bucket, and so many times as long for a search that makes progress. */
const answerMs = 3000
const longestSearch = 4
const retryMs = { shortest: 250, longest: 30_000 }
/** A follower reads the chain again after this time, in case its last entry cannot be compared. */
const rereadMs = 5000

/** Another voter may be able to tell. */
export const cannotCompare: ChainUnusable = new ChainUnusable({
  message: "this node has started without its bucket, and can no longer tell whether it has all the writes there. " +
    "If its directory is an old copy, restore the backup. Otherwise give it a new prefix"
})

export interface ComparisonParts extends LogParts {
  readonly chain: Chain
  readonly noteFile: NoteFile
  readonly isEphemeral: boolean
}

export class Comparison {
  private readonly parts: ComparisonParts
  private readonly noting = Semaphore.makeUnsafe(1)
  private readonly passed = Latch.makeUnsafe(false)
  /** Opens if waiting for the bucket is of no use. */
  private readonly refused = Latch.makeUnsafe(false)
  private note: typeof Note.Type
  private isNoted: boolean
  private hasFile: boolean
  private hasPassed: boolean
  private obstacle = "it has not answered"

  /** `stored` is the text of the note's file. A node that has started empty has nothing to compare. */
  constructor(parts: ComparisonParts, stored: string | null, lastAtStart: number) {
    const { identity: { clusterId, incarnation }, state } = parts.node
    const owner = `${clusterId}/${incarnation}`
    const found = Option.getOrNull(Schema.decodeUnknownOption(noteText)(stored))
    this.parts = parts
    this.hasFile = stored !== null
    this.isNoted = found?.owner === owner
    this.note = this.isNoted ? found! : { owner, index: lastAtStart, wasSoleVoter: state.ownMembership.isSoleVoter }
    this.hasPassed = clusterId === null
  }

  /** Ends when the node has passed, and fails if it must stop. */
  readonly run: Effect.Effect<void, Replaced | StorageFailed> = Effect.suspend(() =>
    this.hasPassed ? Effect.void : Effect.raceFirst(this.follow(), this.passed.await)
  )

  /** Succeeds if this node may continue the chain of its own cluster, whose tail it has read before. */
  readonly check = Effect.fnUntraced({ self: this }, function*(
    this: Comparison,
    tail: Link
  ): Effect.fn.Return<void, ChainUnusable | Replaced | StorageFailed> {
    const { chain: { bucket }, isEphemeral } = this.parts
    const isConfirmed = !this.hasPassed && (yield* this.match(tail)) === "lacking" && (yield* this.confirm())
    const match = yield* this.match(tail)
    if (match === "same") return yield* this.pass()
    if (match === "unknown") return yield* cannotCompare
    const lack = `${bucket.url} has writes of this cluster that this node lacks`
    if (!isConfirmed || this.hasPassed) {
      const remedy = "If its directory is an old copy, restore the backup, or use a new prefix"
      return yield* new ChainUnusable({ message: `${lack}, so nothing is written there. ${remedy}` })
    }
    const message = `this data directory is an old copy: ${lack}, up to revision ${tail.reached}`
    if (isEphemeral) return yield* new Replaced({ message })
    // Each further start adds an entry to the log.
    yield* this.saveNote(0)
    return yield* new StorageFailed({
      message: `${message}. Start with the current directory if it exists. To go on with this one instead, give it ` +
        `a new prefix. To go on with the backup, which sets this directory aside, ${describeRecovery(bucket)}`
    })
  })

  get isPending(): boolean {
    return !this.hasPassed
  }

  private readonly match = Effect.fnUntraced({ self: this }, function*(
    this: Comparison,
    tail: Link
  ): Effect.fn.Return<Match, StorageFailed> {
    const { node, node: { state } } = this.parts
    const match = yield* matchLastEntry(this.parts, tail)
    if (this.hasPassed) return match === "unknown" ? "same" : match
    // This node has not written yet, so a record of its own term is from another life of the cluster.
    const isOvertaken = (isWritingLeader(node) && tail.term === state.term) ||
      (isSettledLeader(node) && tail.reached > state.machine.revision)
    if (isOvertaken || tail.term > state.term) return "lacking"
    if (match !== "unknown") return match
    if (tail.last.index <= this.note.index) return "same"
    if (this.note.wasSoleVoter && state.ownMembership.isSoleVoter) return "lacking"
    return this.isNoted ? "unknown" : "same"
  })

  /** True if this node has all that its cluster has committed by now. */
  private readonly confirm = Effect.fnUntraced({ self: this }, function*(this: Comparison): Effect.fn.Return<boolean> {
    const { node, node: { state, state: { commit, leadership } } } = this.parts
    if (node.refusal() !== null) return false
    if (leadership === null) return state.ownMembership.isSoleVoter
    const since = state.parts.clock()
    const isConfirmed = (): boolean =>
      isQuorum(state.membership, (id) => id === state.id || (leadership.progress.get(id)?.answeredAt ?? since) > since)
    yield* state.conditions.until(() =>
      state.leadership !== leadership || (state.machine.applied >= commit && isConfirmed())
    )
    yield* Effect.yieldNow
    return state.leadership === leadership
  })

  private readonly follow = Effect.fnUntraced({ self: this }, function*(
    this: Comparison
  ): Effect.fn.Return<void, Replaced | StorageFailed> {
    const { node, node: { state } } = this.parts
    let tail = yield* Effect.raceFirst(this.readOwnTail(), Effect.andThen(this.serveUnchecked(), Effect.never))
    const first = tail?.number ?? 0
    while (tail !== null) {
      const { last, number, reached, term } = tail
      const hasCaughtUp = (): boolean => state.machine.applied >= last.index && state.machine.revision >= reached
      yield* state.conditions.until(() => isSettledLeader(node) || (hasCaughtUp() && state.term >= term))
      yield* Effect.yieldNow
      // The leader's appender meets the same error, and reports it.
      if (isSettledLeader(node)) yield* Effect.catchTag(this.check(tail), "ChainUnusable", () => Effect.void)
      const match = yield* this.match(tail)
      // A leader that writes to the chain has passed, and its followers have its log.
      if (match === "same" || (match === "unknown" && number > first && term === state.term)) break
      if (match === "unknown") node.offer({ _tag: "ComparisonEnded" })
      yield* Effect.sleep(rereadMs)
      tail = yield* this.readOwnTail()
    }
    yield* this.pass()
  })

  /** Tries until the bucket is empty or has this cluster's chain. */
  private readonly readOwnTail = Effect.fnUntraced({ self: this }, function*(
    this: Comparison
  ): Effect.fn.Return<Link | null, Replaced> {
    const { chain, node: { state: { clusterId } } } = this.parts
    for (let pauseMs = retryMs.shortest;; pauseMs = Math.min(2 * pauseMs, retryMs.longest)) {
      const read = yield* Effect.result(chain.readTail)
      if (read._tag === "Success") {
        const replaced = read.success === null ? null : findReplacement(chain, read.success, clusterId)
        if (replaced !== null) return yield* replaced
        if (read.success === null || read.success.clusterId === clusterId) return read.success
      }
      const failure = read._tag === "Failure" ? read.failure : null
      this.obstacle = failure?.message ?? "it holds the backup of another cluster"
      if (failure?._tag !== "BucketFailed" || !failure.isTransient) this.refused.openUnsafe()
      yield* Effect.sleep(pauseMs)
    }
  })

  private readonly serveUnchecked = Effect.fnUntraced(
    { self: this },
    function*(this: Comparison): Effect.fn.Return<void> {
      const { chain, node, node: { state } } = this.parts
      const patience = Effect.gen(function*() {
        for (let left = longestSearch, count = -1; left > 0 && count < chain.listCount; left--) {
          count = chain.listCount
          yield* Effect.sleep(answerMs)
        }
      })
      // What the cluster has committed while this node was down is no younger than its own log.
      const firstCommit = Effect.map(
        state.conditions.until(() => state.leadership !== null || state.commitLag.committed > 0),
        () => state.leadership === null ? state.commitLag.committed : 0
      )
      const [index] = yield* Effect.all([firstCommit, Effect.raceFirst(patience, this.refused.await)], {
        concurrency: 2
      })
      yield* Effect.yieldNow
      yield* this.saveNote(index)
      yield* Effect.logWarning(
        `this node goes on without knowing whether ${chain.bucket.url} has newer data than its directory, and stops if ` +
          `that turns out to be so: ${this.obstacle}`
      )
      node.offer({ _tag: "ComparisonEnded" })
    }
  )

  private saveNote(leastIndex: number): Effect.Effect<void> {
    return this.noting.withPermit(Effect.suspend(() => {
      // An ephemeral directory has no snapshots, and a doubt would keep its last holder from sealing.
      if (this.hasPassed || this.isNoted || this.parts.isEphemeral) return Effect.void
      this.note = { ...this.note, index: Math.max(this.note.index, leastIndex) }
      this.isNoted = true
      return this.writeFile(JSON.stringify(this.note))
    }))
  }

  private readonly pass = Effect.fnUntraced({ self: this }, function*(this: Comparison): Effect.fn.Return<void> {
    if (this.hasFile) yield* this.noting.withPermit(this.writeFile(null))
    if (this.hasPassed) return
    this.hasPassed = true
    this.parts.node.offer({ _tag: "ComparisonEnded" })
    this.passed.openUnsafe()
  })

  /** A full disk must not keep a node from starting. */
  private writeFile(text: string | null): Effect.Effect<void> {
    this.hasFile = true
    return this.parts.noteFile.write(text).pipe(
      Effect.catch(({ message }) => Effect.logWarning(message)),
      Effect.map(() => void (this.hasFile = text !== null)),
      Effect.uninterruptible
    )
  }
}
