/**
 * Finds the owner for this replica's clients, and decides when this replica takes over. Only voters do, because all
 * members are connected to them. These rules are for speed and calm: the fence alone keeps two owners from doing harm.
 *
 *     the owner …            Raft's leader        another voter
 *     serves                 asks it to resign    forwards to it
 *     is stalled             claims after 1 s     leaves it when that claim is announced
 *     led, and is silent     claims at once       leaves it when that claim is announced
 *     has resigned           claims at once       claims after `vacantMs`
 *     cannot be reached      claims at once       claims after `unreachableMs`
 *
 * `findOwners` and `followLog` run all the time, and `check` regularly. Voters read the log at a check that finds the
 * store changed, which costs much less than following each commit.
 */
import type { Status } from "@distkv/core"
import { Effect, Latch, Semaphore } from "effect"
import type { Outage } from "../connections/Connection.ts"
import type { Forwarder } from "../connections/Forwarder.ts"
import { Deposed, Fence } from "./Fence.ts"
import { decodeOwner, encodeOwner, ownerKey, type OwnerRecord } from "./Layout.ts"
import { MemoryTransfer } from "./MemoryTransfer.ts"
import { Owner } from "./Owner.ts"
import { OwnerProgress } from "./OwnerProgress.ts"
import type { Parts } from "./Parts.ts"

const vacantMs = 300
const unreachableMs = 2000
/** The pause between two searches grows with the time without an owner, within these bounds. */
const leastPauseMs = 5
const mostPauseMs = 200
/** The pause while the node waits for its cluster. */
const joinMs = 50
/** The pause after a failure that needs an operator. */
const repairMs = 2000
/** The pause before keys that did not fit are loaded again, which takes much memory and CPU time. */
const reloadMs = 60_000

const passing = (reason: string): Outage => ({ reason, code: null })
const loading = passing("Redis' keys are being loaded")
const noOwner = passing("no voter that serves Redis can be reached")
const noOption = passing("none of the voters serves Redis: give all replicas the option redis")

interface Failure {
  readonly _tag: string
  readonly message: string
}

/** The codes of the failures that do not pass by themselves. Only these reach the clients as errors. */
const lastingCodes: Readonly<Record<string, string>> = {
  JournalDamaged: "ERR",
  InvalidRequest: "ERR",
  KeysTooLarge: "OOM",
  StorageFull: "OOM"
}

const isVoter = ({ members, nodeId }: Status): boolean =>
  members.some(({ id, standing }) => id === nodeId && standing === "voter")

export class Succession {
  readonly #parts: Parts
  readonly #forwarder: Forwarder
  readonly #fork: (effect: Effect.Effect<void>) => void
  readonly #memoryTransfer: MemoryTransfer
  /** Held by whoever uses the runner: the follower or the owner. */
  readonly #runnerLock = Semaphore.makeUnsafe(1)
  /** The last failure of each loop. */
  readonly #failures: Record<"search" | "follow", Outage | null> = { search: null, follow: null }
  /** Opened when the journal may have changed, for each of the two loops. */
  readonly #news = { search: Latch.makeUnsafe(false), follow: Latch.makeUnsafe(true) }
  #checkedRevision = -1
  #owner: Owner | null = null
  /** The other replica to which this one has a channel. */
  #remoteOwner: { readonly id: string; readonly progress: OwnerProgress; readonly isStalled: Latch.Latch } | null = null
  /** The owner that this replica has just left as stalled. The next search does not return to it. */
  #stalledOwner: string | null = null
  #isClosing = false
  /** Since when all voters are connected, and none has a lane for Redis. */
  #lacksLanesSince = Infinity
  /** False until some replica has had a client. Until then, nothing is written to the store. */
  #isWanted = false
  /** The revision of `redis/owner` under which no owner was found, and since when. */
  #ownerless: { readonly revision: number; readonly since: number } | null = null

  constructor(parts: Parts, forwarder: Forwarder, fork: (effect: Effect.Effect<void>) => void) {
    this.#parts = parts
    this.#forwarder = forwarder
    this.#fork = fork
    this.#memoryTransfer = new MemoryTransfer(parts)
  }

  /** Whether this replica owns the keys, or could take them without loading. */
  get isAvailable(): boolean {
    return this.#isReady || (this.#owner !== null && !this.#isClosing)
  }

