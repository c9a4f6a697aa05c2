/**
 * The checkpointed state of one node: rows, history and position. Each checkpoint is one commit.
 *
 * During a checkpoint, all reads use a view from before it, because LMDB shows a commit slightly before its success is
 * known here. Rows are encoded in slices, so that a large checkpoint never blocks the event loop for long; only passing
 * them to LMDB is a single step.
 */
import type {
  Checkpoint,
  ClusterId,
  Entry,
  EventPage,
  HistoryEvent,
  HistoryPlace,
  IncomingSnapshot,
  Key,
  LogId,
  PastStore,
  Revision,
  Scan,
  SnapshotContent,
  StateMeta,
  StoredMetadata,
  StoredSnapshot
} from "@distkv/core"
import { metaOfSnapshot, type SnapshotUnwritten, StorageFailed } from "@distkv/core"
import type { Effect, Scope } from "effect"
import type { RangeOptions, Transaction } from "lmdb"
import { buildIndex } from "./expiry/IndexBuild.ts"
import { IndexReader } from "./expiry/IndexReader.ts"
import type { FailStop } from "./io/Failure.ts"
import { reading, Repeated, Sequence } from "./io/Failure.ts"
import type { Environment } from "./lmdb/Environment.ts"
import { Batch } from "./lmdb/Environment.ts"
import type { MetaRows, Owner, PastMeta } from "./lmdb/MetaRows.ts"
import { formats, generationRow, installedRow, ownerRow, pastRow, stateMetaRow } from "./lmdb/MetaRows.ts"
import { OutgoingFiles, type StateView } from "./snapshots/OutgoingFiles.ts"
import { startAfter } from "./snapshots/SnapshotBuild.ts"
import { removeSnapshotFiles } from "./snapshots/SnapshotFile.ts"
import { type Prepared, receiveSnapshot } from "./snapshots/SnapshotReceipt.ts"
import { CheckpointBatch } from "./tables/CheckpointBatch.ts"
import { sweepAlone } from "./tables/HistorySweep.ts"
import type { FindValue } from "./tables/LargeValues.ts"
import { PastRows } from "./tables/PastRows.ts"
import { countCreated, countKeys, scanRows } from "./tables/RowScans.ts"
import { sessionRowUnsafe } from "./tables/SessionRows.ts"
import { decodeRowUnsafe, valueLengthOfRow } from "./tables/StateRows.ts"
import { otherGeneration, StateTables } from "./tables/StateTables.ts"

const doing = "the state cannot be read"

const sessionRowsAtOnce = 64

const none = 0 as Revision
const noPast: PastMeta = { since: none, lastRebirth: none, bytes: 0, swept: none }

export class LmdbState {
  /** Set by `openExpiry`, unless the disk has no room for the index. */
  expiry: IndexReader | undefined
  private readonly environment: Environment
  private readonly meta: MetaRows
  private readonly failStop: FailStop
  private readonly directory: string
  private readonly writes = new Sequence()
  private tables: StateTables
  /** The position of the last successful checkpoint. */
  private position: StateMeta | null
  /** The readable past as of that checkpoint; null if it has none. */
  private pastMeta: PastMeta | null
  private pastRows: PastRows
  private lastInstalled: LogId | null
  /** True if the environment has an owner. */
  private owned: boolean
  /** Set during a checkpoint or an install. */
  private view: { readonly transaction: Transaction } | undefined
  private readonly outgoing: OutgoingFiles
  private readonly sweeping: Repeated

  /**
   * Snapshot files are written to `directory`; `spaceLeft` returns its free bytes above the reserve. Throws
   * `StorageFailed` if the position is damaged.
   */
  constructor(
    environment: Environment,
    meta: MetaRows,
    failStop: FailStop,
    directory: string,
    spaceLeft: () => Promise<number>
  ) {
    this.environment = environment
    this.meta = meta
    this.failStop = failStop
    this.directory = directory
    // Queued with the writes, so that none of them is partly visible.
    this.outgoing = new OutgoingFiles(directory, () => this.writes.run(async () => this.openView()), spaceLeft)
    this.sweeping = new Repeated(() => this.writes.run(() => this.sweep()))
    this.tables = new StateTables(environment, meta.getUnsafe(generationRow) ?? 0)
    this.position = meta.getUnsafe(stateMetaRow)
    this.pastMeta = meta.getUnsafe(pastRow)
    this.pastRows = new PastRows(this.tables, () => this.view)
    this.lastInstalled = meta.getUnsafe(installedRow)
    this.owned = meta.getUnsafe(ownerRow) !== null
  }

  get found(): StateMeta | null {
    return this.position
  }

  /** The last entry in the latest installed snapshot. */
  get installed(): LogId | null {
    return this.lastInstalled
  }

  get isOwned(): boolean {
    return this.owned
  }

  recover(): Promise<StateMeta | null> {
    return this.writes.run(async () => this.position)
  }

