/**
 * The state as of the last applied entry: the changes since the last checkpoint, on top of the state store.
 *
 * Changes gather in a layer. A checkpoint freezes the layer and begins a new one; until the checkpoint has succeeded,
 * reads see the frozen layer between the two. The overlay also caches the metadata of keys that were used, and the
 * values of keys that are read, so a key in use needs no read of the store.
 *
 * Invariant: a cached key that is in no layer is equal to that in the store.
 */
import type { Entry, Key } from "../../domain/Entry.ts"
import { compareKeys, withoutValue } from "../../domain/Entry.ts"
import type { LeaseId } from "../../domain/Lease.ts"
import type { Revision } from "../../domain/Position.ts"
import type { Checkpoint, HistoryEvent, Scan, StateStore, StoredMetadata } from "../../ports/StateStore.ts"
import { CacheAdmission } from "./CacheAdmission.ts"
import { estimateChangeMemory } from "./CheckpointMemory.ts"
import { EventList } from "./EventList.ts"
import { Gaps } from "./Gaps.ts"
import { ChangesInOrder, KeyOrder } from "./KeyOrder.ts"
import { resumeAfter, resumeAt } from "./PageBounds.ts"
import { ValueSlabs } from "./ValueSlabs.ts"
import { eventWork, orderWork, rowWork } from "./Work.ts"

/** The bytes that a change takes beside its key and value: its event, and the place of its key. */
const changeOverhead = 256
/** The most keys that are cached without being in a layer. A long key counts as several. */
const rememberedMost = 32_768
const countKey = (key: Key): number => 1 + (key.length >> 7)
/** The most bytes of cached entries with values, the bytes that each takes beside its value, … */
const valuesMost = 16 * 1024 * 1024
const valueOverhead = 256
/** … and the largest entry, so that a few cannot fill the cache. */
const valueMost = 256 * 1024
/**
 * A scan that has read so many bytes of replaced values in a row passes the following ones by their keys. After a range
 * delete, reading them all from the disk would stop the node for seconds.
 */
const maxWastedBytes = 32 * 1024

/** The changes between two checkpoints. */
class Layer {
  readonly number: number
  readonly events = new EventList()
  readonly order = new KeyOrder(this.events)
  /** The number of keys that it changes, by `countKey`. */
  keys = 0
  bytes = 0
  /** The memory that its checkpoint will take (`CheckpointMemory.ts`). */
  memoryBytes = 0
  hasDeletions = false

  constructor(number: number) {
    this.number = number
  }
}

/** One key as the last applied entry left it; changed in place. */
class Row implements StoredMetadata {
  readonly key: Key
  /**
   * The number of the newest layer that changes the key, and its last event there. Once that layer is saved, the store
   * has it.
   */
  layer = 0
  event = 0
  isPresent = false
  /** True if neither the store nor an older layer has anything for the key. */
  isNew = false
  createRevision = 0 as Revision
  /** Of an absent key: the revision of its deletion, 0 if it is not known. */
  modRevision = 0 as Revision
  version = 0
  leaseId: LeaseId | null = null
  ttl: number | undefined = undefined
  /** The length of the value, if it is known. */
  valueBytes: number | undefined = undefined
  /** The entry in the store; null if it is not cached, or a layer changes it. */
  entry: Entry | null = null

  constructor(key: Key) {
    this.key = key
  }

  become({ createRevision, leaseId, modRevision, ttl, version }: StoredMetadata, valueBytes: number | undefined): void {
    this.isPresent = true
    this.createRevision = createRevision
    this.modRevision = modRevision
    this.version = version
    this.leaseId = leaseId
    this.ttl = ttl
    this.valueBytes = valueBytes
  }
}

type Store = Pick<StateStore["Service"], "getUnsafe" | "metadataUnsafe" | "scanUnsafe" | "eventAtUnsafe">

export class Overlay {
  /** The work done here so far, in the unit of `Work.ts`. */
  work = 0
  private readonly store: Store
  private readonly rows = new Map<Key, Row>()
  /** Their number, by `countKey`. */
  private keys = 0
  private active = new Layer(1)
  private frozen: Layer | null = null
  /** The number of the last layer that the store contains. */
  private saved = 0
  /** The row that was read last. Usually it is the next one to change. */
  private last: Row | null = null
  /** The weight of all cached entries. */
  private valueBytes = 0
  private slabs = new ValueSlabs()
  private readonly admission = new CacheAdmission()
  private readonly gaps = new Gaps()

  constructor(store: Store) {
    this.store = store
  }

  /** The bytes held, approximately. Each change counts its value, which an event shares with its log record. */
  get bytes(): number {
    return this.active.bytes + (this.frozen?.bytes ?? 0)
  }

  /** Events of both layers. */
  get changes(): number {
    return this.active.events.length + (this.frozen?.events.length ?? 0)
  }

