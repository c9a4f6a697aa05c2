/**
 * A list of events, held as numbers in a few arrays instead of as objects. A busy node keeps a hundred thousand of
 * them, and copying and marking so many objects would cost the garbage collector more than the rest of applying.
 *
 * An event becomes an object when it is read. Values are views of the record that contained them.
 */
import type { Entry, Key } from "../../domain/Entry.ts"
import { type EventPage, type HistoryPlace, placeAfter, type PreviousEntry } from "../../domain/HistoryEvent.ts"
import { type LeaseId, withTtl } from "../../domain/Lease.ts"
import type { Revision } from "../../domain/Position.ts"
import type { HistoryEvent } from "../../ports/StateStore.ts"

/** Events in one piece of the list; a power of two. */
const pieceEvents = 128
const pieceShift = 7
const placeMask = pieceEvents - 1
/** Numbers of one event, by their place: */
const numbersPerEvent = 13
const revisionAt = 0
const positionAt = 1
const historyBytesAt = 2
const createRevisionAt = 3
const versionAt = 4
const leaseAt = 5
const valueOffsetAt = 6
const valueLengthAt = 7
/** The mod revision of the replaced entry, 0 if there was none; then its other metadata. */
const previousAt = 8
const previousCreateAt = 9
const previousVersionAt = 10
const previousLeaseAt = 11
const previousBytesAt = 12
/** If there was none: the revision at which the key was deleted before, 0 if that is not known. */
const beforeAt = previousCreateAt
/** Of a deletion: 1 if the key's time was over. */
const expiredAt = versionAt
/** Stands for no lease, and for an unknown length. */
const none = -1

const noEvents: EventPage = { events: [], next: null }

/** A fixed number of events, in arrays that never grow. */
class Piece {
  readonly keys: Array<Key | null> = new Array<Key | null>(pieceEvents).fill(null)
  /** The value; null if the event deleted its key. */
  readonly sources: Array<ArrayBufferLike | null> = new Array<ArrayBufferLike | null>(pieceEvents).fill(null)
  readonly numbers = new Float64Array(pieceEvents * numbersPerEvent)
}

export class EventList implements Iterable<HistoryEvent> {
  private readonly pieces: Array<Piece> = []
  private count = 0
  /**
   * 1 if a later event changes the key again, else 2 if the event is transient. This is one array, because it is
   * written to at any place, not only at its end.
   */
  private superseded = new Uint8Array(8 * pieceEvents)

  get length(): number {
    return this.count
  }

  /**
   * Adds the event that follows all before it; its entry's mod revision is its own revision. For a key that is created
   * again, `before` is the revision of its deletion, or 0.
   */
  add({ entry, expired, historyBytes, key, position, previous, revision }: HistoryEvent, before = 0): void {
    const place = this.count++ & placeMask
    if (place === 0) this.grow()
    const { keys, numbers, sources } = this.pieces[this.pieces.length - 1]!
    const at = place * numbersPerEvent
    keys[place] = key
    numbers[at + revisionAt] = revision
    numbers[at + positionAt] = position
    numbers[at + historyBytesAt] = historyBytes
    if (entry !== null) {
      sources[place] = entry.value.buffer
      numbers[at + createRevisionAt] = entry.createRevision
      numbers[at + versionAt] = entry.version
      numbers[at + leaseAt] = endOf(entry)
      numbers[at + valueOffsetAt] = entry.value.byteOffset
      numbers[at + valueLengthAt] = entry.value.length
    } else if (expired === true) numbers[at + expiredAt] = 1
    if (previous !== null) {
      numbers[at + previousAt] = previous.modRevision
      numbers[at + previousCreateAt] = previous.createRevision
      numbers[at + previousVersionAt] = previous.version
      numbers[at + previousLeaseAt] = endOf(previous)
      numbers[at + previousBytesAt] = previous.valueBytes ?? none
    } else numbers[at + beforeAt] = before
  }

  /** An event that comes now changes the same key as the one at `index`. */
  supersede(index: number): void {
    this.superseded[index] = 1
  }

  /** The event at `index` deletes a key that exists nowhere but in this list. Only reads of the past need it. */
  markTransient(index: number): void {
    this.superseded[index] = 2
  }

  isTransient(index: number): boolean {
    return this.superseded[index] === 2
  }

  /** As of an array: below 0 it counts from the end. */
  at(place: number): HistoryEvent | undefined {
    const index = place < 0 ? place + this.count : place
    if (index < 0 || index >= this.count) return undefined
    const { keys, numbers } = this.pieces[index >> pieceShift]!
    const at = (index & placeMask) * numbersPerEvent
    const isCreation = numbers[at + previousAt] === 0
    const event: HistoryEvent = {
      revision: integer(numbers[at + revisionAt]!) as Revision,
      position: integer(numbers[at + positionAt]!),
      key: keys[index & placeMask]!,
      entry: this.entryAt(index),
      previous: isCreation ? null : previousOf(numbers, at),
      historyBytes: integer(numbers[at + historyBytesAt]!)
    }
    if (event.entry === null && numbers[at + expiredAt] === 1) return { ...event, expired: true }
    const before = isCreation ? integer(numbers[at + beforeAt]!) as Revision : 0
    return before === 0 ? event : { ...event, before }
  }

