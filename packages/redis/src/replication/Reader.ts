/**
 * The owner's reads (`docs/internals/decisions/0034-redis-reads-take-one-round-trip.md`). It sends their replies once
 * it is proved that nobody else had taken over when they began, and answers those of other keys during a commit.
 *
 *     state       what `answerDuringCommits` does
 *     idle        Nothing. The owner runs a batch, or waits for one.
 *     beside      A commit is in progress. It waits for packets, runs their reads, and sends the replies.
 *     finishing   The commit has ended. It sends the replies that it has, and the next batch waits for that.
 */
import { Effect, Latch } from "effect"
import type { RunnerFailed } from "../execution/CallRunner.ts"
import type { Input } from "../execution/Inbox.ts"
import type { Answers } from "../execution/Runner.ts"
import { hasReads } from "../forwarding/Packets.ts"
import { Alarm } from "./Alarm.ts"
import type { CommitError, Fence } from "./Fence.ts"
import { ownerKey } from "./Layout.ts"
import type { Parts } from "./Parts.ts"
import type { ServedReplicas } from "./ServedReplicas.ts"

/**
 * Packets that are not known to have reads are looked at only this often, since that takes a call of the runner. Those
 * are the packets with scripts.
 */
const lookMs = 5

export class Reader {
  isCommitting = false
  readonly #parts: Parts
  readonly #fence: Fence
  readonly #replicas: ServedReplicas
  readonly #hasWork = Latch.makeUnsafe(false)
  readonly #isIdle = Latch.makeUnsafe(true)
  /** The early replies of the batch that is being committed, while they wait for their proof. */
  #unproved: Answers | undefined
  #mustLook = false
  #needsBatch = false

  constructor(parts: Parts, fence: Fence, replicas: ServedReplicas) {
    this.#parts = parts
    this.#fence = fence
    this.#replicas = replicas
  }

  /** Sends the replies if that needs no round of contact, and returns whether it did. */
  sendIfProved(answers: Answers): boolean {
    const reads = this.#parts.findInstantReads()
    const isProved = answers.readers.every(({ 0: channel, 1: term }) => {
      const id = this.#replicas.peerOf(channel)
      const witness = id === undefined || term === null ? undefined : { id, term }
      return this.#fence.isAt(reads?.readRevision(ownerKey, witness))
    })
    if (isProved) this.#replicas.send(answers)
    return isProved
  }

  /** `round` must have begun after the requests had arrived. */
  sendAfterRound(answers: Answers, round = this.#fence.confirm): Effect.Effect<void, CommitError> {
    return Effect.map(round, () => this.#replicas.send(answers))
  }

  /**
   * Whether the round should begin while the batch runs: it has only a read of this node's own client. A larger batch
   * probably writes too, and then needs no round.
   */
  expectsRound(inputs: ReadonlyArray<Input>): boolean {
    const { findInstantReads, nodeId } = this.#parts
    if (inputs.length !== 1) return false
    const { 0: channel, 1: packet } = inputs[0]!
    return packet !== null && this.#replicas.peerOf(channel) === nodeId && hasReads(packet) &&
      findInstantReads()?.readRevision(ownerKey) === undefined
  }

  /** `hasMore` says that the batch has left requests, which may be reads. */
  beginCommit(early: Answers | undefined, hasMore: boolean): void {
    this.isCommitting = true
    this.#mustLook = false
    this.#needsBatch = false
    if (early !== undefined && !this.sendIfProved(early)) {
      this.#unproved = early
      this.#isIdle.closeUnsafe()
    }
    if (this.#unproved !== undefined || hasMore || this.#replicas.inputs.length > 0) this.noteInput()
  }

  noteInput(): void {
    this.#hasWork.openUnsafe()
  }

  /** Returns whether requests have arrived that need the next batch. */
  readonly endCommit: Effect.Effect<boolean> = Effect.suspend(() => {
    this.isCommitting = false
    return Effect.map(this.#isIdle.await, () => this.#needsBatch || this.#replicas.inputs.length > 0)
  })

  /** It runs beside the owner's batches. */
  readonly answerDuringCommits: Effect.Effect<never, CommitError | RunnerFailed> = Effect.gen(
    { self: this },
    function*() {
      const { clock, now, run } = this.#parts
      const { inputs } = this.#replicas
      const alarm = new Alarm(now, () => {
        this.#mustLook = true
        if (this.isCommitting) this.noteInput()
      })
      // It yields, so that the commit begins first, and the packets of one turn of the event loop go together.
      const nextWork = Effect.andThen(this.#hasWork.await, Effect.yieldNow)
      while (true) {
        if (this.#unproved === undefined) this.#isIdle.openUnsafe()
        yield* nextWork
        this.#hasWork.closeUnsafe()
        if (this.#unproved !== undefined) yield* this.sendAfterRound(this.#unproved)
        this.#unproved = undefined
        if (!this.isCommitting) continue
        if (!this.#mustLook && !inputs.some(([, packet]) => packet !== null && hasReads(packet))) {
          yield* alarm.set(now() + lookMs)
          continue
        }
        this.#isIdle.closeUnsafe()
        const answers = yield* run("runReads", inputs.splice(0), clock.read())
        this.#needsBatch = answers.needsBatch
        this.#mustLook = answers.hasMore
        if (answers.hasMore) this.noteInput()
        if (!this.sendIfProved(answers)) yield* this.sendAfterRound(answers)
      }
    }
  )
}
