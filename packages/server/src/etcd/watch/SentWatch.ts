/**
 * One watch that has begun. It has no fiber: the node calls it when there are changes, and it asks for more when the
 * client has room.
 *
 * New changes are sent at once. Those from before the watch began are gathered into large responses, as in etcd.
 */
import type { Changes, ServiceError, WatchEvent } from "@distkv/core"
import { findReached, type ProgressMember, type WatchFeed } from "@distkv/core/internal"
import { Effect } from "effect"
import type { Int64, Sent } from "../wire/MessageTypes.ts"
import type { Asked } from "./CreateRequests.ts"
import { dropPrevious, encodeEvent, joinedBytes, lacksPrevious, splitFragments } from "./Events.ts"
import { type DatedEvent, sendLargeResponse } from "./LargeResponse.ts"
import type { Responder } from "./Responder.ts"

/** A gathered response is sent when it has this many revisions or bytes, … */
const gatheredRevisions = 1000
const gatheredBytes = 16 * 1024 * 1024
/** … or when the node's streams hold this part of their limit. */
const gatheringShare = 1 / 8

export class SentWatch implements ProgressMember {
  readonly feed: WatchFeed
  readonly since: number
  readonly #id: Int64
  readonly #asked: Asked
  readonly #out: Responder
  /** The node's revision at the beginning. */
  #started = 0
  /** The revision of the last compaction before the beginning. Its events have no previous entries in etcd. */
  #bareRevision = 0
  /** The events that are not sent yet, and the revision of the last one. */
  #gathered: Array<Uint8Array> = []
  #revision = 0
  #revisionCount = 0
  #bytes = 0
  /** The part of `#bytes` that the ticket counts. */
  #heldBytes = 0
  #isSendingLarge = false
  /** True if it has sent no events since the last `notifyProgress`. */
  #isQuiet = true
  #isClosed = false

  constructor(id: Int64, asked: Asked, feed: WatchFeed, out: Responder) {
    this.feed = feed
    this.since = asked.since
    this.#id = id
    this.#asked = asked
    this.#out = out
  }

  get isHolding(): boolean {
    return this.#gathered.length > 0 || this.#isSendingLarge
  }

  /** Call it after `created` was sent. */
  start(revision: number): void {
    const { call, progress } = this.#out
    const compacted = call.node.backend.compactRevision()
    this.#started = revision
    if (compacted > 0 && compacted < revision) this.#bareRevision = compacted + 1
    progress.add(this)
    progress.noteSent(revision)
    if (this.since > 0 && this.since <= revision) this.feed.demand(revision)
    this.#out.awaitRoom(this.#ask)
  }

