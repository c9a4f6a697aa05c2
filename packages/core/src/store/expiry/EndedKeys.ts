/**
 * Finds the keys whose time has passed, but which are not deleted yet, among those that a call looks at. An entry of an
 * index stands for its record.
 */
import type { NestedGuard } from "../../domain/calls/NestedTxn.ts"
import type { UnchangedGuard } from "../../domain/calls/UnchangedRange.ts"
import { type Command, maxNamedKeys } from "../../domain/Command.ts"
import type { EntryMetadata, Key } from "../../domain/Entry.ts"
import { findRecordStart, findUniquePart, toIndexKeys } from "../../domain/indexes/IndexKeys.ts"
import { indexRoot } from "../../domain/indexes/Layout.ts"
import { isWithin } from "../../domain/KeyInterval.ts"
import { maxTxnEntries, type TxnOperation } from "../../domain/Txn.ts"
import type { Scan } from "../../ports/StateStore.ts"
import { rangeOf } from "../commands/DeleteRange.ts"
import type { IndexSource } from "../indexes/EntryPlan.ts"
import { narrowed, toInterval } from "../keys/PageBounds.ts"
import { turnWork } from "../keys/Work.ts"
import type { KeyExpiry } from "./KeyExpiry.ts"

type Source = Pick<IndexSource, "metadata" | "order" | "scan" | "tables"> & {
  readonly ends: KeyExpiry
  readonly diskWork: number
}

/** Up to this many overdue keys in the store are compared with a call, which needs no reads of its keys. */
const fewKeys = 256
/** The most rows that one search scans. */
const maxRows = 4 * maxTxnEntries

export class EndedKeys {
  /** At most `maxNamedKeys`. */
  readonly keys = new Set<Key>()
  /** False if the search has given up, so that the call may meet more. */
  isComplete = true
  private readonly source: Source
  private readonly ms: number
  private rows = 0
  private readonly maxDiskWork: number
  private due: ReadonlySet<Key> | null = null

  /** `ms` is a time of the store's clock. */
  constructor(source: Source, ms: number) {
    this.source = source
    this.ms = ms
    this.maxDiskWork = source.diskWork + 2 * turnWork
  }

  /** True if the call surely meets no ended key. */
  get isClear(): boolean {
    return this.isComplete && this.keys.size === 0
  }

  /** Looks at a present entry. Returns true if it has ended. */
  checkEntry({ key, modRevision }: Pick<EntryMetadata, "key" | "modRevision">): boolean {
    if (key.startsWith(indexRoot)) {
      const record = this.findRecord(key)
      if (record !== null) return this.checkRecord(record)
    }
    const time = this.source.ends.timeOf(key, modRevision)
    if (time === undefined || time.until > this.ms) return false
    this.add(key)
    return true
  }

  /** The same for a key that may be absent. */
  checkKey(key: Key): boolean {
    if (this.findFew()?.has(key) === false && !key.startsWith(indexRoot)) return false
    return this.mayGoOn() && this.checkRecord(key)
  }

  /** Looks at a range, as far as one txn can read. Returns false if the range has more entries than that. */
  checkRange(scan: Scan): boolean {
    const { source } = this
    const interval = toInterval(scan)
    if (interval === null) return true
    const due = this.findFew()
    if (due !== null && !interval.from.startsWith(indexRoot)) {
      for (const key of due) if (isWithin(interval, key)) this.add(key)
      return true
    }
    let live = 0
    source.order(Number.POSITIVE_INFINITY)
    for (const entry of source.scan({ ...scan, keysOnly: true })) {
      if (!this.mayGoOn() || (!this.checkEntry(entry) && ++live > maxTxnEntries)) return false
    }
    return true
  }

  /** Looks at all that a command may read or replace, on either of its branches. */
  checkCommand(command: Command): void {
    switch (command._tag) {
      case "Put":
        return this.checkSet(command)
      case "Delete":
        return void this.checkKey(command.key)
      case "DeleteRange":
        return void this.checkRange(rangeOf(command.range))
      case "Txn":
        for (const put of command.puts) this.checkSet(put)
        return
      case "GuardedTxn":
        return this.checkTxn(command.guards, [...command.whenHeld, ...command.otherwise])
      case "NestedTxn":
        return this.checkTxn(command.forks.flatMap(({ guards }) => guards), command.steps.map((step) => step.operation))
      default:
        return
    }
  }

  private checkTxn(guards: ReadonlyArray<NestedGuard | UnchangedGuard>, operations: ReadonlyArray<TxnOperation>): void {
    for (const part of [...guards, ...operations]) {
      if ("at" in part && part.at !== null) continue
      if (part._tag === "Set") this.checkSet(part)
      else if (part._tag === "List") this.checkRange(narrowed({ after: part.after, scan: part }))
      else if ("range" in part) this.checkRange(rangeOf(part.range))
      else this.checkKey(part.key)
    }
  }

  /** A set also meets the records that hold its unique values. */
  private checkSet({ key, value }: { readonly key: Key; readonly value: Uint8Array }): void {
    this.checkKey(key)
    const unique = this.source.tables.indexes.findCovering(key).filter((index) => index.unique)
    if (unique.length === 0) return
    toIndexKeys(unique, key, value).forEach((entry, i) => {
      const prefix = entry === null ? null : findUniquePart(unique[i]!, entry)
      if (prefix !== null) this.checkRange({ prefix, from: null, to: null, reverse: false, keysOnly: true })
    })
  }

  private checkRecord(key: Key): boolean {
    const entry = this.source.metadata(key)
    return entry !== undefined && this.checkEntry(entry)
  }

  /** All overdue keys of the store; null if they are many. */
  private findFew(): ReadonlySet<Key> | null {
    const due = this.due ??= new Set(this.source.ends.due(this.ms, fewKeys + 1))
    return due.size > fewKeys ? null : due
  }

  /** A search must not hold up the node. After a wait for the disk, the next one finds the same rows in the cache. */
  private mayGoOn(): boolean {
    if (++this.rows > maxRows || this.source.diskWork > this.maxDiskWork) this.isComplete = false
    return this.isComplete
  }

  private findRecord(entry: Key): Key | null {
    const index = this.source.tables.indexes.all.find(({ base }) => entry.startsWith(base))
    if (index === undefined) return null
    return (index.prefix + entry.slice(findRecordStart(index.base, index.fields.length, entry))) as Key
  }

  private add(key: Key): void {
    if (this.keys.size < maxNamedKeys) this.keys.add(key)
    else if (!this.keys.has(key)) this.isComplete = false
  }
}
