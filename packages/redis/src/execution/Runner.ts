/**
 * All that runs on the thread of the commands: an engine, and the clients that take turns on it. The node's thread
 * calls the public methods through `CallRunner`, so their arguments and results are plain data.
 */
import { isNamed } from "../connections/Login.ts"
import type { DiskLimit, Engine, Image } from "../engine/Engine.ts"
import { createEngine } from "../engine/Executor.ts"
import { encodePacket } from "../forwarding/Packets.ts"
import type { Inspection, InspectionRequest } from "../inspection/Inspector.ts"
import { InvalidEffects } from "../keyspace/EffectCodec.ts"
import { MiB } from "../protocol/Limits.ts"
import { ampleRoom, type Capacity, type Room } from "../state/Capacity.ts"
import type { EngineHost, EngineOptions, EngineStats, KeyTotals } from "../state/EngineOptions.ts"
import { Clients } from "./Clients.ts"
import { Inbox, type Input } from "./Inbox.ts"
import type { Outputs } from "./Outbox.ts"

/** The real memory of the process. */
export interface MemoryGauge {
  readonly capacity: Capacity
  /** `keyBytes` is the memory of the keys at this moment. */
  findRoom(keyBytes: number): Room
}

export interface RunnerOptions extends Omit<EngineOptions, "host"> {
  /** The monotonic clock by which Redis' time goes on during a batch. */
  readonly elapsedMs: () => number
  /** The clock by which work is limited. */
  readonly monotonicMs: () => number
  readonly log: EngineHost["log"]
  /** Default: memory never runs short. */
  readonly gauge?: MemoryGauge
}

/** What only the node's thread knows. */
export interface Conditions {
  readonly diskLimit: DiskLimit | null
  /** Redis' time. */
  readonly time: number
  readonly voters: number
  readonly maxMemory?: number | undefined
  /** All members can read messages in the journal. */
  readonly keepsMessages?: boolean | undefined
}

export interface RunnerStats extends EngineStats, Pick<Room, "bytesPerMs"> {
  /** The real memory lets the keys grow up to here. */
  readonly roomBytes: number
}

/** An image has its records of effects first, and then those of `Recency.ts`. */
export type RecordKind = "effects" | "recency"

/** After the last two, the runner needs a `reset`. */
export type Applied =
  /** It has the totals after each record. */
  | { readonly _tag: "Applied"; readonly stats: RunnerStats; readonly totals: ReadonlyArray<KeyTotals> }
  | { readonly _tag: "Damaged"; readonly flaw: string }
  | { readonly _tag: "OutOfMemory"; readonly keyBytes: number; readonly reason: string }

export interface Answers {
  readonly packets: ReadonlyArray<readonly [channel: number, packet: Uint8Array]>
  /** The channels whose requests have read the key space, each with the term that came with them. */
  readonly readers: ReadonlyArray<readonly [channel: number, term: number | null]>
}

export interface EarlyAnswers extends Answers {
  /** There are more reads that it could answer now. */
  readonly hasMore: boolean
  /** There is work that has to wait for the next batch. */
  readonly needsBatch: boolean
}

/** Its packets are to be sent once the effects are committed. */
export interface Batch extends Answers {
  readonly effects: Uint8Array | undefined
  /** The replies that do not depend on those effects. */
  readonly early: Answers | undefined
  /** The replies to which the effects and the packets only refer. See `sendHolds`. */
  readonly holds: Answers["packets"]
  /** The flushes among the effects, as the log describes them. */
  readonly flushes: ReadonlyArray<string>
  /** The time until there is work without further input; 0 if there is some now. */
  readonly idleMs: number
  readonly isAskedToResign: boolean
  readonly stats: RunnerStats
}

/** A batch ends after the request that exceeds one of these, so that no reply is held back for long. */
const batchMs = 20
const batchEffectBytes = 0.4 * MiB
const batchOutputBytes = 4 * MiB

export class Runner {
  readonly #options: RunnerOptions
  readonly #flushes: Array<string> = []
  #engine!: Engine
  #clients!: Clients
  #inbox!: Inbox
  #image: Image | undefined

  constructor(options: RunnerOptions) {
    this.#options = options
    this.reset()
  }

  /** Begins again with an empty key space. */
  reset(): void {
    const clients = this.#clients = new Clients(() => this.#engine, this.#options)
    this.#inbox = new Inbox(clients, () => this.#engine)
    const host: EngineHost = {
      reply: (id, bytes, writer, isIndependent) => clients.reply(id, bytes, writer, isIndependent),
      push: (id, bytes, isOfChange) => clients.push(id, bytes, isOfChange),
      close: (id) => clients.close(id),
      noteFlush: (description) => void this.#flushes.push(description),
      log: this.#options.log
    }
    this.#engine = createEngine({ ...this.#options, host })
    this.#image = undefined
    // The gauge learns that the earlier keys are garbage.
    this.#findRoom()
  }

  readCapacity(): Capacity {
    return this.#options.gauge?.capacity ?? { containerBytes: Infinity, heapBytes: Infinity }
  }

  readRoom(): Room {
    return this.#findRoom()
  }

