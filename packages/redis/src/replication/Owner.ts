/**
 * One period in which this replica owns the key space.
 *
 *     step      what it does
 *     claim     It sets `redis/owner`, and reads the log to its end.
 *     gather    It waits for the replicas of the previous owner, so that their subscribers can stay.
 *     serve     It runs a batch, commits its effects, sends its replies, and so on. `Reader` answers reads.
 *     retract   After a full store has refused a batch, it loads the journal, and gathers the replicas again.
 *     resign    It clears `redis/owner`, and gives each replica the states of its clients.
 *
 * Any other failure ends the period and closes the channels. If a batch was not known to be committed, the key space in
 * memory is given up too.
 */
import { Guard, type Status } from "@distkv/core"
import { Effect, Latch, type Scope } from "effect"
import { release } from "../protocol/LargeBuffers.ts"
import { Alarm } from "./Alarm.ts"
import { Fence } from "./Fence.ts"
import { Gathering, handOverMs } from "./Gathering.ts"
import { ImageWriter } from "./ImageWriter.ts"
import { encodeOwner, logKey, measurePiece, noOwner, type OwnerRecord, splitRecord } from "./Layout.ts"
import { paceWrite } from "./paceWrite.ts"
import type { Parts } from "./Parts.ts"
import { Reader } from "./Reader.ts"
import type { Position } from "./Replayer.ts"
import { sendHolds } from "./sendHolds.ts"
import { ServedReplicas } from "./ServedReplicas.ts"

/** From this level of the cluster on, all members can read messages in the journal. */
const messagesLevel = 6
/** An owner in doubt checks the fence this often, so that no subscriber or blocked client stays with a deposed one. */
const confirmMs = 1000
/** The longest sleep, after which a jump of the wall clock or the death of the thread is noticed. */
const longestIdleMs = 10_000
/** The room on the disk is measured after this time, or this much log. */
const measureMs = 250
const measureBytes = 256 * 1024

/**
 * Lets a few turns of the event loop pass, so that the clients that were just answered join those that already wait.
 * Otherwise they form two groups that take turns, each with a commit of its own.
 */
const awaitNextRequests: Effect.Effect<void> = Effect.replicateEffect(Effect.yieldNow, 4, { discard: true })

/** A record counts only with its last piece, so the revision before that still has the keys. */
const logFlush = (description: string, { revision }: Position): Effect.Effect<void> =>
  Effect.logWarning(`${description} at revision ${revision}. Revision ${revision - 1} is the last one that has them`)

const countVoters = ({ members }: Status): number => members.filter(({ standing }) => standing === "voter").length

