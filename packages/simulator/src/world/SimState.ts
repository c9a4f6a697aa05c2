/** The checkpointed state on a simulated disk: rows, history and the meta record. Each checkpoint is atomic. */
import {
  type Checkpoint,
  type ClusterId,
  compareKeys,
  type Entry,
  type EventPage,
  headerOfState,
  type HistoryEvent,
  type HistoryPlace,
  type IncomingSnapshot,
  isStorageFailed,
  type Key,
  type LogId,
  type LogIndex,
  metaOfSnapshot,
  type NodeId,
  type PastStore,
  type Revision,
  type Scan,
  SessionRowMap,
  type SnapshotContent,
  SnapshotUnwritten,
  type StateMeta,
  StateStore,
  StorageFailed,
  type StoredSnapshot,
  type Term,
  withoutHistory,
  withoutValue
} from "@distkv/core"
import {
  type ExpiryIndex,
  keepsPast,
  MemoryPast,
  MemoryReceiver,
  metadataOf,
  pageOf,
  pastStore,
  type ReadSnapshot,
  snapshotOf
} from "@distkv/core/internal/simulator"
import { Effect } from "effect"
import type { SimDevice } from "./SimDevice.ts"
import type { DiskObserver } from "./SimDisk.ts"
import { makeExpiryIndex } from "./SimExpiryIndex.ts"
import type { SimWorld } from "./SimWorld.ts"

/** A copy of a state. */
export interface StateCopy {
  readonly meta: StateMeta | null
  readonly installed: LogId | null
  readonly discardedFor?: LogId | null
  readonly rows: ReadonlyMap<Key, Entry>
  readonly history: ReadonlyArray<HistoryEvent>
  readonly sessions: ReadonlyArray<Uint8Array>
  readonly past: MemoryPast
}

/** An event as a minimal store keeps it. */
const firstReleaseEvent = ({ entry, historyBytes, key, position, previous, revision }: HistoryEvent): HistoryEvent => {
  if (previous === null) return { revision, position, key, entry, previous, historyBytes }
  const { createRevision, leaseId, modRevision, version } = previous
  const kept = { createRevision, modRevision, version, leaseId }
  return { revision, position, key, entry, previous: kept, historyBytes }
}

export class SimState {
  /** False for a minimal store: it cannot read the past. */
  keepsPast = true
  /** False for a store that neither counts nor copies the past. */
  copiesPast: boolean
  /** Undefined for a store without an index of expiring keys, as in the first three releases. */
  readonly expiry: ExpiryIndex | undefined
  meta: StateMeta | null = null
  /** The last entry in the latest installed snapshot. */
  installed: LogId | null = null
  /** The snapshot for which entries and history were discarded, until one is installed. */
  discardedFor: LogId | null = null
  /** Number of successive snapshot installs behind this state. */
  private generation = 0
  /** True while a snapshot is being received. */
  private isReceiving = false
  /** The key of the damaged row; null if there is none. */
  private rotten: Key | null = null
  /** Selects the bit to flip in the next stored piece of a snapshot; null for none. */
  private flip: number | null = null
  past = new MemoryPast()
  private rows = new Map<Key, Entry>()
  private history: Array<HistoryEvent> = []
  private sessions = new SessionRowMap()
  /** The sorted keys; null after a change of the set of keys. */
  private sorted: Array<Key> | null = null
  private readonly world: SimWorld
  private readonly node: NodeId
  private readonly device: SimDevice
  private readonly durableTermAt: (index: LogIndex) => Term | undefined
  private readonly observer: DiskObserver | null

  constructor(
    world: SimWorld,
    node: NodeId,
    device: SimDevice,
    durableTermAt: (index: LogIndex) => Term | undefined,
    observer: DiskObserver | null
  ) {
    this.world = world
    this.node = node
    this.device = device
    this.durableTermAt = durableTermAt
    this.observer = observer
    this.copiesPast = world.random.fork(`store of ${node}`).chance(0.75)
    const random = world.random.fork(`expiry of ${node}`)
    const cacheBytes = random.chance(0.5) ? 0 : 500
    this.expiry = random.chance(0.75) ? makeExpiryIndex(() => this.sessions.all(), cacheBytes) : undefined
  }

