/**
 * The owner's side of the runs (`docs/internals/decisions/0032-replies-are-stored-with-writes.md`). It registers them,
 * stores their replies with their writes, finds those again, and removes what is not needed any more.
 *
 *     standing     meaning
 *     new          The replica has said `Hello` in this batch.
 *     postponed    The disk has no room to register the run.
 *     registered   Its replies are stored.
 *     unknown      The journal has lost it, so nothing of its channel is executed.
 *
 * Invariant (I161): a record with a client's write also has the number of that request.
 */
import { maxStoredReplyBytes } from "../connections/Limits.ts"
import type { Engine } from "../engine/Engine.ts"
import type { MessageId } from "../forwarding/DeliveredMessages.ts"
import type { Confirm, Hello, Registration, ToReplica } from "../forwarding/Messages.ts"
import { referTo } from "../forwarding/ReplyReference.ts"
import {
  describeSubscribed,
  measureReplies,
  measureSubscribed,
  type Replies,
  type StoredClient,
  writeWithoutReplies
} from "../keyspace/RunTable.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import { SentOutputs } from "./SentOutputs.ts"
import { UnconfirmedReplies, type Written } from "./UnconfirmedReplies.ts"

interface ServedRun {
  readonly id: Bytes
  readonly outageTimeoutMs: number
  standing: "new" | Registration["outcome"]
  /** For each `Output` on its channel: the number of the last request that it answers. */
  readonly unconfirmed: SentOutputs<{ readonly replies: UnconfirmedReplies; readonly upTo: number }>
  /** The clients whose stored replies are not needed any more. */
  readonly obsolete: Set<number>
  /** The clients that the replica has opened and not closed, including those that this owner has closed. */
  readonly clients: Map<number, UnconfirmedReplies>
}

/** A run ends when its replica has been away for so many of its `outageTimeout`s. That is checked now and then. */
const absentTimeouts = 10
const searchMs = 10_000
/** More than a change of the runs takes without replies, together with the key of its piece. */
const changeBytes = 128

export class ServedRuns {
  readonly #engine: () => Engine
  readonly #maxStoredBytes: number
  readonly #byChannel = new Map<number, ServedRun>()
  readonly #registrations = new Map<number, Registration>()
  /** Since when this owner has missed each run. One that has left is missed since ever. */
  readonly #absentSince = new Map<Bytes, number>()
  #searchedAt = -Infinity
  #batchTime = 0
  /** What the last batch would have stored without references. */
  #referred: Array<readonly [channel: number, written: Written]> = []

  /** `maxStoredBytes` is for the replies of all connections together. */
  constructor(engine: () => Engine, maxStoredBytes: number) {
    this.#maxStoredBytes = maxStoredBytes
    this.#engine = engine
  }

  greet(channel: number, { isRegistered, outageTimeoutMs, run: id }: Hello): void {
    const stored = this.#engine().runs.all.get(id)
    const standing = stored !== undefined ? "registered" : isRegistered ? "unknown" : "new"
    // The clients that the replica does not open are gone.
    const obsolete = new Set(stored?.clients.keys())
    const run: ServedRun = {
      id,
      outageTimeoutMs,
      standing: "new",
      unconfirmed: new SentOutputs(),
      obsolete,
      clients: new Map()
    }
    this.#byChannel.set(channel, run)
    this.#absentSince.delete(id)
    if (standing !== "new") this.#decide(channel, run, standing)
  }

  isRefused(channel: number): boolean {
    return this.#byChannel.get(channel)?.standing === "unknown"
  }

  isRegistered(channel: number): boolean {
    return this.#byChannel.get(channel)?.standing === "registered"
  }

  /** Whether a replica that may come back has no channel. */
  get isAnyAway(): boolean {
    let away = this.#engine().runs.all.size
    for (const { id, standing } of this.#byChannel.values()) {
      if (standing === "registered" && !this.#absentSince.has(id)) away--
    }
    for (const since of this.#absentSince.values()) if (since === -Infinity) away--
    return away > 0
  }

  /** Call it before each batch's requests. */
  register(): void {
    this.#byChannel.forEach((run, channel) => {
      if (run.standing !== "new" && run.standing !== "postponed") return
      if (this.#roomBytes >= 0) {
        this.#engine().changeRuns(["addRun", run.id, Math.ceil(run.outageTimeoutMs)])
        this.#decide(channel, run, "registered")
      } else if (run.standing === "new") this.#decide(channel, run, "postponed")
    })
  }