  /** The keys and bytes of the changes since the last `freeze`. */
  get unfrozen(): Readonly<Pick<Layer, "keys" | "bytes" | "memoryBytes">> {
    return this.active
  }

  get isFrozen(): boolean {
    return this.frozen !== null
  }

  /** The result belongs to the overlay, and changes with the next event of the key. */
  metadata(key: Key): StoredMetadata | undefined {
    const row = this.rows.get(key) ?? this.remember(key)
    this.last = row
    return row.isPresent ? row : undefined
  }

  /** An entry in memory counts as work too, because its reader copies or sends the value. */
  get(key: Key): Entry | undefined {
    const entry = this.find(key)
    this.work += rowWork + (entry?.value.length ?? 0)
    return entry
  }

  private find(key: Key): Entry | undefined {
    const row = this.rows.get(key)
    if (row === undefined) return this.read(key)
    if (!row.isPresent) return undefined
    if (row.entry !== null) {
      this.admission.noteHit()
      return row.entry
    }
    const layer = this.layerOf(row)
    return layer === null ? this.read(key) : layer.events.entryAt(row.event)!
  }

  /** Adds a change; events must come in order. */
  add(event: HistoryEvent): void {
    const { active } = this
    const { entry, key } = event
    this.work += rowWork
    const known = this.last !== null && this.last.key === key ? this.last : this.rows.get(key)
    const row = known ?? this.place(key)
    active.memoryBytes += estimateChangeMemory(event, row.layer !== active.number)
    if (row.layer === active.number) active.events.supersede(row.event)
    else {
      row.isNew = known !== undefined && !row.isPresent && row.layer <= this.saved
      row.layer = active.number
      active.keys += countKey(key)
    }
    row.event = active.events.length
    if (row.entry !== null) {
      this.valueBytes -= weightOf(row.entry)
      row.entry = null
    }
    active.events.add(event, row.isPresent ? 0 : row.modRevision)
    if (entry !== null && !row.isPresent) this.gaps.fill(key)
    if (entry === null) {
      if (row.isNew) active.events.markTransient(row.event)
      active.hasDeletions = true
      row.isPresent = false
      row.modRevision = event.revision
    } else row.become(entry, entry.value.length)
    active.bytes += changeOverhead + key.length + (entry === null ? 0 : entry.value.length)
  }

  /**
   * The first event of the given revision, or of the next one that has events. With a key: its event at this revision.
   */
  eventAt(revision: Revision, key?: Key): HistoryEvent | undefined {
    const { active, firstRevision: first, frozen } = this
    // The store has the oldest events, the frozen layer newer ones, and the active layer the newest.
    if (first === undefined || revision < first) {
      this.work += eventWork
      const event = this.store.eventAtUnsafe(revision, key)
      this.work += event?.entry?.value.length ?? 0
      if (event !== undefined) return event
    }
    return frozen?.events.eventAt(revision, key) ?? active.events.eventAt(revision, key)
  }

  /** The first revision with an event in the layers; undefined if there is none. */
  get firstRevision(): Revision | undefined {
    return this.frozen?.events.firstRevision ?? this.active.events.firstRevision
  }

  /** The events since the last `freeze`. */
  get unfrozenEvents(): EventList {
    return this.active.events
  }

  /** The events of the layers, from the oldest on. */
  get events(): ReadonlyArray<EventList> {
    return this.frozen === null ? [this.active.events] : [this.frozen.events, this.active.events]
  }

  /**
   * The event of a key in the layers: its last one, or that at a revision. Undefined if there is none; the store may
   * have one then.
   */
  changeOf(key: Key, revision?: Revision): HistoryEvent | undefined {
    this.work += rowWork
    if (revision !== undefined) {
      return this.frozen?.events.eventAt(revision, key) ?? this.active.events.eventAt(revision, key)
    }
    const row = this.rows.get(key)
    return row === undefined ? undefined : this.layerOf(row)?.events.at(row.event)
  }

  /** The keys that the layers change, deleted ones included, in the order of the scan. */
  *changedKeys(scan: Scan, withTransient = true): Generator<Key, void> {
    const changes = new ChangesInOrder(this.layers(), scan, withTransient)
    for (let row = this.changedNext(changes); row !== undefined; row = this.changedNext(changes, row)) yield row.key
  }

  scan(scan: Scan): Iterable<Entry> {
    return this.gaps.scan(scan, (part) => this.merge(part))
  }