  /** Why there is no owner, or why this replica could not take over. */
  get problem(): Outage | null {
    const { follow, search } = this.#failures
    if (follow !== null || !this.#isWanted || this.#forwarder.owner !== null) return follow
    if (this.#parts.replayer.isLoading) return loading
    return search ?? (this.#parts.now() - this.#lacksLanesSince > unreachableMs ? noOption : noOwner)
  }

  readonly findOwners: Effect.Effect<never> = Effect.suspend(() => this.#repeat("search", this.#search))

  readonly followLog: Effect.Effect<never> = Effect.suspend(() => this.#repeat("follow", this.#follow))

  check(status: Status): void {
    const hasChanged = status.revision !== this.#checkedRevision
    this.#checkedRevision = status.revision
    const { channels, now } = this.#parts
    const lacksLanes = status.members.some(({ standing }) => standing === "voter") &&
      status.members.every(({ connected, id, standing }) =>
        standing !== "voter" || (connected && !channels.hasLane(id))
      )
    this.#lacksLanesSince = lacksLanes ? Math.min(this.#lacksLanesSince, now()) : Infinity
    if (hasChanged) this.#news.search.openUnsafe()
    if (hasChanged || (isVoter(status) && !this.#isReady)) this.#news.follow.openUnsafe()
    this.#owner?.check(status, hasChanged || !status.ready.leader || !status.ready.applied)
    if (!isVoter(status)) this.#owner?.resign()
    else if (status.role === "leader" && this.#owner === null && this.#isReady) this.#askToResign(status)
    const transfer = this.#memoryTransfer.check(status, this.#forwarder.owner, this.#failures.follow?.code === "OOM")
    if (transfer !== undefined) this.#fork(transfer)
  }

  #askToResign(status: Status): void {
    const [{ findInstantReads, health }, remote] = [this.#parts, this.#remoteOwner]
    this.#forwarder.post({ _tag: "Resign" })
    if (remote === null) return
    if (findInstantReads()?.isSilentPredecessor(remote.id) === true) remote.isStalled.openUnsafe()
    if (remote.progress.check(status, remote.id, health.poll(remote.id)?.applied)) remote.isStalled.openUnsafe()
  }

  /** Hands the key space over if this replica owns it, and claims it no more. */
  readonly close: Effect.Effect<void> = Effect.suspend(() => {
    this.#isClosing = true
    this.#owner?.resign()
    this.#forwarder.close()
    return this.#owner === null ? Effect.void : this.#runnerLock.withPermit(Effect.void)
  })

  get #isReady(): boolean {
    return !this.#isClosing && this.#parts.replayer.position !== null
  }

  /** Returns the pause before the next search. */
  readonly #search: Effect.Effect<number, Failure> = Effect.gen({ self: this }, function*() {
    const { claims, findBackend, kv, maxMemory, nodeId, now, room } = this.#parts
    if (!this.#isWanted) yield* this.#awaitFirstClient()
    const [earlier, stalled, announced] = [this.#ownerless, this.#stalledOwner, claims.takeOwner()]
    this.#ownerless = this.#stalledOwner = null
    if (announced !== null && announced !== stalled && !this.#isClosing) {
      const follow = Effect.andThen(this.#learnRecord, Effect.never)
      if (yield* Effect.raceFirst(this.#forwardTo(announced), follow)) return 0
    }
    // A stalled owner still announces itself to the leader that has left it.
    const awaitNews = stalled === null ? Effect.as(claims.awaitAnnouncement, null) : Effect.never
    const answer = yield* Effect.raceFirst(kv.getMany([ownerKey], { timeout: unreachableMs }), awaitNews)
    if (answer === null) return 0
    const { entries: [entry] } = answer
    const record = yield* decodeOwner(entry)
    const { node } = record
    maxMemory.takeRecord(record)
    if (this.#isClosing) return yield* Effect.never
    const revision = entry?.modRevision ?? 0
    claims.noteRevision(revision)
    if (node !== null && node !== nodeId && node !== stalled && (yield* this.#forwardTo(node))) return 0
    this.#ownerless = earlier?.revision === revision ? earlier : { revision, since: now() }
    const waitedMs = now() - this.#ownerless.since
    const status = yield* kv.status
    // The voters learn of a learner's client by this key.
    if (entry === null && !isVoter(status)) yield* new Fence(findBackend, room, 0).setOwner(encodeOwner({}))
    const isDue = status.role === "leader" || waitedMs >= (node === null || node === nodeId ? vacantMs : unreachableMs)
    if (!isDue || !isVoter(status) || !this.#isReady) return Math.min(leastPauseMs + waitedMs / 8, mostPauseMs)
    // In a full container, following the log can take long, and another voter claims meanwhile.
    if ((yield* Effect.raceFirst(this.#runnerLock.withPermit(Effect.void), awaitNews)) === null) return 0
    const deposed = node !== nodeId ? node ?? stalled : null
    yield* this.#runnerLock.withPermit(
      Effect.suspend(() => this.#isReady ? this.#own(revision, record, deposed) : Effect.void)
    )
    return 0
  })

  /** Reads the settings in the record of an announced owner. A node with a stalled disk must try again and again. */
  readonly #learnRecord: Effect.Effect<void> = Effect.suspend(() => this.#parts.kv.getMany([ownerKey])).pipe(
    Effect.flatMap(({ entries }) => decodeOwner(entries[0])),
    Effect.map((record) => this.#parts.maxMemory.takeRecord(record)),
    Effect.tapError(({ message }) => Effect.delay(Effect.logDebug(`${ownerKey} was not read: ${message}`), repairMs)),
    Effect.eventually
  )

  /** Lasts until that owner ends the channel, is deposed or stalls. Returns false if it has refused this replica. */
  #forwardTo(id: string): Effect.Effect<boolean> {
    const { isStalled } = this.#remoteOwner = { id, progress: new OwnerProgress(), isStalled: Latch.makeUnsafe(false) }
    const awaitStall = Effect.flatMap(isStalled.await, () => {
      this.#stalledOwner = id
      return Effect.logWarning(
        `${id} owns the Redis keys, but has made no progress, so this node takes them`
      )
    })
    const leave = Effect.as(Effect.raceFirst(awaitStall, this.#parts.claims.awaitDeposition(id)), true)
    return Effect.ensuring(
      Effect.raceFirst(this.#forwarder.forwardTo(id), leave),
      Effect.sync(() => this.#remoteOwner = null)
    )
  }

  readonly #awaitFirstClient = Effect.fnUntraced(function*(this: Succession) {
    const { isUsed } = this.#forwarder
    const read = this.#parts.kv.getMany([ownerKey], { consistency: "stale" })
    while (!isUsed.isOpen() && (yield* read).entries[0] === null) {
      yield* Effect.race(isUsed.await, this.#news.search.await)
      this.#news.search.closeUnsafe()
    }
    this.#isWanted = true
  })

  #own(revision: number, previous: OwnerRecord, deposed: string | null): Effect.Effect<void, Failure> {
    // The owner closes its own replica's channel like any other, and `#search` does not run meanwhile.
    const forward = Effect.andThen(this.#forwarder.forwardTo(this.#parts.nodeId), Effect.sleep(leastPauseMs))
    const onReady = Effect.andThen(
      Effect.logInfo("this node now executes Redis' commands"),
      Effect.forkScoped(Effect.repeat(forward, { until: () => this.#isClosing }), { startImmediately: true })
    )
    this.#owner = new Owner(this.#parts, revision, deposed)
    return this.#owner.own(previous, onReady).pipe(
      Effect.scoped,
      Effect.raceFirst(
        Effect.andThen(this.#parts.claims.awaitDeposition(this.#parts.nodeId), Effect.fail(new Deposed()))
      ),
      Effect.tapError(({ message }) => Effect.logInfo(`this node does not execute Redis' commands: ${message}`)),
      Effect.ensuring(Effect.sync(() => {
        this.#owner = null
        this.#news.follow.openUnsafe()
      }))
    )
  }

  readonly #follow: Effect.Effect<number, Failure> = Effect.gen({ self: this }, function*() {
    const { kv, replayer } = this.#parts
    yield* this.#news.follow.await
    const status = yield* kv.status
    if (status.clusterId === null) return joinMs
    this.#news.follow.closeUnsafe()
    if (isVoter(status)) yield* this.#runnerLock.withPermit(replayer.catchUp)
    return 0
  })

  #repeat(loop: "search" | "follow", step: Effect.Effect<number, Failure>): Effect.Effect<never> {
    const pause = (ms: number): Effect.Effect<void> =>
      loop === "search" ? Effect.raceFirst(Effect.sleep(ms), this.#parts.claims.awaitAnnouncement) : Effect.sleep(ms)
    const fail = ({ _tag, message }: Failure): Effect.Effect<void> => {
      const code = lastingCodes[_tag] ?? null
      const isNew = this.#failures[loop]?.reason !== message
      this.#failures[loop] = { reason: message, code }
      if (code === null && _tag !== "RunnerFailed") return pause(_tag === "Deposed" ? leastPauseMs : mostPauseMs)
      const report = isNew ? Effect.logError(`this node cannot serve Redis: ${message}`) : Effect.void
      return Effect.andThen(report, pause(_tag === "KeysTooLarge" ? reloadMs : repairMs))
    }
    return step.pipe(
      Effect.flatMap((pauseMs) => {
        this.#failures[loop] = null
        return pause(pauseMs)
      }),
      Effect.catch(fail),
      Effect.catchDefect((defect) => Effect.delay(Effect.logError("Redis' replication has failed", defect), repairMs)),
      Effect.forever
    )
  }
}