  /** Records `owner` as the environment's owner. */
  claim(owner: Owner): Promise<void> {
    return this.writes.run(async () => {
      const batch = new Batch()
      this.meta.claim(batch, owner)
      await this.environment.commit(batch)
      this.owned = true
    })
  }

  /** `checkpoint` must not change until this settles. */
  checkpoint(checkpoint: Checkpoint): Promise<void> {
    return this.writes.run(async () => {
      if (!this.owned) {
        throw new StorageFailed({
          message: "the identity must be saved before the first checkpoint; nothing was written"
        })
      }
      const { pastMeta: past, position, tables } = this
      const encoder = new CheckpointBatch({ tables, position, past, isIndexed: this.expiry !== undefined }, checkpoint)
      const next = await encoder.encode()
      const { batch, swept } = encoder
      if (tables.hasLarge) this.meta.raiseFormat(batch, formats.largeValues)
      if (swept?.isWithinReach === true) this.meta.raiseFormat(batch, formats.nearLinks)
      this.putPosition(batch, checkpoint.meta, next)
      await this.commitHidden(batch, () => {
        this.position = checkpoint.meta
        this.pastMeta = next
      })
      if (swept?.isDone === false) this.sweeping.begin()
    })
  }

  /** Removes the remains of snapshots after a crash. */
  async removeLeftovers(): Promise<void> {
    await removeSnapshotFiles(this.directory)
    if (this.owned) await this.writes.run(() => this.clearOther())
    this.sweeping.begin()
  }

  /** Brings the index of expiring keys up to date. Call it before the first checkpoint. */
  openExpiry(spaceLeft: () => Promise<number>): Promise<void> {
    return this.writes.run(async () => {
      const { position, tables } = this
      const build = {
        tables,
        spaceLeft,
        rows: this.sessionsUnsafe(),
        commit: (batch: Batch) => this.environment.commit(batch)
      }
      if (position !== null && !await buildIndex({ ...build, applied: position.applied.index })) return
      this.expiry = new IndexReader(() => this.tables, () => this.view)
    })
  }

  /** Builds a snapshot of the last checkpoint; null if there is none. */
  snapshot(
    clusterId: ClusterId | null,
    content: SnapshotContent = "whole"
  ): Effect.Effect<StoredSnapshot | null, SnapshotUnwritten | StorageFailed, Scope.Scope> {
    return this.outgoing.snapshot(clusterId, content)
  }

  /** Reads of the past, as of the last checkpoint. */
  get past(): PastStore {
    const past = () => this.pastMeta ?? { ...noPast, since: this.position?.revision ?? none }
    return {
      since: () => past().since,
      entryAtUnsafe: (key, at, keysOnly, from) => this.pastRows.entryAt(past(), key, at, keysOnly, from),
      deletedUnsafe: (scan) => this.pastRows.deleted(scan),
      bytesAfterUnsafe: (revision) => this.pastRows.bytesAfter(past(), revision),
      copy: (scan) => this.outgoing.copy(scan, null),
      copyAt: (scan, at) => this.outgoing.copy(scan, at),
      countUnsafe: (scan, most, createdBy) =>
        createdBy === null
          ? countKeys(this.tables, this.view, scan, most)
          : countCreated(this.tables, this.view, scan, most, createdBy, past().lastRebirth)
    }
  }

  /** Starts receiving a snapshot. */
  get receive(): Effect.Effect<IncomingSnapshot, SnapshotUnwritten, Scope.Scope> {
    return receiveSnapshot({
      directory: this.directory,
      clear: () => this.writes.run(() => this.clearOther()),
      clearSoon: () => this.clearSoon(),
      commit: (batch) => this.writes.run(() => this.environment.commit(batch)),
      install: (prepared) => this.install(prepared)
    })
  }

  getUnsafe(key: Key): Entry | undefined {
    return this.rowUnsafe(key, this.findValue)
  }

  metadataUnsafe(key: Key): StoredMetadata | undefined {
    const keyBytes = Buffer.from(key)
    return reading(doing, () => {
      const found = this.tables.kv.getBinaryFast(keyBytes, this.view)
      if (found === undefined) return undefined
      const row = decodeRowUnsafe(key, keyBytes, found, found.length, null)
      return { ...row, valueBytes: valueLengthOfRow(found, found.length) }
    })
  }

  scanUnsafe(scan: Scan): Iterable<Entry> {
    return scanRows(this.tables, this.view, scan)
  }

  eventAtUnsafe(revision: Revision, key?: Key): HistoryEvent | undefined {
    const compactRevision = this.position?.compactRevision ?? 0
    const { history } = this.pastRows
    return reading(doing, () =>
      key === undefined
        ? history.firstFrom(Math.max(revision, compactRevision + 1) as Revision)
        : revision <= compactRevision
        ? undefined
        : history.findEvent(revision, Buffer.from(key)))
  }

