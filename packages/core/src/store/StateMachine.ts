/**
 * The replicated state machine of one node: the store as of the last applied entry.
 *
 * Applying is synchronous and changes an overlay on top of the state store. A checkpoint freezes the overlay, writes it
 * in one step, and drops it. The log has everything since the last checkpoint, so applying writes nothing to disk.
 *
 * Invariant: entries are applied in the order of their indexes, each exactly once in the life of the process, and every
 * read sees all of them.
 */
import { StorageFailed } from "../DistKvError.ts"
import type { Command, Outcome } from "../domain/Command.ts"
import type { Entry, Key } from "../domain/Entry.ts"
import { withoutValue } from "../domain/Entry.ts"
import type { LogEntry } from "../domain/LogEntry.ts"
import { keepsPast, notesTermStarts } from "../domain/LogRules.ts"
import type { Membership } from "../domain/Membership.ts"
import { emptyMembership, findMember } from "../domain/Membership.ts"
import type { LogId, LogIndex, Revision, SessionId } from "../domain/Position.ts"
import { after, logStart } from "../domain/Position.ts"
import { checksumOf, sessionOf } from "../formats/RecordCodec.ts"
import type {
  Checkpoint,
  HistoryEvent,
  KeyCount,
  Scan,
  StateMeta,
  StateStore,
  StoredMetadata
} from "../ports/StateStore.ts"
import { AnswerSearch } from "./AnswerSearch.ts"
import { decodeCommand, definitionOf, needsPreparing } from "./Commands.ts"
import type { ClusterState } from "./commands/Definition.ts"
import { type Change, emptyCounters, type KeyValueView, type StoreCounters } from "./commands/KeyValue.ts"
import type { Prepared, PreparedSource } from "./commands/Prepared.ts"
import { digestedReply, isCopy, note, prepareCopy, recall } from "./ExactlyOnce.ts"
import type { KeyExpiry } from "./expiry/KeyExpiry.ts"
import { HistoryPages } from "./HistoryPages.ts"
import { historyBytesAt } from "./keys/HistoryLimits.ts"
import { Overlay } from "./keys/Overlay.ts"
import { type Candidate, candidatesOf, PastReads } from "./keys/PastReads.ts"
import { RecentCounts } from "./keys/RecentCounts.ts"
import { commandWork, waitWork } from "./keys/Work.ts"
import { StateDigest } from "./StateDigest.ts"
import type { Leases } from "./tables/Leases.ts"
import { RowTables } from "./tables/RowTables.ts"
import { TokenChanges } from "./tables/TokenChanges.ts"
import type { WriteSessions } from "./tables/WriteSessions.ts"

/** The error message for a damaged row of the tables. */
export const flawOfRows = (flaw: string): string => `a session row is damaged: ${flaw}`

/** The tables of the last checkpoint. Throws `StorageFailed`. */
const tablesIn = (store: StateStore["Service"]): RowTables => {
  const tables = new RowTables()
  const flaw = tables.open(store)
  if (flaw !== null) throw new StorageFailed({ message: flawOfRows(flaw) })
  return tables
}

/** True if the key now has a lease or a time to live. */
const isAttached = ({ entry, time }: Change): boolean =>
  time !== undefined || (entry !== null && entry.leaseId !== null)

/** The entry that is applied next, if its preparation has begun. */
interface NextEntry {
  readonly index: LogIndex
  readonly command: Command
  readonly prepared: Prepared | undefined
}

export class StateMachine implements KeyValueView, ClusterState, PreparedSource {
  readonly counters: StoreCounters = emptyCounters()
  readonly digest = new StateDigest()
  readonly counts = new RecentCounts()
  readonly tokenChanges: TokenChanges
  /** The `checkpointMemory` at which a checkpoint is due; infinite if the store sets no bound. */
  readonly checkpointMemoryBound: number
  /** Do not keep a reference: a snapshot replaces them. */
  tables: RowTables
  private readonly store: StateStore["Service"]
  private readonly overlay: Overlay
  private readonly past: PastReads | null
  /** The events, for watches. */
  readonly history: HistoryPages
  private appliedTerm = logStart.term
  private appliedIndex = logStart.index
  private committedMembership = emptyMembership
  private frozenIndex = logStart.index
  private savedIndex = logStart.index
  private replacing = false
  private next: NextEntry | null = null