  /** The keys of all rows. */
  get keys(): ReadonlyArray<Key> {
    return [...this.rows.keys()]
  }

  /** True if a row is damaged. */
  get isRotten(): boolean {
    return this.rotten !== null
  }

  /** Flips a bit in the row of this key. */
  flipRow(key: Key): void {
    this.rotten = key
  }

  /** Flips a bit in the next stored piece of a snapshot. `which` selects the bit. */
  flipNextPiece(which: number): void {
    this.flip = which
  }

  /** Stores further pieces unchanged. */
  keepPieces(): void {
    this.flip = null
  }

  wipe(): void {
    this.rotten = null
    this.meta = null
    this.installed = null
    this.discardedFor = null
    this.rows = new Map()
    this.history = []
    this.past = new MemoryPast()
    this.sessions = new SessionRowMap()
    this.sorted = null
  }

  /** The size of all values, each counted once. */
  get bytes(): number {
    if (this.discardedFor !== null) return 0
    const past = this.history.filter(({ key, revision }) => this.rows.get(key)?.modRevision !== revision)
    return [...this.rows.values(), ...past.map(({ entry }) => entry)].reduce(
      (sum, one) => sum + (one?.value.length ?? 0),
      0
    )
  }

  /** The entries stay, so that a read of one is noticed. */
  discard(last: LogId, rows: ReadonlyArray<Uint8Array>): void {
    this.sessions = new SessionRowMap(rows)
    this.discardedFor = last
    this.observer?.happened("state discarded")
  }

  /** Connects a new process. */
  attach(): void {
    if (this.isReceiving) this.observer?.snapshots.broken()
    this.isReceiving = false
  }

  copy(): StateCopy {
    const { discardedFor, history, installed, meta, past, rows, sessions } = this
    const data = { rows: new Map(rows), history: [...history], sessions: sessions.all(), past: past.clone() }
    return { meta, installed, discardedFor, ...data }
  }

  restore(copy: StateCopy): void {
    this.rotten = null
    this.meta = copy.meta
    this.installed = copy.installed
    this.discardedFor = copy.discardedFor ?? null
    this.rows = new Map(copy.rows)
    this.history = [...copy.history]
    this.past = copy.past.clone()
    this.sessions = new SessionRowMap(copy.sessions)
    this.sorted = null
  }

  store(): StateStore["Service"] {
    return StateStore.of({
      recover: this.device.read(() => this.meta),
      checkpoint: (checkpoint) => {
        this.checkNotAhead(checkpoint.meta)
        const copy: Checkpoint = {
          meta: checkpoint.meta,
          rows: new Map([...checkpoint.rows].map(([key, entry]) => [key, entry === null ? null : copyOf(entry)])),
          history: this.keepsPast ? [...checkpoint.history] : Array.from(checkpoint.history, firstReleaseEvent),
          sessions: checkpoint.sessions.map((row) => ({ ...row, bytes: row.bytes?.slice() ?? null }))
        }
        const pages = 8 + [...copy.rows].length
        return Effect.suspend(() => this.device.write("checkpoint", () => this.apply(copy), null, pages))
      },
      getUnsafe: (key) => this.get(key),
      metadataUnsafe: (key) => this.keepsPast ? metadataOf(this.get(key)) : this.get(key),
      scanUnsafe: (scan) => this.scan(scan),
      eventAtUnsafe: (revision, key) => this.eventAt(revision, key),
      eventsUnsafe: this.keepsPast ? (place, most, wanted) => this.eventsFrom(place, most, wanted) : undefined,
      sessionsUnsafe: () => this.sessions.all(),
      installed: this.device.read(() => this.installed),
      snapshot: (clusterId, content) => this.device.read(() => this.snapshot(clusterId, content)),
      receive: Effect.sync(() => this.receive()),
      expiry: this.expiry,
      past: this.keepsPast ? this.reads() : undefined
    })
  }