  eventsUnsafe(place: HistoryPlace, most: number, wanted: (key: Key) => boolean): EventPage {
    const first = ((this.position?.compactRevision ?? 0) + 1) as Revision
    const from = place.revision < first ? { revision: first, position: 0 } : place
    return reading(doing, () => this.pastRows.history.page(from, most, wanted))
  }

  /** An LMDB iterator must not outlive a turn of the event loop, so each one reads only a few rows, as copies. */
  *sessionsUnsafe(): Generator<Uint8Array, void, undefined> {
    let after: Buffer | null = null
    while (true) {
      const range: RangeOptions = { ...startAfter(after), limit: sessionRowsAtOnce, ...this.view }
      const rows = reading(doing, () => [...this.tables.sessions.getRange(range)])
      for (const { key, value } of rows) yield sessionRowUnsafe(key, value)
      if (rows.length < sessionRowsAtOnce) return
      after = rows.at(-1)!.key
    }
  }

  /** Waits for pending work, except after a failure, when it may never settle. */
  async close(): Promise<void> {
    this.sweeping.stop()
    const ended = this.outgoing.close()
    if (this.failStop.failure !== null) return
    await ended
    await this.writes.idle()
  }

  private rowUnsafe(key: Key, findValue: FindValue | null): Entry | undefined {
    const keyBytes = Buffer.from(key)
    return reading(doing, () => {
      const found = this.tables.kv.getBinaryFast(keyBytes, this.view)
      return found === undefined ? undefined : decodeRowUnsafe(key, keyBytes, found, found.length, findValue)
    })
  }

  private readonly findValue: FindValue = (keyBytes, revision) => this.tables.finder(this.view)(keyBytes, revision)

  private putPosition(batch: Batch, position: StateMeta, past: PastMeta | null): void {
    this.meta.put(batch, stateMetaRow, position)
    if (past !== null) {
      this.meta.raiseFormat(batch, formats.past)
      this.meta.put(batch, pastRow, past)
    } else if (this.pastMeta !== null) {
      this.meta.remove(batch, pastRow)
    }
  }

  private openView(): StateView {
    const transaction = reading(doing, () => this.environment.snapshot())
    const view = { transaction }
    const generation = this.meta.getUnsafe(generationRow, view) ?? 0
    if (generation !== this.tables.generation) {
      throw new StorageFailed({ message: "a view of the state is out of date" })
    }
    return {
      transaction,
      tables: this.tables,
      meta: this.meta.getUnsafe(stateMetaRow, view),
      past: this.meta.getUnsafe(pastRow, view)
    }
  }

  /** Empties the inactive tables and returns them. */
  private async clearOther(): Promise<StateTables> {
    const tables = new StateTables(this.environment, otherGeneration(this.tables.generation))
    if (tables.isEmpty) return tables
    const batch = new Batch()
    tables.clear(batch)
    await this.environment.commit(batch)
    return tables
  }

  /** Removes the next batch of rows that a cut of the history has made obsolete. Returns true if none are left. */
  private async sweep(): Promise<boolean> {
    const { pastMeta: past, position, tables } = this
    if (past === null || position === null) return true
    const batch = new Batch()
    const { isDone, isWithinReach, swept } = await sweepAlone(tables, batch, past, position.compactRevision)
    if (batch.size === 0) return isDone
    if (isWithinReach) this.meta.raiseFormat(batch, formats.nearLinks)
    const next = { ...past, swept }
    this.meta.put(batch, pastRow, next)
    await this.environment.commit(batch)
    this.pastMeta = next
    return isDone
  }

  private async install(prepared: Prepared | null): Promise<StateMeta> {
    const installed = await this.writes.run(async () => {
      if (prepared === null) throw new StorageFailed({ message: "there is no prepared snapshot to install" })
      const { header, past, tables } = prepared
      const position = metaOfSnapshot(header)
      const batch = new Batch()
      this.meta.raiseFormat(batch, tables.hasLarge ? formats.largeValues : formats.installed)
      this.meta.put(batch, generationRow, tables.generation)
      this.meta.put(batch, installedRow, header.last)
      this.putPosition(batch, position, past)
      await this.commitHidden(batch, () => {
        this.position = position
        this.lastInstalled = header.last
        this.tables = tables
        this.pastMeta = past
        this.pastRows = new PastRows(tables, () => this.view)
      })
      return position
    })
    this.clearSoon()
    return installed
  }

  /**
   * Clears the inactive tables in the background. If that fails, the store has failed, and the next write reports it.
   */
  private clearSoon(): void {
    this.writes.run(() => this.clearOther()).catch(() => undefined)
  }

  /** Commits while reads still see the previous data; `publish` switches them to the new data. */
  private async commitHidden(batch: Batch, publish: () => void): Promise<void> {
    const transaction = reading(doing, () => this.environment.snapshot())
    this.view = { transaction }
    try {
      await this.environment.commit(batch)
      publish()
    } finally {
      this.view = undefined
      transaction.done()
    }
  }
}