  /** Begins with the state of the last checkpoint; `meta` is null if there is none. Throws `StorageFailed`. */
  constructor(store: StateStore["Service"], meta: StateMeta | null, tokenChanges = new TokenChanges()) {
    this.tokenChanges = tokenChanges
    this.store = store
    this.checkpointMemoryBound = store.checkpointMemoryBytes ?? Number.POSITIVE_INFINITY
    this.overlay = new Overlay(store)
    this.past = store.past === undefined ? null : new PastReads(this.overlay, store, store.past)
    this.history = new HistoryPages(this.overlay, store, this.counters)
    this.tables = tablesIn(store)
    if (meta !== null) this.begin(meta)
  }

  /** The sessions as of the last applied entry. */
  get sessions(): WriteSessions {
    return this.tables.sessions
  }

  get leases(): Leases {
    return this.tables.leases
  }

  /** The keys that expire with a lease or after a time. */
  get ends(): KeyExpiry {
    return this.tables.ends
  }

  private begin(meta: StateMeta): void {
    const { compactRevision, historyBytes, historyCutBytes, keys, revision } = meta
    Object.assign(this.counters, { revision, compactRevision, historyBytes, historyCutBytes, keys })
    this.appliedTerm = meta.applied.term
    this.appliedIndex = meta.applied.index
    this.frozenIndex = meta.applied.index
    this.savedIndex = meta.applied.index
    this.committedMembership = meta.membership
    this.digest.resume(meta.digest, meta.applied.index)
  }

  // Not stored, because that would create an object for every entry.
  private get position(): LogId {
    return { term: this.appliedTerm, index: this.appliedIndex }
  }

  get applied(): LogIndex {
    return this.appliedIndex
  }

  get revision(): Revision {
    return this.counters.revision
  }

  /** The membership of the last config entry applied. */
  get membership(): Membership {
    return this.committedMembership
  }

  /** The bytes of changes that are in no checkpoint yet. */
  get dirtyBytes(): number {
    return this.overlay.bytes + this.ends.dirtyBytes
  }

  /** The estimated memory of the next checkpoint, in bytes. */
  get checkpointMemory(): number {
    return this.overlay.unfrozen.memoryBytes
  }

  /** The number of changes that are in no checkpoint yet. */
  get changes(): number {
    return this.overlay.changes
  }

  /** What the next checkpoint would hold. */
  get unfrozen(): { readonly keys: number; readonly bytes: number; readonly entries: number } {
    const { bytes, keys } = this.overlay.unfrozen
    return { keys, bytes, entries: this.appliedIndex - this.frozenIndex }
  }

  get isFrozen(): boolean {
    return this.overlay.isFrozen
  }

  /** True if entries were applied since the last checkpoint was frozen. */
  get isDirty(): boolean {
    return this.appliedIndex > this.frozenIndex
  }

  /** The index of the last checkpoint that has succeeded. */
  get checkpointed(): LogIndex {
    return this.savedIndex
  }

  /** True while a snapshot replaces the state. Until then nothing is applied, and no checkpoint begins. */
  get isReplacing(): boolean {
    return this.replacing
  }

  /** The work of applying and reading here, in the unit of `Work.ts`. */
  get work(): number {
    return this.overlay.work + this.ends.work + this.diskWork
  }

  /** Counts work that reads nothing, such as parsing. */
  addWork(work: number): void {
    this.overlay.work += work
  }

  /** The part of `work` that was spent waiting for the disk. */
  get diskWork(): number {
    return Math.floor(waitWork * (this.store.diskWaitMs?.() ?? 0))
  }

