/**
 * The history as the watches of a node read it: they share the work and the events.
 *
 * Watches that are behind leave an index of the keys that they passed (`HistorySpan.ts`). A second watch reads the
 * events there for all that follow. So a thousand watches that resume cost one scan, even if they come one by one.
 * Other events are kept only until all waiting watches are served.
 *
 * Invariant: a page has exactly the events that the store would return. The history at a place never changes, not even
 * with a snapshot, so nothing here gets stale.
 */
import type { Entry, Key } from "../../domain/Entry.ts"
import type { HistoryEvent, HistoryPlace } from "../../domain/HistoryEvent.ts"
import { partition } from "../../domain/order/Partition.ts"
import type { Revision } from "../../domain/Position.ts"
import { rowWork } from "../../store/keys/Work.ts"
import type { StateMachine } from "../../store/StateMachine.ts"
import { HistorySpan, maxParts, type Part } from "./HistorySpan.ts"
import { comparePlaces, SharedEvent, weigh } from "./SharedEvent.ts"
import type { Watch } from "./Watches.ts"

export interface SharedPage {
  readonly events: ReadonlyArray<SharedEvent>
  /** Null if the history ends before the place. */
  readonly next: HistoryPlace | null
}

/** The most events examined in one step. */
export const pageEvents = 128
const spanKeys = 1024
/** A watch is behind if it reads from the store, or lacks this many revisions. */
const behindRevisions = 256
/** The limits of all spans, and of the other events. Beyond them, each watch reads for itself. */
const maxKeys = 256 * 1024
const maxSpanBytes = 64 * 1024 * 1024
const maxRecentBytes = 32 * 1024 * 1024
/** A span that is not used is dropped after `keptMs`, or after `sweepMs` if a limit is reached. */
const keptMs = 2000
const sweepMs = 250

const none: ReadonlyArray<never> = []
const all = (): boolean => true

export class SharedHistory {
  private readonly machine: StateMachine
  /** In the order of their starts. */
  private spans: Array<HistorySpan> = []
  private keyCount = 0
  private spanBytes = 0
  /** By revision and position. */
  private readonly recent = new Map<Revision, Array<SharedEvent | undefined>>()
  private recentBytes = 0
  private now = 0
  private sweptAt = 0

  constructor(machine: StateMachine) {
    this.machine = machine
  }

  /** The memory of the events that are kept. */
  get bytes(): number {
    return this.spanBytes + this.recentBytes
  }

  /** As `HistoryPages.page`, for at most `count` events of a watch. It indexes until the work has reached `most`. */
  page(watch: Watch, place: HistoryPlace, count: number, most: number): SharedPage | Revision {
    const { history, revision } = this.machine
    const isBehind = revision - place.revision >= behindRevisions || history.isStored(place.revision)
    const span = this.findSpan(place) ?? (isBehind ? this.addSpan(watch, place, most) : undefined)
    if (span === undefined) return this.readAlone(watch, place, count)
    span.usedAt = this.now
    history.addWork(2 * rowWork)
    const part = span.select(watch, place)
    if (part === undefined) return { events: none, next: span.next }
    if (part.kept === null && span.isShared && this.spanBytes < maxSpanBytes) this.fill(span, part)
    return part.kept === null
      ? this.readAlone(watch, comparePlaces(place, part.start) < 0 ? part.start : place, count)
      : this.pick(span, part, place, count)
  }

  /** Keeps the entry that an event replaced, for other watches. */
  keepReplaced(shared: SharedEvent, entry: Entry): void {
    const { span } = shared
    const bytes = weigh(entry)
    if (span === null) this.recentBytes += bytes
    else if (this.spanBytes >= maxSpanBytes) return
    else this.grow(span, bytes)
    shared.replaced = entry
  }

  /** Drops the spans that are no longer used. Call it before the watches of a turn read. */
  sweep(now: number): void {
    this.now = now
    if (this.spans.length === 0 || now - this.sweptAt < sweepMs) return
    this.sweptAt = now
    const isFull = this.spanBytes >= maxSpanBytes || this.keyCount >= maxKeys
    this.spans = this.spans.filter(({ usedAt }) => now - usedAt < (isFull ? sweepMs : keptMs))
    this.keyCount = this.spans.reduce((sum, { keyCount }) => sum + keyCount, 0)
    this.spanBytes = this.spans.reduce((sum, { bytes }) => sum + bytes, 0)
  }