  /** As a store with blocks of events does, it needs a second call for entries that changed since. */
  private reads(): PastStore {
    const { copyAt, countUnsafe, ...past } = pastStore(this)
    const later: Partial<PastStore> = { copyAt: (scan, at) => failOnDamage(copyAt!(scan, at)), countUnsafe }
    return {
      ...past,
      ...(this.copiesPast && later),
      copy: (scan) => failOnDamage(past.copy(scan)),
      entryAtUnsafe: (key, at, keysOnly, from) => {
        const last = this.past.lastChange(key)
        return from === undefined && last !== undefined && last > at ? last : past.entryAtUnsafe(key, at, keysOnly)
      }
    }
  }

  private snapshot(clusterId: ClusterId | null, content: SnapshotContent = "whole"): StoredSnapshot | null {
    if (this.meta === null) return null
    const [meta, events] = content === "whole" ? [this.meta, this.history] : [withoutHistory(this.meta), []]
    const past = this.keepsPast && content === "whole" && keepsPast(meta.membership) ? this.past : null
    const stored = snapshotOf(headerOfState(meta, clusterId), this.scan(everything), events, this.sessions.all(), past)
    this.world.timeline.mix(stored.id.checksum)
    this.observer?.snapshots.built(stored.id, this.generation)
    const read = (offset: number, length: number) =>
      Effect.flatMap(Effect.orDie(this.device.read(() => null)), () => stored.read(offset, length))
    return { ...stored, read }
  }

  /** Receives a snapshot, which becomes the state in a single step when it is installed. */
  private receive(): IncomingSnapshot {
    if (this.isReceiving) this.observer?.snapshots.replaced()
    this.isReceiving = true
    const receiver = new MemoryReceiver()
    let isDamaged = false
    let prepared: ReadSnapshot | null = null
    return {
      // A separate file, whose failures do not affect the state.
      append: (bytes) =>
        this.device.read(() => {
          isDamaged ||= this.flip !== null
          receiver.append(this.kept(bytes))
        }).pipe(
          Effect.mapError(({ message }) => new SnapshotUnwritten({ message }))
        ),
      prepare: Effect.gen({ self: this }, function*() {
        if (isDamaged) this.observer?.happened("damaged snapshot judged")
        const snapshot = yield* receiver.read
        if (isDamaged) {
          this.observer?.broken("D03", `${this.node} takes a snapshot in which a bit has flipped for whole`)
        }
        for (let i = 0; i < preparingWrites; i++) yield* this.device.write("snapshot", () => {})
        prepared = snapshot
        return snapshot.header
      }),
      install: Effect.suspend(() => {
        const snapshot = prepared
        if (snapshot === null) return Effect.fail(new StorageFailed({ message: "there is no prepared snapshot" }))
        return Effect.as(
          this.device.write("install", () => this.replace(snapshot)),
          metaOfSnapshot(snapshot.header)
        )
      })
    }
  }

  /** Returns a piece as it is stored on the disk. */
  private kept(piece: Uint8Array): Uint8Array {
    const { flip } = this
    if (flip === null || piece.length === 0) return piece
    this.flip = null
    const kept = Uint8Array.from(piece)
    kept[flip % kept.length]! ^= 1 << (flip >>> 29)
    return kept
  }

  /** Reads the row of this key. Throws if it is damaged. */
  get(key: Key): Entry | undefined {
    if (this.discardedFor !== null) this.observer?.broken("I76", `${this.node} reads ${key} from a discarded state`)
    if (key !== this.rotten) return this.rows.get(key)
    this.observer?.happened("damaged row read")
    this.device.mustEnd("a damaged row")
    throw new StorageFailed({ message: `${this.node}: the row of ${key} is damaged: its checksum is wrong` })
  }