  /**
   * Does the divisible part of the work for the next entry, until `work` has reached `most`. Returns true if the entry
   * may be applied now.
   */
  prepare(entry: LogEntry, most: number): boolean {
    if (this.next?.index !== entry.index) {
      const isAnswered = isCopy(this.sessions, entry.record)
      if (!isAnswered && !needsPreparing(entry.kind)) return true
      const command = decodeCommand(entry.record)
      const prepared = isAnswered
        ? prepareCopy(this, entry.record, command)
        : definitionOf(command).prepare?.(command, this)
      this.next = { index: entry.index, command, prepared }
    }
    const { prepared } = this.next
    prepared?.goOn(most)
    return prepared?.isDone !== false
  }

  /** Applies the entry after the last applied one. */
  apply(entry: LogEntry): Outcome {
    if (entry.index !== this.appliedIndex + 1) {
      throw new Error(`entry ${entry.index} was to be applied after ${this.appliedIndex}`)
    }
    this.overlay.work += commandWork
    const command = this.next?.index === entry.index ? this.next.command : decodeCommand(entry.record)
    const session = sessionOf(entry.record)
    const outcome = session === 0 ? this.execute(command, entry.index) : this.executeOnce(session, command, entry)
    this.next = null
    const mayBeginTerm = entry.term !== this.appliedTerm || command._tag === "Configure"
    if (mayBeginTerm && notesTermStarts(this.membership)) {
      this.tables.termStarts.note(entry.term, entry.index)
    }
    this.appliedTerm = entry.term
    this.appliedIndex = entry.index
    const answered = session === 0 ? 0 : digestedReply(outcome)
    const { fingerprint } = this.tables
    if (!fingerprint.isEmpty) this.digest.changedTables(fingerprint.take())
    this.digest.applied(entry.index, checksumOf(entry.record), this.counters, answered)
    return outcome
  }

  private execute(command: Command, index: LogIndex): Outcome {
    const { events, outcome } = definitionOf(command).apply(this.viewFor(index), this.counters, command, this)
    const { ends } = this.tables
    for (let i = 0; i < events.length; i++) {
      const event = events[i]!
      this.overlay.add(event)
      this.digest.changed(event)
      if (!ends.isEmpty || isAttached(event)) ends.note(event)
    }
    return outcome
  }

  /** Replaces the committed membership, as part of applying a config entry. */
  configure(membership: Membership): void {
    this.digest.begin(after(this.appliedIndex))
    this.committedMembership = membership
    this.sessions.keepMembers((id) => findMember(membership, id) !== undefined)
  }

  /** The state as a command sees it, with the result of its preparation. */
  private viewFor(index: LogIndex): KeyValueView {
    const { next } = this
    return next?.index === index && next.prepared?.isDone === true ? next.prepared.shown(this) : this
  }

  /**
   * Executes a command unless its session knows it: a copy changes nothing, and gets the first answer (thesis §6.3).
   */
  private executeOnce(session: SessionId, command: Command, { index, record }: LogEntry): Outcome {
    const search = this.next?.prepared instanceof AnswerSearch ? this.next.prepared : undefined
    const attempt = { session, index, record, command, revision: this.revision, search }
    const known = recall(this, attempt)
    if (known !== null) return known
    const outcome = this.execute(command, index)
    note(this.sessions, attempt, outcome)
    return outcome
  }

  readonly metadata = (key: Key): StoredMetadata | undefined => this.overlay.metadata(key)

  readonly get = (key: Key): Entry | undefined => this.overlay.get(key)

  readonly scan = (scan: Scan): Iterable<Entry> => this.overlay.scan(scan)

  readonly eventAt = (revision: Revision, key?: Key): HistoryEvent | undefined => this.overlay.eventAt(revision, key)

