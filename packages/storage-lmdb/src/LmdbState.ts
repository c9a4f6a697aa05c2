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
  IncomingSnapshot,
  LogId,
  PastStore,
  Revision,
  SnapshotContent,
  StateMeta,
  StoredSnapshot
} from "@distkv/core"
import { metaOfSnapshot, type SnapshotUnwritten, StorageFailed } from "@distkv/core"
import type { Effect, Scope } from "effect"
import { buildIndex } from "./expiry/IndexBuild.ts"
import { IndexReader } from "./expiry/IndexReader.ts"
import type { FailStop } from "./io/Failure.ts"
import { reading, Repeated, Sequence } from "./io/Failure.ts"
import type { Environment } from "./lmdb/Environment.ts"
import { Batch } from "./lmdb/Environment.ts"
import type { MetaRows, Owner, PastMeta } from "./lmdb/MetaRows.ts"
import { discardedRow, formats, generationRow, installedRow, ownerRow, pastRow, stateMetaRow } from "./lmdb/MetaRows.ts"
import { Outgoing } from "./snapshots/Outgoing.ts"
import { removeSnapshotFiles } from "./snapshots/SnapshotFile.ts"
import { type Prepared, receiveSnapshot } from "./snapshots/SnapshotReceipt.ts"
import { StateViews, type View } from "./snapshots/StateViews.ts"
import type { Volume } from "./space/Volume.ts"
import { CheckpointBatch } from "./tables/CheckpointBatch.ts"
import type { ViewOptions } from "./tables/HistoryReader.ts"
import { sweepAlone } from "./tables/HistorySweep.ts"
import { PastRows } from "./tables/PastRows.ts"
import { countCreated, countKeys } from "./tables/RowScans.ts"
import { putSessionRow } from "./tables/SessionRows.ts"
import { StateReads, wasDiscarded } from "./tables/StateReads.ts"
import { otherGeneration, StateTables } from "./tables/StateTables.ts"

const doing = "the state cannot be read"

const none = 0 as Revision
const noPast: PastMeta = { since: none, lastRebirth: none, bytes: 0, swept: none }

export class LmdbState {
  /** Set by `openExpiry`, unless the disk has no room for the index. */
  expiry: IndexReader | undefined
  readonly reads: StateReads = new StateReads(this)
  /** The snapshot for which the tables were emptied, until one is installed. */
  discardedFor: LogId | null
  private readonly environment: Environment
  private readonly meta: MetaRows
  private readonly failStop: FailStop
  private readonly volume: Volume
  private readonly writes = new Sequence()
  tables: StateTables
  /** The position of the last successful checkpoint. */
  position: StateMeta | null
  /** The readable past as of that checkpoint; null if it has none. */
  private pastMeta: PastMeta | null
  pastRows: PastRows
  private lastInstalled: LogId | null
  /** True if the environment has an owner. */
  private owned: boolean
  /** Set during a checkpoint or an install. */
  private viewBefore: ViewOptions
  private readonly views: StateViews
  private readonly outgoing: Outgoing
  private readonly sweeping: Repeated

  /** Throws `StorageFailed` if the position is damaged. */
  constructor(environment: Environment, meta: MetaRows, failStop: FailStop, volume: Volume) {
    this.environment = environment
    this.meta = meta
    this.failStop = failStop
    this.volume = volume
    this.views = new StateViews(volume, () => this.openView())
    // Queued with the writes, so that none of them is partly visible.
    this.outgoing = new Outgoing(volume, (reader) => this.writes.run(async () => this.views.open(reader)))
    this.sweeping = new Repeated(() => this.writes.run(() => this.sweep()))
    this.tables = new StateTables(environment, meta.getUnsafe(generationRow) ?? 0)
    this.position = meta.getUnsafe(stateMetaRow)
    this.pastMeta = meta.getUnsafe(pastRow)
    this.pastRows = new PastRows(this.tables, () => this.view)
    this.lastInstalled = meta.getUnsafe(installedRow)
    this.discardedFor = meta.getUnsafe(discardedRow)
    this.owned = meta.getUnsafe(ownerRow) !== null
  }

  get view(): ViewOptions {
    return this.viewBefore ?? this.environment.view.current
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
    await removeSnapshotFiles(this.volume.directory)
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
        rows: this.reads.sessionsUnsafe(),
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
      countUnsafe: (scan, most, createdBy, maxWaitMs = Infinity) =>
        createdBy === null
          ? countKeys(this.tables, this.view, scan, { most, maxWaitMs })
          : countCreated(this.tables, this.view, scan, { most, maxWaitMs }, createdBy, past().lastRebirth)
    }
  }

  /** Starts receiving a snapshot. */
  get receive(): Effect.Effect<IncomingSnapshot, SnapshotUnwritten, Scope.Scope> {
    return receiveSnapshot({
      clear: () => this.writes.run(() => this.clearOther()),
      clearSoon: () => this.clearSoon(),
      commit: (batch) =>
        this.writes.run(async () => {
          await this.volume.admitSnapshot(batch)
          await this.environment.commit(batch)
        }),
      install: (prepared) => this.install(prepared)
    })
  }

  /** Empties the tables, except for these rows of `sessions`. */
  discard(last: LogId, rows: ReadonlyArray<Uint8Array>): Promise<void> {
    return this.writes.run(async () => {
      this.views.releaseAll(wasDiscarded)
      const batch = new Batch()
      this.tables.clear(batch)
      for (const row of rows) putSessionRow(batch, this.tables.sessions, row)
      this.meta.raiseFormat(batch, formats.discarded)
      this.meta.put(batch, discardedRow, last)
      this.discardedFor = last
      await this.environment.commit(batch)
      // LMDB reuses pages from the second commit after the one that freed them.
      const again = new Batch()
      this.meta.put(again, discardedRow, last)
      await this.environment.commit(again)
    })
  }

  /** Waits for pending work, except after a failure, when it may never settle. */
  async close(): Promise<void> {
    this.sweeping.stop()
    this.views.close()
    if (this.failStop.failure !== null) return
    await this.writes.idle()
  }

  private putPosition(batch: Batch, position: StateMeta, past: PastMeta | null): void {
    this.meta.put(batch, stateMetaRow, position)
    if (past !== null) {
      this.meta.raiseFormat(batch, formats.past)
      this.meta.put(batch, pastRow, past)
    } else if (this.pastMeta !== null) {
      this.meta.remove(batch, pastRow)
    }
  }

  private openView(): View {
    if (this.discardedFor !== null) throw new Error(`${wasDiscarded}; ask another member`)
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
    if (past === null || position === null || this.discardedFor !== null) return true
    const batch = new Batch()
    const { isDone, isWithinReach, swept } = await sweepAlone(tables, batch, past, position.compactRevision)
    if (batch.size === 0 && isDone) return true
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
      this.meta.remove(batch, discardedRow)
      this.putPosition(batch, position, past)
      await this.commitHidden(batch, () => {
        this.position = position
        this.lastInstalled = header.last
        this.discardedFor = null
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
    this.viewBefore = { transaction }
    try {
      await this.environment.commit(batch)
      publish()
    } finally {
      this.viewBefore = undefined
      transaction.done()
    }
  }
}