  private replace(snapshot: ReadSnapshot): void {
    const { header, rows } = snapshot
    this.rotten = null
    const meta = metaOfSnapshot(header)
    this.checkMonotonic(meta)
    this.meta = meta
    this.generation = this.observer?.snapshots.installed(header.last) ?? 1
    this.isReceiving = false
    this.installed = header.last
    this.discardedFor = null
    this.rows = new Map(rows.flatMap((row) => row._tag === "Entry" ? [[row.entry.key, row.entry]] : []))
    this.history = rows.flatMap((row) => row._tag === "Event" ? [row.event] : [])
    this.past = MemoryPast.installed(snapshot)
    this.sessions = new SessionRowMap(rows.flatMap((row) => row._tag === "Session" ? [row.row] : []))
    this.sorted = null
    this.world.timeline.mix(header.last.index)
  }

  eventAt(revision: Revision, key?: Key): HistoryEvent | undefined {
    return this.history.find((event) =>
      key === undefined ? event.revision >= revision : event.revision === revision && event.key === key
    )
  }

  private eventsFrom({ position, revision }: HistoryPlace, most: number, wanted: (key: Key) => boolean): EventPage {
    const first = this.history.findIndex((event) =>
      event.revision > revision || (event.revision === revision && event.position >= position)
    )
    return pageOf(this.history, first < 0 ? this.history.length : first, most, wanted)
  }

  private apply(checkpoint: Checkpoint): void {
    this.checkMonotonic(checkpoint.meta)
    this.meta = checkpoint.meta
    const replaced = Array.from(checkpoint.rows, ([key]) => this.rows.get(key)).filter((entry) => entry !== undefined)
    for (const [key, entry] of checkpoint.rows) {
      if (key === this.rotten) this.rotten = null
      if (this.rows.has(key) !== (entry !== null)) this.sorted = null
      if (entry === null) this.rows.delete(key)
      else this.rows.set(key, entry)
    }
    this.past.add(checkpoint, replaced, this.rows)
    this.sessions.change(checkpoint.sessions)
    for (const event of checkpoint.history) this.history.push(event)
    this.history = this.history.filter((event) => event.revision > checkpoint.meta.compactRevision)
    this.world.timeline.mix(checkpoint.meta.applied.index)
  }

  *scan(scan: Scan): Iterable<Entry> {
    this.sorted ??= [...this.rows.keys()].sort(compareKeys)
    const keys = scan.reverse ? [...this.sorted].reverse() : this.sorted
    for (const key of keys) {
      if (scan.from !== null && compareKeys(key, scan.from) < 0) continue
      if (scan.to !== null && compareKeys(key, scan.to) >= 0) continue
      if (scan.prefix !== null && !key.startsWith(scan.prefix)) continue
      const entry = this.get(key)
      if (entry !== undefined) yield scan.keysOnly ? withoutValue(entry) : entry
    }
  }

  /** Checks that the state is not ahead of the durable log, because its content would be unknown after a crash. */
  private checkNotAhead(meta: StateMeta): void {
    const { index, term } = meta.applied
    if (index === 0 || this.durableTermAt(index) === term) return
    this.observer?.broken(
      "I8",
      `${this.node} checkpoints entry ${index} of term ${term}, which its own disk does not hold ` +
        `(there: ${this.durableTermAt(index) ?? "nothing"})`
    )
  }

  private checkMonotonic(meta: StateMeta): void {
    const before = this.meta
    if (before === null) return
    if (meta.applied.index < before.applied.index || meta.revision < before.revision) {
      this.observer?.broken(
        "I8",
        `${this.node} checkpoints applied ${meta.applied.index}, revision ${meta.revision} over ` +
          `${before.applied.index}, ${before.revision}`
      )
    }
  }
}

/** Only here can a store in memory have a damaged row. */
const failOnDamage = <A, E, R>(copy: Effect.Effect<A, E, R>): Effect.Effect<A, E | StorageFailed, R> =>
  Effect.catchDefect(copy, (cause) => isStorageFailed(cause) ? Effect.fail(cause) : Effect.die(cause))

/** Number of commits that prepare a received snapshot before its install. */
const preparingWrites = 3

const everything: Scan = { from: null, to: null, prefix: null, reverse: false, keysOnly: false }

const copyOf = (entry: Entry): Entry => ({ ...entry, value: Uint8Array.from(entry.value) })