  /** True if the past can be read here: the cluster keeps it, and the store of this node can. */
  get hasPast(): boolean {
    return this.past !== null && keepsPast(this.committedMembership)
  }

  /** The lowest revision that can be read here. Without the past, this is the present one. */
  get readableFrom(): Revision {
    const { compactRevision, revision } = this.counters
    return this.hasPast ? Math.max(compactRevision, this.past!.since) as Revision : revision
  }

  /**
   * The entry of a key as of a revision between `readableFrom` and the present one; null if the key did not exist. A
   * number means that the search is not finished: call again with it as `from`, in a later turn if need be.
   */
  entryAt(key: Key, at: Revision, keysOnly: boolean, from?: Revision): Entry | null | Revision {
    if (at < this.revision && this.hasPast) return this.past!.entryAt(key, at, keysOnly, from)
    const entry = this.overlay.get(key)
    return entry === undefined ? null : keysOnly ? withoutValue(entry) : entry
  }

  /** The keys that may have existed at a revision that can be read, in the order of the scan; for `RangeAt`. */
  candidates(scan: Scan, at: Revision): Iterable<Candidate> {
    return at < this.revision && this.hasPast ? this.past!.candidates(scan) : candidatesOf(this.overlay.scan(scan))
  }

  /**
   * Counts the first keys of a forward scan at a revision that can be read, for `RangeCount`. The count excludes the
   * doubtful keys. Null if the store cannot count.
   */
  countPart(scan: Scan, at: Revision, most: number): KeyCount | null {
    return this.past?.countPart(scan, at, this.revision, most - this.ends.work - this.diskWork) ?? null
  }

  /** True if the last checkpoint includes this revision, which must have been applied. */
  isSaved(revision: Revision): boolean {
    return revision < (this.overlay.firstRevision ?? Number.POSITIVE_INFINITY)
  }

  /** About how many bytes the events above a revision take. */
  readonly historyBytesAfter = (revision: Revision): number => {
    const { historyBytes } = this.counters
    return this.hasPast
      ? this.past!.bytesAfter(revision, historyBytes)
      : historyBytes - historyBytesAt(this.eventAt, historyBytes, revision)
  }

  /** Sorts the changes for the next scan, until `work` has reached `most`. Returns true if all are sorted. */
  order(most: number): boolean {
    return this.overlay.order(most - this.ends.work - this.diskWork)
  }

  /** Freezes the changes since the last call for a checkpoint. Reads still see them. */
  freeze(): Checkpoint {
    const changes = this.overlay.freeze()
    this.frozenIndex = this.appliedIndex
    return {
      meta: {
        ...this.counters,
        ...(this.ends.leasedCount > 0 && { leased: this.ends.leasedCount }),
        applied: this.position,
        membership: this.committedMembership,
        ...(this.digest.current !== undefined && { digest: this.digest.current })
      },
      ...changes,
      sessions: this.tables.takeRows()
    }
  }

  /** The checkpoint has succeeded: the state store contains the frozen overlay. */
  thaw(): void {
    this.overlay.thaw()
    this.ends.saved()
    this.savedIndex = this.frozenIndex
  }

  /** A snapshot is about to replace the state in the store. Until it has, nothing is applied. */
  replace(): void {
    if (this.isFrozen) throw new Error("a checkpoint is under way")
    this.replacing = true
  }

  /**
   * A snapshot has replaced the state in the store. This is the state from now on. `tables` have its rows. Without
   * them, this reads all rows at once.
   */
  replaced(meta: StateMeta, tables?: RowTables): void {
    if (!this.replacing || meta.applied.index < this.appliedIndex) {
      throw new Error(`a snapshot of ${meta.applied.index} was to replace a state of ${this.appliedIndex}`)
    }
    this.replacing = false
    this.next = null
    this.overlay.clear()
    this.counts.clear()
    this.overlay.work += this.ends.work
    this.tables = tables ?? tablesIn(this.store)
    this.begin(meta)
    this.tokenChanges.applied()
  }
}