  /** The entries of the store, with the changes of the layers in their places. A deleted key is given as its name. */
  private *merge(scan: Scan): Generator<Entry | Key, void> {
    const changes = new ChangesInOrder(this.layers(), scan, false)
    const direction = scan.reverse ? -1 : 1
    let row = this.changedNext(changes)
    for (let rest: Scan | null = scan; rest !== null;) {
      const part: Scan = rest
      let wastedBytes = 0
      rest = null
      for (const entry of this.store.scanUnsafe(part)) {
        this.work += rowWork + entry.value.length
        let isChanged = false
        while (row !== undefined && compareKeys(row.key, entry.key) * direction <= 0) {
          isChanged = row.key === entry.key
          yield this.shown(row, scan)
          row = this.changedNext(changes, row)
        }
        wastedBytes = isChanged ? wastedBytes + entry.value.length : 0
        if (wastedBytes > maxWastedBytes) rest = { ...resumeAfter(scan, entry.key), keysOnly: true }
        else if (!isChanged && part.keysOnly !== scan.keysOnly) rest = resumeAt(scan, entry.key)
        if (rest !== null) break
        if (!isChanged) yield entry
      }
    }
    for (; row !== undefined; row = this.changedNext(changes, row)) yield this.shown(row, scan)
  }

  /** Sorts the changes for the next scan, until `work` has reached `most`. Returns true if all are sorted. */
  order(most: number): boolean {
    for (const { order } of this.layers()) {
      while (order.sortNext()) {
        this.work += orderWork
        if (this.work >= most) return false
      }
    }
    return true
  }

  /** Freezes the changes since the last call for a checkpoint. Reads still see them. */
  freeze(): Pick<Checkpoint, "rows" | "history"> {
    if (this.frozen !== null) throw new Error("a checkpoint is under way")
    const { events, number } = this.active
    this.frozen = this.active
    this.active = new Layer(number + 1)
    return { rows: { [Symbol.iterator]: () => events.rows() }, history: events }
  }

  /** The checkpoint has succeeded: the store contains the frozen layer. */
  thaw(): void {
    if (this.frozen !== null) this.saved = this.frozen.number
    this.frozen = null
    // Scans would have to pass the newer deletions again.
    if (!this.active.hasDeletions) this.gaps.clear()
  }

  /** The content of the store was replaced. */
  clear(): void {
    this.rows.clear()
    this.keys = 0
    this.gaps.clear()
    this.last = null
    this.valueBytes = 0
    this.slabs = new ValueSlabs()
    this.saved = this.active.number
    this.active = new Layer(this.saved + 1)
  }

  private remember(key: Key): Row {
    this.work += rowWork
    const metadata = this.store.metadataUnsafe(key)
    const row = this.place(key)
    if (metadata !== undefined) row.become(metadata, metadata.valueBytes)
    return row
  }

  /** Reads a key that is in no layer, and caches some of these reads. */
  private read(key: Key): Entry | undefined {
    const entry = this.store.getUnsafe(key)
    if (!this.admission.admit()) return entry
    const weight = entry === undefined ? 0 : weightOf(entry)
    if (weight > valueMost) return entry
    if (this.valueBytes + weight > valuesMost || this.slabs.bytes > valuesMost) this.forget()
    const row = this.rows.get(key) ?? this.place(key)
    if (entry !== undefined) {
      row.become(entry, entry.value.length)
      row.entry = this.slabs.keep(entry)
      this.valueBytes += weight
      this.admission.noteCached()
    }
    return entry
  }

  /** Empties the cache of keys that are in no layer. */
  private forget(): void {
    this.admission.noteFull()
    for (const { key, layer } of this.rows.values()) {
      if (layer > this.saved) continue
      this.rows.delete(key)
      this.keys -= countKey(key)
    }
    this.last = null
    this.valueBytes = 0
    this.slabs = new ValueSlabs()
  }

  private place(key: Key): Row {
    if (this.keys - this.active.keys - (this.frozen?.keys ?? 0) >= rememberedMost) this.forget()
    const row = new Row(key)
    this.rows.set(key, row)
    this.keys += countKey(key)
    return row
  }

  /** The layer with the present state of a row; null if the store has it. */
  private layerOf({ layer }: Row): Layer | null {
    return layer === this.active.number ? this.active : layer <= this.saved ? null : this.frozen
  }

  private shown(row: Row, { keysOnly }: Scan): Entry | Key {
    if (!row.isPresent) return row.key
    const entry = this.layerOf(row)!.events.entryAt(row.event)!
    return keysOnly ? withoutValue(entry) : entry
  }

  private layers(): ReadonlyArray<Layer> {
    return this.frozen === null ? [this.active] : [this.active, this.frozen]
  }

  /** The changed row after `last`. A row in both layers is returned with the newer one. */
  private changedNext(changes: ChangesInOrder<Layer>, last?: Row): Row | undefined {
    while (changes.next()) {
      this.work += rowWork
      const row = this.rows.get(changes.key)!
      if (row !== last && row.layer === changes.layer.number) return row
    }
    return undefined
  }
}

const weightOf = (entry: Entry): number => entry.value.length + valueOverhead
