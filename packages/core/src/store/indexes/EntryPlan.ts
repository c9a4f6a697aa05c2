/**
 * Maps the changes that a command plans to the changes of index entries, or to a refusal. A command asks before it
 * changes anything, so a refusal leaves no trace. The functions only read, and yield where a turn may end.
 *
 * Invariants:
 * - I300: after every command, a ready index has exactly the entries of its records. One that is filling has those of
 *   the records before its cursor, and no others than those of its records.
 * - I301: no write adds an entry to a unique index that has another with the same values after that write.
 */
import { utf8Length } from "../../domain/Bytes.ts"
import type { Outcome } from "../../domain/Command.ts"
import { type Entry, isKey, type Key } from "../../domain/Entry.ts"
import { type IndexFlaw, indexNumbers } from "../../domain/indexes/Definition.ts"
import { decodeExactly, findUniquePart, isTooDeep, toIndexKeys } from "../../domain/indexes/IndexKeys.ts"
import { indexRoot } from "../../domain/indexes/Layout.ts"
import { closesIndexKeys, extendsIndexes } from "../../domain/LogRules.ts"
import type { Membership } from "../../domain/Membership.ts"
import type { Revision } from "../../domain/Position.ts"
import { maxTxnBytes, maxTxnEntries, type TxnSize } from "../../domain/Txn.ts"
import type { Scan, StoredMetadata } from "../../ports/StateStore.ts"
import { parseWork, rowWork } from "../keys/Work.ts"
import type { Index, Indexes } from "../tables/Indexes.ts"

/** The state before the command: the members of `StateMachine` with these names. */
export interface IndexSource {
  readonly get: (key: Key) => Entry | undefined
  readonly metadata: (key: Key) => StoredMetadata | undefined
  readonly scan: (scan: Scan) => Iterable<Entry>
  readonly order: (most: number) => boolean
  readonly work: number
  readonly addWork: (work: number) => void
  readonly revision: Revision
  readonly membership: Membership
  readonly tables: { readonly indexes: Indexes }
}

type Stored = Pick<Entry, "key" | "value" | "leaseId">

/** A change of one key. `entry` is null if the key is deleted, and `before` if it did not exist. */
export interface RecordChange {
  readonly entry: Stored | null
  readonly before: StoredMetadata | null
}

export interface EntryPlan {
  readonly _tag: "EntryPlan"
  /** The plan is for this many of the records, from the first one on. */
  readonly taken: number
  readonly removed: ReadonlyArray<StoredMetadata>
  readonly added: ReadonlyArray<Key>
  /** The index of each added entry that repeats unique values, and of each that is left out for its length. */
  readonly duplicates: ReadonlyArray<Index>
  readonly overlong: ReadonlyArray<Index>
}

export type Planned = EntryPlan | Extract<Outcome, { readonly _tag: "IndexRefused" }>

/** A filling reads about this many bytes of records in one command. */
const stepBytes = 1024 * 1024

class Planner {
  readonly removed: Array<StoredMetadata> = []
  readonly overlong: Array<Index> = []
  /** A unique index in which a record has no entry only because it is too deep. */
  evaded: Index | undefined
  /** The old values that were read, and the keys of the entries that change. */
  bytes = 0
  private readonly added: Array<readonly [Key, Index]> = []
  private readonly source: IndexSource

  constructor(source: IndexSource) {
    this.source = source
  }

  get entries(): number {
    return this.removed.length + this.added.length
  }

  read(key: Key): Entry {
    const entry = this.source.get(key)!
    this.bytes += entry.value.length
    return entry
  }

  /** Plans the change of a record in these indexes. An index that is filling may have either entry already, or not. */
  change(indexes: ReadonlyArray<Index>, before: Stored | null, after: Stored | null): void {
    const { source } = this
    const [oldKeys, newKeys] = [this.findKeys(indexes, before), this.findKeys(indexes, after)]
    if (newKeys?.every((key) => key === null) === true) this.noteDepth(indexes, after!.value)
    indexes.forEach((index, i) => {
      const [old, next] = [oldKeys?.[i] ?? null, newKeys?.[i] ?? null]
      if (old === next) return
      const present = old !== null && isKey(old) ? source.metadata(old as Key) : undefined
      if (present !== undefined) {
        this.removed.push(present)
        this.bytes += utf8Length(present.key)
      }
      if (next === null) return
      if (!isKey(next)) this.overlong.push(index)
      else if (source.metadata(next as Key) === undefined) {
        this.added.push([next as Key, index])
        this.bytes += utf8Length(next)
      }
    })
  }