  /** Call it after the watches of a turn have read. */
  release(areOthersWaiting: boolean): void {
    if (this.recentBytes === 0 || (areOthersWaiting && this.recentBytes < maxRecentBytes)) return
    this.recent.clear()
    this.recentBytes = 0
  }

  private countSpansUpTo(place: HistoryPlace): number {
    return partition(this.spans, ({ start }) => comparePlaces(start, place) <= 0)
  }

  private findSpan(place: HistoryPlace): HistorySpan | undefined {
    if (this.spans.length === 0) return undefined
    const span = this.spans[this.countSpansUpTo(place) - 1]
    return span !== undefined && comparePlaces(place, span.next) < 0 ? span : undefined
  }

  /** Reads only keys, until about where the next span begins. */
  private addSpan(watch: Watch, place: HistoryPlace, most: number): HistorySpan | undefined {
    if (this.keyCount >= maxKeys) return undefined
    const index = this.countSpansUpTo(place)
    const end = this.spans[index]?.start
    const parts: Array<Part> = []
    let start = place
    let count = 0
    do {
      const keys: Array<Key> = []
      const page = this.machine.history.page(start, pageEvents, (key) => keys.push(key) < 0)
      if (typeof page === "number" || page.next === null) break
      parts.push({ start, next: page.next, keys, kept: null })
      start = page.next
      count += keys.length
      if (count >= spanKeys || parts.length === maxParts) break
    } while (this.machine.work < most && (end === undefined || comparePlaces(start, end) < 0))
    if (parts.length === 0) return undefined
    const span = new HistorySpan(parts, watch)
    this.spans.splice(index, 0, span)
    this.keyCount += span.keyCount
    return span
  }

  /** A checkpoint may have moved the part's events since, so they may now be in several pages. */
  private fill(span: HistorySpan, part: Part): void {
    const events: Array<SharedEvent> = []
    for (let place = part.start; comparePlaces(place, part.next) < 0;) {
      const page = this.machine.history.page(place, pageEvents, all)
      if (typeof page === "number" || page.next === null) return
      for (const event of page.events) {
        if (comparePlaces(event, part.next) < 0) events.push(new SharedEvent(event, span))
      }
      place = page.next
    }
    span.fill(part, events)
    for (const { event } of events) this.grow(span, weigh(event.entry ?? event))
  }

  private grow(span: HistorySpan, bytes: number): void {
    span.bytes += bytes
    this.spanBytes += bytes
  }

  /** The selected events of a part. */
  private pick(span: HistorySpan, part: Part, place: HistoryPlace, count: number): SharedPage {
    const kept = part.kept!.events
    const events: Array<SharedEvent> = []
    let index = span.findSelected(part.kept!, partition(kept, ({ event }) => comparePlaces(event, place) < 0))
    let work = 0
    for (; index < kept.length && events.length < count; index = span.findSelected(part.kept!, index + 1)) {
      events.push(kept[index]!)
      work += rowWork / 4 + (kept[index]!.event.entry?.value.length ?? 0)
    }
    this.machine.history.addWork(work)
    const next = kept[index]?.event
    return { events, next: next === undefined ? part.next : { revision: next.revision, position: next.position } }
  }

  private readAlone({ wanted }: Watch, place: HistoryPlace, count: number): SharedPage | Revision {
    const page = this.machine.history.page(place, count, wanted)
    return typeof page === "number" ? page : { events: page.events.map(this.share), next: page.next }
  }

  private readonly share = (event: HistoryEvent): SharedEvent => {
    let events = this.recent.get(event.revision)
    if (events === undefined) this.recent.set(event.revision, events = [])
    const known = events[event.position]
    if (known !== undefined) return known
    this.recentBytes += weigh(event.entry ?? event)
    return events[event.position] = new SharedEvent(event, null)
  }
}
