/**
 * The simplest form of the store, which executes one command at a time. All answers of the cluster are compared with
 * it. It is written independently of the production rule, so that the two do not share mistakes.
 */
import { type Command, type CommandOf, keepsPast, writesNote } from "@distkv/core/internal/simulator"
import { root } from "../indexes/IndexModel.ts"
import { type KeyWrites, SequentialIndexes, type StoreState } from "../indexes/SequentialIndexes.ts"
import { textOf } from "../invariants/state/AppliedHistory.ts"
import { choosePath, executeTxn } from "./SequentialTxn.ts"
import { byBytes, isDeletable, type StoredEntry } from "./StoredEntries.ts"

/** A key that ends with a lease, or at a time. */
interface End {
  readonly key: string
  readonly lease: number | null
  readonly until: number | null
  readonly revision: number
}

export class SequentialStore {
  readonly entries = new Map<string, StoredEntry>()
  revision = 0
  /** The last revision whose events are dropped. */
  compactRevision = 0
  /** The keys that end with a lease, or when the clock shows a time. */
  readonly leases = new Set<number>()
  private ends: ReadonlyArray<End> = []
  private clockMs = 0
  /** The keys that the last command changed, in order. */
  changed: ReadonlyArray<string> = []
  private isNew = true
  private keepsPast = false

  private readonly indexes = new SequentialIndexes()

  /** The keys on leases, if the store has indexes. */
  get leased(): ReadonlySet<string> | undefined {
    return this.indexes.isEmpty ? undefined : this.state.leased
  }

  private get state(): StoreState {
    return { entries: this.entries, leased: new Set(this.ends.flatMap(({ key, lease }) => lease === null ? [] : key)) }
  }

  /** Executes a command. True if there is a new `revision`. */
  execute(command: Command): boolean {
    const { entries, indexes } = this
    if (command._tag === "DeclareIndex" || command._tag === "DropIndex" || command._tag === "AdvanceIndex") {
      const writes = indexes.execute(command, this.state, this.revision)
      if (writes.length === 0) return false
      this.revision++
      this.changed = []
      return this.write(writes)
    }
    if (command._tag === "Put" && command.key.startsWith(root)) return false
    if (indexes.isEmpty) return this.executeOnRecords(command)
    const before = { ...this.state, entries: new Map(entries), ends: this.ends, leases: new Set(this.leases) }
    if (!this.executeOnRecords(command)) return false
    const writes = indexes.follow(this.changed, before, this.state)
    if (writes !== null) return this.write(writes)
    this.revision--
    this.ends = before.ends
    entries.clear()
    for (const [key, entry] of before.entries) entries.set(key, entry)
    for (const lease of this.leases) if (!before.leases.has(lease)) this.leases.delete(lease)
    return false
  }

  private write(writes: KeyWrites): true {
    for (const [key, value] of writes) {
      if (value === null) this.remove(key)
      else this.put(key, Buffer.from(value))
    }
    this.changed = [...this.changed, ...writes.map(([key]) => key)]
    return true
  }

  private executeOnRecords(command: Command): boolean {
    const { isNew } = this
    this.isNew = false
    switch (command._tag) {
      case "Configure":
        this.indexes.level = command.membership.level ?? 0
        if (isNew) this.revision = command.membership.origin ?? 0
        if (this.keepsPast || !keepsPast(command.membership)) return false
        this.keepsPast = true
        // A cluster that keeps its past from the beginning has an empty first revision. In others, older events do not
        // have the values that they replaced.
        if (this.revision === 0 && isNew) this.revision = 1
        else this.compactRevision = this.revision
        return isNew
      case "CutHistory":
        this.compactRevision = Math.max(this.compactRevision, Math.min(command.revision, this.revision))
        return false
      case "Compact":
        if (command.revision <= this.revision) {
          this.compactRevision = Math.max(this.compactRevision, command.revision)
        }
        return false
      case "Put":
        return this.set(command)
      case "Txn":
        if (command.puts.length === 0) return false
        this.revision++
        for (const put of command.puts) this.put(put.key, put.value)
        this.changed = command.puts.map(({ key }) => key)
        return true
      case "GuardedTxn":
        return this.txn(command)
      case "NestedTxn":
        return this.txn(choosePath(command, this.entries, this.leaseOf).txn)
      case "Delete": {
        const current = this.entries.get(command.key)
        if (current === undefined) return false
        if (command.ifRevision !== null && current.modRevision !== command.ifRevision) return false
        this.revision++
        this.remove(command.key)
        this.changed = [command.key]
        return true
      }
      case "DeleteRange":
        return this.deleteRange(command)
      case "GrantLease":
        if (!writesNote(command)) this.leases.add(command.lease)
        return false
      case "EndLease":
        return this.leases.delete(command.lease) && this.end(this.ends.filter(({ lease }) => lease === command.lease))
      case "AdvanceClock": {
        this.clockMs = Math.max(this.clockMs, command.ms)
        const due = this.ends.filter(({ key, until }) =>
          until !== null && until <= this.clockMs && command.keys?.some((named) => named === key) !== false
        )
        due.sort((a, b) => a.until! - b.until! || a.revision - b.revision)
        return this.end(due.slice(0, command.most))
      }
      default:
        return false
    }
  }