  /** Looks for duplicates, now that all changes are known. */
  *finish(taken: number): Generator<void, EntryPlan> {
    const { added, overlong, removed, source } = this
    const duplicates: Array<Index> = []
    const addedValues = new Set<string>()
    const gone = new Set(removed.map(({ key }) => key))
    for (const [key, index] of added) {
      const values = index.unique ? findUniquePart(index, key) : null
      if (values === null) continue
      while (!source.order(source.work + 1)) yield
      if (addedValues.has(values) || this.hasEntry(values, gone)) duplicates.push(index)
      addedValues.add(values)
      yield
    }
    return { _tag: "EntryPlan", taken, removed, added: added.map(([key]) => key), duplicates, overlong }
  }

  /** Random bytes may seem to nest too, but they are no UTF-8. */
  private noteDepth(indexes: ReadonlyArray<Index>, value: Uint8Array): void {
    const unique = indexes.find((index) => index.unique)
    if (unique !== undefined && isTooDeep(value) && decodeExactly(value) !== null) this.evaded ??= unique
  }

  private hasEntry(prefix: string, gone: ReadonlySet<Key>): boolean {
    this.source.addWork(8 * rowWork)
    for (const { key } of this.source.scan({ prefix, from: null, to: null, reverse: false, keysOnly: true })) {
      if (!gone.has(key)) return true
    }
    return false
  }

  /** A restore drops the records on leases without a command, so they are in no index. */
  private findKeys(indexes: ReadonlyArray<Index>, record: Stored | null): ReadonlyArray<string | null> | null {
    if (record === null || record.leaseId !== null) return null
    this.source.addWork(rowWork * (2 + indexes.length) + parseWork * record.value.length)
    return toIndexKeys(indexes, record.key, record.value)
  }
}

const refuse = ({ revision }: IndexSource, flaw: IndexFlaw, index?: Index): Planned => ({
  _tag: "IndexRefused",
  revision,
  index: (index?.id ?? 0) % indexNumbers,
  flaw
})

const findExcess = (planner: Planner, { bytes, entries }: TxnSize): IndexFlaw | null =>
  entries + planner.entries > maxTxnEntries ? "tooMany" : bytes + planner.bytes > maxTxnBytes ? "tooLarge" : null

/** The plan for sets and deletes. `used` is what the command has already counted against its limits. */
export function* planWrites(
  source: IndexSource,
  changes: ReadonlyArray<RecordChange>,
  used: TxnSize = { entries: 0, bytes: 0 }
): Generator<void, Planned> {
  const planner = new Planner(source)
  for (const { before, entry } of changes) {
    const { key } = entry ?? before!
    if (key.startsWith(indexRoot) && closesIndexKeys(source.membership)) return refuse(source, "closed")
    const indexes = source.tables.indexes.findCovering(key)
    if (indexes.length === 0) continue
    planner.change(indexes, before === null ? null : planner.read(key), entry)
    const excess = findExcess(planner, used)
    if (excess !== null) return refuse(source, excess)
    yield
  }
  if (planner.evaded && extendsIndexes(source.membership)) return refuse(source, "tooDeep", planner.evaded)
  const plan = yield* planner.finish(changes.length)
  if (plan.overlong.length > 0) return refuse(source, "overlong", plan.overlong[0])
  return plan.duplicates.length > 0 ? refuse(source, "duplicate", plan.duplicates[0]) : plan
}

/** The plan for a range delete or an expiry. If it `mayStop`, it takes the first keys that fit, and at least one. */
export function* planDeletes(
  source: IndexSource,
  keys: ReadonlyArray<Key>,
  mayStop: boolean
): Generator<void, Planned> {
  const planner = new Planner(source)
  for (const [taken, key] of keys.entries()) {
    const indexes = source.tables.indexes.findCovering(key)
    const { length } = planner.removed
    if (indexes.length > 0) planner.change(indexes, planner.read(key), null)
    const excess = findExcess(planner, { entries: taken + 1, bytes: 0 })
    if (excess !== null) {
      planner.removed.length = length
      return mayStop ? yield* planner.finish(taken) : refuse(source, excess)
    }
    yield
  }
  return yield* planner.finish(keys.length)
}

/** The plan that adds the first of these records to an index. It is never refused. */
export function* planFilling(source: IndexSource, index: Index, keys: ReadonlyArray<Key>): Generator<void, EntryPlan> {
  const planner = new Planner(source)
  let taken = 0
  for (; taken < keys.length && planner.bytes < stepBytes; yield) {
    planner.change([index], null, planner.read(keys[taken++]!))
  }
  return yield* planner.finish(taken)
}