  /** Applies records of the journal. */
  apply(records: ReadonlyArray<Uint8Array>, kind: RecordKind = "effects"): Applied {
    try {
      const totals: Array<KeyTotals> = []
      for (const record of records) {
        if (kind === "effects") this.#engine.apply(record)
        else this.#engine.applyRecency(record)
        totals.push(this.#engine.totals)
        const { holdsKeys, reason } = this.#findRoom()
        if (!holdsKeys) return { _tag: "OutOfMemory", keyBytes: this.#engine.keyBytes, reason }
      }
      return { _tag: "Applied", stats: this.#readStats(), totals }
    } catch (error) {
      if (error instanceof InvalidEffects) return { _tag: "Damaged", flaw: error.message }
      throw error
    }
  }

  runBatch(inputs: ReadonlyArray<Input>, conditions: Conditions): Batch {
    const { diskLimit, keepsMessages, maxMemory, time: now, voters } = conditions
    const { elapsedMs, monotonicMs } = this.#options
    const engine = this.#engine
    const clients = this.#clients
    const began = elapsedMs()
    const readTime = (): number => now + Math.floor(elapsedMs() - began)
    const readers = new Set<number>()
    clients.beginBatch(now)
    this.#inbox.take(inputs, now, { isCommitting: false })
    engine.diskLimit = diskLimit
    engine.setVoters(voters)
    engine.limitKeys(maxMemory, this.#findRoom())
    clients.runs.register()
    const kept = keepsMessages !== true ? "none" : clients.runs.isAnyAway ? "all" : "heard"
    engine.messages.beginBatch(kept, (diskLimit?.bytes ?? Infinity) < Infinity)
    clients.catchUp()
    if (engine.nextTickAt() <= now) engine.tick(now)
    const end = monotonicMs() + batchMs
    clients.execute(readTime, (request, channel) => {
      // `PUBLISH` reads the subscriptions, which another owner may have by now.
      if (!isNamed(request[0], "ping")) readers.add(channel)
      const effectBytes = engine.pendingBytes + engine.messages.bytes
      return effectBytes < batchEffectBytes && clients.outbox.bytes < batchOutputBytes && monotonicMs() < end
    })
    const { early, holds, outputs } = clients.takeOutput()
    clients.runs.removeUnneeded(now)
    const answers = this.#encode(outputs, readers)
    return {
      packets: answers.packets,
      readers: answers.readers,
      effects: engine.takeEffects(),
      early: early === undefined || early.size === 0 ? undefined : this.#encode(early, early.keys()),
      holds: holds.size === 0 ? [] : this.#encode(holds, []).packets,
      flushes: this.#flushes.length === 0 ? [] : this.#flushes.splice(0),
      idleMs: clients.hasReady ? 0 : Math.max(0, engine.nextTickAt() - readTime()),
      isAskedToResign: this.#inbox.isAskedToResign,
      stats: this.#readStats()
    }
  }

  /** Returns what must be appended to the last batch's effects if these replicas may lack its `holds`. */
  storeHeldReplies(channels: ReadonlyArray<number>): Uint8Array {
    this.#clients.runs.replaceReferences(channels)
    return this.#engine.takeEffects()!
  }

  /** Answers reads of other keys while the last batch is being committed. It changes nothing that is replicated. */
  runReads(inputs: ReadonlyArray<Input>, now: number): EarlyAnswers {
    const { elapsedMs, monotonicMs } = this.#options
    const [clients, began, end] = [this.#clients, elapsedMs(), monotonicMs() + batchMs]
    this.#inbox.take(inputs, now, { isCommitting: true })
    const isDone = clients.readEarly(
      () => now + Math.floor(elapsedMs() - began),
      () => clients.outbox.bytes < batchOutputBytes && monotonicMs() < end
    )
    const outputs = clients.outbox.takeEarly()
    const needsBatch = clients.hasWork || this.#inbox.hasDeferred
    return { ...this.#encode(outputs, outputs.keys()), hasMore: !isDone, needsBatch }
  }

  /** Ends the work as the owner, and returns the clients' states. */
  dismiss({ retractsBatch } = { retractsBatch: false }): ReturnType<Clients["dismiss"]> {
    this.cancelImage()
    // The keys may grow under other owners, so the ceiling of a shortage must not outlast this one.
    this.#engine.limitKeys(undefined, ampleRoom)
    this.#engine.messages.beginBatch("none", false)
    this.#inbox = new Inbox(this.#clients, () => this.#engine)
    return this.#clients.dismiss(retractsBatch)
  }

  startImage(): void {
    this.#image = this.#engine.startImage()
  }

  /** Undefined after the last slice of that kind. */
  sliceImage(bytes: number, kind: RecordKind = "effects"): Uint8Array | undefined {
    if (kind === "effects") return this.#image!.next(bytes)
    const slice = this.#image!.recency.next(bytes)
    if (slice === undefined) this.#image = undefined
    return slice
  }

  cancelImage(): void {
    this.#image?.cancel()
    this.#image = undefined
  }

  inspect(request: InspectionRequest): Inspection {
    return this.#engine.inspect(request)
  }

  #encode(outputs: Outputs, readers: Iterable<number>): Answers {
    const packets: Array<Answers["packets"][number]> = []
    const terms: Array<Answers["readers"][number]> = []
    outputs.forEach((all, channel) => packets.push([channel, encodePacket(all)]))
    for (const channel of readers) terms.push([channel, this.#inbox.termOf(channel)])
    return { packets, readers: terms }
  }

  #findRoom(): Room {
    return this.#options.gauge?.findRoom(this.#engine.keyBytes) ?? ampleRoom
  }

  #readStats(): RunnerStats {
    const { bytesPerMs, keyBytes: roomBytes } = this.#findRoom()
    return Object.assign(this.#engine.stats(), { bytesPerMs, roomBytes })
  }
}