export class Owner {
  readonly #parts: Parts
  readonly #fence: Fence
  readonly #hasWork = Latch.makeUnsafe(true)
  /** True while this node's own replica delivers a packet, which it does at the end of a turn of the event loop. */
  #isTurnOver = false
  /** It waits for that end, so that the packets of one turn form one batch. */
  readonly #nextWork = Effect.flatMap(this.#hasWork.await, () => this.#isTurnOver ? Effect.void : Effect.yieldNow)
  readonly #replicas = new ServedReplicas(
    () => this.#parts.now(),
    () => this.#hasWork.openUnsafe(),
    (sender) => this.#noteInput(sender)
  )
  /** Set while it serves. */
  #reader: Reader | undefined
  /** What replicas are told. */
  readonly #facts = { clusterId: "" }
  readonly #deposed: string | null
  /** The revision of its claim, from its commit until the resignation. */
  #claimRevision: number | null = null
  #voters = 1
  #isServing = false
  #isResigning = false
  /** The store's default for that option, which each record passes on. */
  #closeSubscribers = true
  #confirmedAt = -Infinity
  #doubtedAt = -Infinity

  /** `revision` is that of the `redis/owner` to replace. `deposed` is announced with the claim. */
  constructor(parts: Parts, revision: number, deposed: string | null) {
    this.#deposed = deposed
    this.#parts = parts
    this.#fence = new Fence(parts.findBackend, parts.room, revision)
  }

  /** Lets `own` end after the current batch. */
  resign(): void {
    this.#isResigning = true
    this.#hasWork.openUnsafe()
  }

  /** Call it regularly. An owner is in doubt if the store has changed, or if its node would not hear of a change. */
  check(status: Status, isInDoubt: boolean): void {
    const now = this.#parts.now()
    this.#voters = countVoters(status)
    this.#announce(status)
    // Only a claim writes the record, since that moves the fence.
    if (this.#isServing && this.#parts.maxMemory.wouldRise(this.#listDefaults(status))) this.resign()
    if (isInDoubt || this.#parts.room.isLow) this.#doubtedAt = now
    if (this.#doubtedAt >= this.#confirmedAt && now - this.#confirmedAt >= confirmMs) this.#hasWork.openUnsafe()
  }

  /** `previous` is the record to replace. `onReady` runs once, when replicas can be served. */
  readonly own = Effect.fnUntraced(
    function*(this: Owner, previous: OwnerRecord, onReady: Effect.Effect<unknown, never, Scope.Scope>) {
      const { channels, clock, kv, nodeId, replayer } = this.#parts
      const closeSubscribers = this.#closeSubscribers = previous.closeSubscribers ?? true
      yield* replayer.checkKeys
      // Others may see the claim before this node does.
      channels.accept = this.#replicas.accept
      while (true) {
        const revision = this.#claimRevision = yield* this.#setRecord({ node: nodeId })
        this.#announce(yield* kv.status)
        const images = new ImageWriter(this.#parts, this.#fence, yield* replayer.readImage(revision))
        yield* replayer.catchUp
        const status = yield* kv.status
        Object.assign(this.#facts, { clusterId: status.clusterId })
        this.#voters = countVoters(status)
        yield* clock.takeOver(status)
        yield* onReady
        onReady = Effect.void
        const gathering = new Gathering(this.#parts, this.#replicas, { revision, closeSubscribers })
        yield* gathering.gather(this.#facts, previous)
        const reader = this.#reader = new Reader(this.#parts, this.#fence, this.#replicas)
        const serve = Effect.catchTag(this.#serve(images, reader, gathering), "StorageFull", Effect.succeed)
        const refusal = yield* Effect.raceAllFirst([serve, images.writeImages, reader.answerDuringCommits])
        this.#reader = undefined
        if (refusal === undefined) return yield* this.#handOver()
        yield* Effect.logWarning(`Redis' keys are loaded again, because changes were not stored: ${refusal.message}`)
        previous = { ...noOwner, replicas: this.#replicas.joined }
        yield* this.#retract()
      }
    },
    Effect.ensuring(Effect.suspend(() => this.#cleanUp()))
  )

  readonly #serve = Effect.fnUntraced(
    function*(this: Owner, images: ImageWriter, reader: Reader, gathering: Gathering) {
      const { clock, maxMemory, now, readLevel, replayer, room, run } = this.#parts
      const alarm = new Alarm(now, () => this.#hasWork.openUnsafe())
      let position = replayer.position!
      this.#confirmedAt = now()
      this.#isServing = true
      let keepsMessages = false
      let measured = { at: -Infinity, bytes: 0 }
      while (true) {
        this.#hasWork.closeUnsafe()
        if (this.#isResigning) return
        this.#replicas.welcome(this.#facts)
        if (now() - measured.at > measureMs || position.bytes - measured.bytes > measureBytes) {
          measured = { at: now(), bytes: position.bytes }
          yield* room.measure(replayer.stats!.imageBytes)
        }

        replayer.position = null
        const time = clock.read()
        keepsMessages ||= readLevel() >= messagesLevel
        const voters = this.#voters
        const conditions = { diskLimit: room.limit, keepsMessages, maxMemory: maxMemory.limit, time, voters }
        gathering.updateRoster(this.#confirmedAt)
        const inputs = this.#replicas.inputs.splice(0)
        const round = reader.expectsRound(inputs) ? this.#fence.beginRound() : undefined
        const batch = yield* run("runBatch", inputs, conditions)
        const ranAt = now()
        const effectBytes = batch.effects?.length ?? 0
        const hasRead = batch.readers.length > 0
        if (batch.effects !== undefined) {
          reader.beginCommit(batch.early, batch.idleMs === 0)
          const { effects, holds } = batch
          const record = holds.length === 0 ? effects : yield* sendHolds(this.#parts, this.#replicas, batch, effects)
          position = yield* this.#append(position, record)
          for (const flush of batch.flushes) yield* logFlush(flush, position)
        }
        replayer.position = position
        replayer.stats = batch.stats
        const isCheckDue = ranAt - this.#confirmedAt >= confirmMs
        let isMoreWaiting = false
        if (batch.effects !== undefined) {
          this.#replicas.send(batch)
          isMoreWaiting = yield* reader.endCommit
          if (isMoreWaiting) this.#hasWork.openUnsafe()
        } else if ((isCheckDue && !hasRead) || !reader.sendIfProved(batch)) yield* reader.sendAfterRound(batch, round)
        if (batch.effects !== undefined || hasRead || isCheckDue) gathering.updateRoster(this.#confirmedAt = ranAt)

        if (batch.isAskedToResign) return
        yield* images.startIfDue(position, batch.stats)
        if (effectBytes > 0) yield* images.keepBehind(position)
        if (batch.stats.bytesPerMs < Infinity) yield* paceWrite(effectBytes, batch.stats)
        if (batch.idleMs === 0) continue
        if (hasRead && (isMoreWaiting || this.#replicas.inputs.length > 0)) yield* awaitNextRequests
        yield* alarm.set(ranAt + Math.min(batch.idleMs, longestIdleMs))
        yield* this.#nextWork
      }
    }
  )

  #noteInput(sender: string | null): void {
    if (this.#reader?.isCommitting === true) return this.#reader.noteInput()
    this.#isTurnOver = sender === this.#parts.nodeId
    this.#hasWork.openUnsafe()
    this.#isTurnOver = false
  }

  /** The guards keep the log free of gaps and overwrites, even if somebody has changed its keys. */
  readonly #append = Effect.fnUntraced(
    function*(this: Owner, { bytes, piece, revision }: Position, record: Uint8Array) {
      for (const value of splitRecord(record, this.#parts.pieceBytes)) {
        const key = logKey(piece + 1)
        revision = yield* this.#fence.set(key, value, [
          Guard.absent(key),
          Guard.modRevision(logKey(piece), "=", revision)
        ])
        bytes += measurePiece(value)
        piece++
        release(value)
      }
      release(record)
      return { piece, revision, bytes }
    }
  )

  /** No reply of the refused batch was sent, so the replicas can repeat its requests as after a resignation. */
  readonly #retract = Effect.fnUntraced(function*(this: Owner) {
    this.#replicas.sayGoodbye(yield* this.#parts.run("dismiss", { retractsBatch: true }))
    this.#replicas.closeAll()
    this.#replicas.inputs.length = 0
  })

  /** If the resignation cannot be stored, the replicas still get their `Goodbye`, and find the owner gone. */
  readonly #handOver = Effect.fnUntraced(function*(this: Owner) {
    this.#claimRevision = null
    const states = yield* this.#parts.run("dismiss")
    yield* this.#setRecord({ replicas: this.#replicas.joined }).pipe(
      Effect.timeout(handOverMs),
      Effect.catch((error) => Effect.logInfo(`the resignation as Redis' owner was not stored (${error._tag})`))
    )
    this.#parts.channels.accept = null
    this.#replicas.sayGoodbye(states)
    // A node that closes must keep its transport until the messages have arrived.
    if (this.#isResigning) yield* this.#awaitReplicas(() => this.#replicas.size === 0)
  })

  readonly #setRecord = Effect.fnUntraced(function*(this: Owner, fields: Partial<OwnerRecord>) {
    const { kv, maxMemory } = this.#parts
    const record = {
      ...noOwner,
      ...fields,
      closeSubscribers: this.#closeSubscribers,
      defaultMaxMemory: maxMemory.findDefault(this.#listDefaults(yield* kv.status))
    }
    const revision = yield* this.#fence.setOwner(encodeOwner(record))
    maxMemory.takeRecord(record)
    return revision
  })

  /** Tells the claim to the replicas that have not come yet. */
  #announce({ members, nodeId }: Status): void {
    if (this.#claimRevision === null) return
    const { joined } = this.#replicas
    const absent = members.map(({ id }) => id).filter((id) => id !== nodeId && !joined.includes(id))
    this.#parts.claims.announce({ revision: this.#claimRevision, deposed: this.#deposed }, absent)
  }

  #listDefaults(status: Status): Array<number | undefined> {
    return this.#parts.clock.listReports(status).map((report) => report?.defaultMaxMemory)
  }

  #cleanUp(): Effect.Effect<unknown> {
    const { channels, replayer, run } = this.#parts
    channels.accept = null
    this.#replicas.closeAll()
    if (replayer.position === null) return Effect.void
    return Effect.catch(run("dismiss"), () => Effect.sync(() => void (replayer.position = null)))
  }

  #awaitReplicas(isDone: () => boolean): Effect.Effect<unknown> {
    const wait: Effect.Effect<void> = Effect.suspend(() => {
      this.#hasWork.closeUnsafe()
      return isDone() ? Effect.void : Effect.andThen(this.#nextWork, wait)
    })
    return Effect.timeoutOption(wait, handOverMs)
  }
}