  /** The entry after the event; null if it deleted its key. */
  entryAt(index: number): Entry | null {
    const { keys, numbers, sources } = this.pieces[index >> pieceShift]!
    const place = index & placeMask
    const source = sources[place]!
    if (source === null) return null
    const at = place * numbersPerEvent
    return withTtl<Entry>({
      key: keys[place]!,
      value: new Uint8Array(source, numbers[at + valueOffsetAt], numbers[at + valueLengthAt]),
      createRevision: integer(numbers[at + createRevisionAt]!) as Revision,
      modRevision: integer(numbers[at + revisionAt]!) as Revision,
      version: integer(numbers[at + versionAt]!),
      leaseId: leaseOf(numbers[at + leaseAt]!)
    }, ttlOf(numbers[at + leaseAt]!))
  }

  /** Each key that the events change, with the entry that the last of them left. */
  *rows(): Generator<readonly [Key, Entry | null], void> {
    for (let i = 0; i < this.count; i++) if (this.isLast(i)) yield [this.keyAt(i), this.entryAt(i)]
  }

  /** True if no later event of the list changes the key of the one at `index`. */
  isLast(index: number): boolean {
    return this.superseded[index] !== 1
  }

  keyAt(index: number): Key {
    return this.pieces[index >> pieceShift]!.keys[index & placeMask]!
  }

  /** The first event of the given revision or of the next that has one; with a key, its event at this revision. */
  eventAt(revision: Revision, key?: Key): HistoryEvent | undefined {
    const first = this.indexOf(revision)
    if (key === undefined) return this.at(first)
    for (let i = first; i < this.count && this.revisionAt(i) === revision; i++) {
      if (this.keyAt(i) === key) return this.at(i)
    }
    return undefined
  }

  /** The wanted ones among `most` events from a place on. */
  page({ position, revision }: HistoryPlace, most: number, wanted: (key: Key) => boolean): EventPage {
    let first = this.indexOf(revision)
    if (first < this.count && this.revisionAt(first) === revision) first += position
    const end = Math.min(this.count, first + most)
    if (first >= end) return noEvents
    const events: Array<HistoryEvent> = []
    for (let i = first; i < end; i++) if (wanted(this.keyAt(i))) events.push(this.at(i)!)
    return { events, next: placeAfter(this.at(end - 1)!, this.at(end)?.revision) }
  }

  /** Calls `visit` for each event from a revision on. */
  visitFrom(revision: Revision, visit: (key: Key, revision: Revision) => void): void {
    // These are the last few, so a binary search would touch more memory than the visit does.
    let first = this.count
    while (first > 0 && this.revisionAt(first - 1) >= revision) first--
    for (let i = first; i < this.count; i++) visit(this.keyAt(i), this.revisionAt(i))
  }

  /** The revision of the first event; undefined if there is none. */
  get firstRevision(): Revision | undefined {
    return this.count === 0 ? undefined : this.revisionAt(0)
  }

  *[Symbol.iterator](): Generator<HistoryEvent, void> {
    for (let i = 0; i < this.count; i++) yield this.at(i)!
  }

  private grow(): void {
    this.pieces.push(new Piece())
    if (this.count <= this.superseded.length) return
    const superseded = new Uint8Array(2 * this.superseded.length)
    superseded.set(this.superseded)
    this.superseded = superseded
  }

  /** The index of the first event with at least this revision. */
  private indexOf(revision: Revision): number {
    let low = 0
    let high = this.count
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.revisionAt(middle) < revision) low = middle + 1
      else high = middle
    }
    return low
  }

  private revisionAt(index: number): Revision {
    const { numbers } = this.pieces[index >> pieceShift]!
    return integer(numbers[(index & placeMask) * numbersPerEvent + revisionAt]!) as Revision
  }
}

/**
 * The number as a small integer if possible. A number from an array of doubles is a double to the engine, and
 * objects that hold it would get a different layout.
 */
const integer = (number: number): number => number <= 0x3fff_ffff ? number | 0 : number

/** A lease and a time to live exclude each other, so one number holds either: a time counts down from `none`. */
const endOf = ({ leaseId, ttl }: PreviousEntry): number => leaseId ?? none - (ttl ?? 0)
const leaseOf = (end: number): LeaseId | null => end <= none ? null : integer(end) as LeaseId
const ttlOf = (end: number): number | undefined => end < none ? integer(none - end) : undefined

const previousOf = (numbers: Float64Array, at: number): PreviousEntry => {
  const valueBytes = integer(numbers[at + previousBytesAt]!)
  const createRevision = integer(numbers[at + previousCreateAt]!) as Revision
  const modRevision = integer(numbers[at + previousAt]!) as Revision
  const version = integer(numbers[at + previousVersionAt]!)
  const leaseId = leaseOf(numbers[at + previousLeaseAt]!)
  return withTtl<PreviousEntry>(
    valueBytes === none
      ? { createRevision, modRevision, version, leaseId }
      : { createRevision, modRevision, version, leaseId, valueBytes },
    ttlOf(numbers[at + previousLeaseAt]!)
  )
}