  private readonly leaseOf = (key: string): number => this.ends.find((end) => end.key === key)?.lease ?? 0

  private txn(command: CommandOf<"GuardedTxn">): boolean {
    const { compactRevision, entries, revision } = this
    const { from, to } = command.pastReads ?? { from: 0, to: revision }
    const done = executeTxn(
      command,
      entries,
      revision,
      // What is read does not matter here, only whether it can be read.
      (at) => at >= Math.max(compactRevision, from) && at <= Math.min(revision, to) ? entries : null,
      (lease) => this.leases.has(lease),
      this.leaseOf,
      (key) => this.ends.some((end) => end.key === key && end.until !== null && end.until <= this.clockMs)
    )
    if (done?.succeeded === true && command.grant !== undefined) {
      if (this.leases.has(command.grant.lease)) return false
      this.leases.add(command.grant.lease)
    }
    if (done === null || done.changes.size === 0) return false
    this.revision++
    this.changed = [...done.changes.keys()]
    for (const [key, entry] of done.changes) {
      const before = this.ends.find((end) => end.key === key)
      this.remove(key)
      if (entry === null) continue
      entries.set(key, entry)
      const set = done.sets.get(key)!
      if (set.increment === undefined) this.attach(set, before)
      else this.attachCounter(key, set.increment.window, before)
    }
    return true
  }

  private set(command: CommandOf<"Put">): boolean {
    const current = this.entries.get(command.key)
    const { ifRevision } = command
    if (ifRevision !== null && (current?.modRevision ?? 0) !== ifRevision) return false
    const { keepLease, keepValue, leaseId } = command
    if (current === undefined && (keepLease === true || keepValue === true)) return false
    if (leaseId !== null && !this.leases.has(leaseId)) return false
    this.revision++
    const before = this.ends.find(({ key }) => key === command.key)
    this.put(command.key, keepValue === true ? Buffer.from(current!.value) : command.value)
    this.attach(command, before)
    this.changed = [command.key]
    return true
  }

  /** Attaches a key that was just set. `before` is the end that it had. */
  private attach(
    { keepLease, key, leaseId, ttl }: Pick<CommandOf<"Put">, "key" | "leaseId" | "ttl" | "keepLease">,
    before: End | undefined
  ): void {
    const { clockMs, revision } = this
    const given = { key, lease: leaseId, until: ttl === undefined ? null : clockMs + 100 + ttl }
    const end = { ...given, ...(keepLease === true && before), revision }
    if (end.lease !== null || end.until !== null) this.ends = [...this.ends, end]
  }

  private attachCounter(key: string, window: number | undefined, before: End | undefined): void {
    const { clockMs, revision } = this
    if (before !== undefined && (before.until === null ? window === undefined : before.until > clockMs)) {
      this.ends = [...this.ends, { ...before, revision }]
    } else if (window !== undefined) {
      this.ends = [...this.ends, { key, lease: null, until: clockMs + 10 + window, revision }]
    }
  }

  private end(due: ReadonlyArray<End>): boolean {
    if (due.length === 0) return false
    this.revision++
    this.changed = due.map(({ key }) => key).sort(byBytes)
    for (const key of this.changed) this.remove(key)
    return true
  }

  private remove(key: string): void {
    this.entries.delete(key)
    this.ends = this.ends.filter((end) => end.key !== key)
  }

  private deleteRange({ limit, range }: CommandOf<"DeleteRange">): boolean {
    const keys = [...this.entries.keys()].filter((key) => isDeletable(range, key)).sort(byBytes)
    if (keys.length === 0 || (limit === undefined && keys.length > 10_000)) return false
    this.revision++
    this.changed = keys.slice(0, limit)
    for (const key of this.changed) this.remove(key)
    return true
  }

  private put(key: string, value: Uint8Array): void {
    const { revision } = this
    if (this.ends.length > 0) this.ends = this.ends.filter((end) => end.key !== key)
    const { createRevision, version } = this.entries.get(key) ?? { createRevision: revision, version: 0 }
    this.entries.set(key, { value: textOf(value), createRevision, modRevision: revision, version: version + 1 })
  }
}