  /** Returns them as the first messages for their channels. */
  takeRegistrations(): Map<number, Array<ToReplica>> {
    const outputs = new Map<number, Array<ToReplica>>()
    if (this.#registrations.size === 0) return outputs
    for (const [channel, one] of this.#registrations) outputs.set(channel, [one])
    this.#registrations.clear()
    return outputs
  }

  /** `stored` is set if the client has written after its request `answered`. */
  open(channel: number, id: number, answered: number): { replies: UnconfirmedReplies; stored?: StoredClient } {
    const run = this.#byChannel.get(channel)!
    const replies = new UnconfirmedReplies(id, answered)
    run.clients.set(id, replies)
    const stored = this.#findStored(run, id)
    if (stored === undefined || stored.last <= answered) return { replies }
    run.obsolete.delete(id)
    replies.skipStored(stored.last)
    return { replies, stored }
  }

  /** The replica has closed the client. */
  close(channel: number, id: number): void {
    const run = this.#byChannel.get(channel)
    if (run !== undefined && this.#findStored(run, id) !== undefined) run.obsolete.add(id)
    run?.clients.delete(id)
  }

  /** False once the request's replica has its reply or has closed its connection, or if the run has ended. */
  mayBeRepeated([runId, client, request]: MessageId): boolean {
    const run = [...this.#byChannel.values()].find(({ id }) => id === runId)
    if (run === undefined) return this.#engine().runs.all.has(runId)
    return request > (run.clients.get(client)?.confirmed ?? Infinity)
  }

  confirm(channel: number, message: Confirm): void {
    const run = this.#byChannel.get(channel)
    if (run === undefined) return
    run.unconfirmed.confirm(message, ({ replies, upTo }) => {
      if (upTo <= replies.confirmed) return
      replies.confirm(upTo)
      if ((this.#findStored(run, replies.client)?.last ?? Infinity) <= upTo) run.obsolete.add(replies.client)
    })
  }

  leave(channel: number): void {
    const run = this.#byChannel.get(channel)
    if (run?.standing === "registered") this.#absentSince.set(run.id, -Infinity)
  }

  dropChannel(channel: number): void {
    // A run that has left can be deleted only now, when none of its requests is waiting any more.
    if (this.#absentSince.get(this.#byChannel.get(channel)?.id ?? "") === -Infinity) this.#searchedAt = -Infinity
    this.#byChannel.delete(channel)
  }

  /** Call it for each `Output` at the end of a batch, in their order. */
  noteOutput(channel: number, replies: UnconfirmedReplies, isEarly: boolean): void {
    this.#byChannel.get(channel)?.unconfirmed.add({ replies, upTo: replies.answered }, isEarly)
  }

  store(channel: number, written: Written): void {
    const run = this.#byChannel.get(channel)
    if (run?.standing === "registered") this.#store(run, written)
  }

  /** False on a full disk, where `replaceReferences` might find no room. */
  takesReferences(channel: number): boolean {
    return this.#byChannel.get(channel)?.standing === "registered" && this.#roomBytes === Infinity
  }

  /**
   * Stores a reference to the replies of this batch, and returns it. The replica's receipt for them also confirms all
   * earlier replies, so those are dropped. Without that receipt, `replaceReferences` must be called before the commit.
   */
  storeReference(channel: number, written: Written): Bytes {
    const run = this.#byChannel.get(channel)!
    const { from, text, to } = written.replies.at(-1)!
    const reference = referTo(text, this.#batchTime)
    this.#referred.push([channel, { ...written, replies: [...this.#findKept(run, written), ...written.replies] }])
    this.#store(run, { ...written, confirmed: from, replies: [{ from, to, text: reference }] })
    return reference
  }

  /** Stores the replies themselves in the place of this batch's references. */
  replaceReferences(channels: ReadonlyArray<number>): void {
    for (const [channel, written] of this.#referred) if (channels.includes(channel)) this.store(channel, written)
  }

  beginBatch(now: number): void {
    this.#batchTime = now
    if (this.#referred.length > 0) this.#referred = []
  }

  /** Adds the removals to a batch that needs a commit anyway. A full disk keeps its room for requests. */
  removeUnneeded(now: number): void {
    const engine = this.#engine()
    if (engine.pendingBytes === 0 || this.#roomBytes < Infinity) return
    for (const { id, obsolete } of this.#byChannel.values()) {
      if (obsolete.size === 0) continue
      for (const client of obsolete) engine.changeRuns(["forgetReplies", id, client])
      obsolete.clear()
    }
    if (Math.abs(now - this.#searchedAt) < searchMs) return
    this.#searchedAt = now
    const served = new Set(Array.from(this.#byChannel.values(), ({ id }) => id))
    for (const [id, { outageTimeoutMs }] of engine.runs.all) {
      if (served.has(id)) continue
      const since = this.#absentSince.get(id) ?? now
      this.#absentSince.set(id, since)
      if (now - since <= absentTimeouts * outageTimeoutMs) continue
      engine.changeRuns(["deleteRun", id])
      this.#absentSince.delete(id)
    }
  }

  /** Ends the work as the owner. */
  clear(): void {
    for (const map of [this.#byChannel, this.#registrations, this.#absentSince]) map.clear()
    this.#referred = []
  }

  /** What a full disk has left for the replies of one more change. */
  get #roomBytes(): number {
    const { diskLimit, pendingBytes } = this.#engine()
    return (diskLimit?.bytes ?? Infinity) - pendingBytes - changeBytes
  }

  #decide(channel: number, run: ServedRun, outcome: Registration["outcome"]): void {
    run.standing = outcome
    this.#registrations.set(channel, { _tag: "Registration", outcome })
  }

  #findStored({ id }: ServedRun, client: number): StoredClient | undefined {
    return this.#engine().runs.all.get(id)?.clients.get(client)
  }

  /** The stored replies that the replica may still lack. */
  #findKept(run: ServedRun, { client, confirmed }: Written): ReadonlyArray<Replies> {
    return this.#findStored(run, client)?.replies.filter(({ to }) => to > confirmed) ?? []
  }

  #store(run: ServedRun, written: Written): void {
    const { client, confirmed, replies, settings, subscribed } = written
    const engine = this.#engine()
    run.obsolete.delete(client)
    const kept = this.#findKept(run, written)
    const bytes = measureReplies(replies) + measureSubscribed(subscribed) + replies.length * settings[2].length
    const fits = measureReplies(kept) + bytes <= maxStoredReplyBytes &&
      engine.runs.bytes + bytes <= this.#maxStoredBytes &&
      bytes + (replies.length - 1) * changeBytes <= this.#roomBytes
    if (!fits) return engine.changeRuns(writeWithoutReplies(run.id, client, replies.at(-1)!.to))
    for (const { from, text, to } of replies) {
      engine.changeRuns(["storeReplies", run.id, client, confirmed, from, to, text, ...settings])
    }
    if (subscribed === undefined) return
    for (const change of describeSubscribed(run.id, client, subscribed)) engine.changeRuns(change)
  }
}