  /** Sends its progress, if it has asked for that and was quiet since the last call. */
  notifyProgress(): void {
    const wasQuiet = this.#isQuiet
    this.#isQuiet = true
    if (!wasQuiet || !this.#asked.notifiesProgress || this.#isClosed) return
    const revision = findReached(this)
    if (revision < Math.max(this.since, this.#started)) return
    this.#out.send(this.#makeHead(revision))
  }

  /** Ends the watch with a failure. Only `Compacted` leaves the stream open. */
  fail(failure: ServiceError): void {
    const { call } = this.#out
    this.#flush()
    if (failure._tag !== "Compacted") return call.fail(failure)
    const compact_revision = failure.compactRevision + 1
    this.#out.send({ header: call.node.header(0), watch_id: this.#id, canceled: true, compact_revision })
    this.close()
  }

  close(): void {
    this.#isClosed = true
    this.#forget()
    this.#out.withdraw(this.#ask)
    this.#out.withdraw(this.#onNews)
    this.feed.close()
    this.#out.progress.remove(this)
  }

  readonly #ask = (): void => {
    if (!this.#isClosed) this.feed.ask(this.#onNews)
  }

  readonly #onNews = (): void => {
    if (this.#out.isReserved) this.#out.awaitRoom(this.#onNews)
    else if (!this.#isClosed) this.#out.guard(this.#take)
  }

  readonly #take = (): void => {
    const taken = this.feed.take()
    if ("_tag" in taken) return this.fail(taken)
    for (let i = 0; i < taken.length; i++) {
      const message = taken[i]!
      if (message._tag !== "Changes" || this.#gather(message)) continue
      return this.#sendLarge(taken.slice(i).filter((one) => one._tag === "Changes"))
    }
    if (!this.#holdGathered()) this.#flush()
    this.#goOn()
  }

  #goOn(): void {
    this.#out.progress.noteAdvance(this)
    this.#out.awaitRoom(this.#ask)
  }

  /** The events that the client gets. */
  #select({ events, revision }: Changes): ReadonlyArray<WatchEvent> {
    const { previous, sendsDeletes, sendsPuts } = this.#asked
    const wanted = sendsPuts && sendsDeletes
      ? events
      : events.filter(({ _tag }) => _tag === "Put" ? sendsPuts : sendsDeletes)
    return previous && revision === this.#bareRevision ? wanted.map(dropPrevious) : wanted
  }

  /** Returns false, and gathers nothing, if previous values are missing. */
  #gather(changes: Changes): boolean {
    const events = this.#select(changes)
    if (this.#asked.previous && events.some(lacksPrevious)) return false
    if (events.length === 0) return true
    const encoded = events.map((event) => encodeEvent(event, changes.revision))
    const bytes = encoded.reduce((sum, { length }) => sum + length, 0)
    if (!this.#asked.mayFragment && this.#bytes + bytes > joinedBytes) this.#flush()
    for (const event of encoded) this.#gathered.push(event)
    this.#bytes += bytes
    this.#revision = changes.revision
    this.#revisionCount++
    return true
  }

  /** Returns true if the gathered events wait for more of the past. */
  #holdGathered(): boolean {
    if (this.#bytes === 0 || this.#revision >= this.#started || (this.feed.reached() ?? 0) >= this.#started) {
      return false
    }
    if (this.#revisionCount >= gatheredRevisions || this.#bytes >= gatheredBytes) return false
    const { ticket } = this.#out.call
    const { limit, used } = ticket.account.pools.streamBytes
    if (used >= limit * gatheringShare || ticket.take("streamBytes", this.#bytes - this.#heldBytes) !== null) {
      return false
    }
    this.#heldBytes = this.#bytes
    return true
  }

  #flush(): void {
    const events = this.#gathered
    if (events.length === 0) return
    const head = this.#makeHead(this.#revision)
    this.#forget()
    this.#isQuiet = false
    if (!this.#asked.mayFragment) return this.#out.sendEvents(head, events)
    const fragments = splitFragments(events)
    for (const some of fragments) this.#out.sendEvents({ ...head, fragment: some !== fragments.at(-1) }, some)
  }

  #forget(): void {
    if (this.#heldBytes > 0) this.#out.call.ticket.give("streamBytes", this.#heldBytes)
    this.#gathered = []
    this.#revisionCount = this.#bytes = this.#heldBytes = 0
  }

  #sendLarge(changes: ReadonlyArray<Changes>): void {
    const { call } = this.#out
    this.#flush()
    const revisions = changes.map((one) => this.#select(one).map((event) => ({ event, revision: one.revision })))
      .filter((events) => events.length > 0)
    const bytes = revisions.flat().reduce((sum, dated) => sum + weigh(dated), 0)
    const refusal = call.ticket.take("streamBytes", bytes, true)
    if (refusal !== null) return call.fail(refusal)
    // Their sizes are not known yet, so each revision has a response of its own.
    const responses = revisions.map((events) =>
      sendLargeResponse(call, this.#makeHead(events[0]!.revision), events, this.#asked.mayFragment)
    )
    this.#isSendingLarge = true
    this.#out.reserve(Effect.all(responses, { discard: true }), () => {
      call.ticket.give("streamBytes", bytes)
      this.#isSendingLarge = this.#isQuiet = false
      this.#goOn()
    })
  }

  /** As in etcd, a response with past events has the node's revision, not theirs. */
  #makeHead(revision: number): Sent<"WatchResponse"> {
    const shown = Math.max(revision, this.#started)
    this.#out.progress.noteSent(shown)
    return { header: this.#out.call.node.header(shown), watch_id: this.#id }
  }
}

const weigh = ({ event }: DatedEvent): number =>
  (event._tag === "Put" ? event.entry.value.length : 0) + (event.previous?.value?.length ?? 0)
