/**
 * The disk of one node, which survives all crashes and restarts: identity, hard state, log, checkpointed state.
 *
 * All data here is already durable. It is written through two devices with separate queues, for the log and for the
 * state, as in production. Invariants read it directly.
 */
import {
  after,
  flawOfWrite,
  type HardState,
  type Identity,
  type LogEntry,
  type LogId,
  type LogIndex,
  logStart,
  LogStore,
  type LogWrite,
  type Membership,
  type NodeId,
  readRecord,
  type RecoveredLog,
  type StateStore,
  StorageFailed,
  type Term,
  type TermRun
} from "@distkv/core"
import { commandKind, decodeCommand } from "@distkv/core/internal/simulator"
import { Effect } from "effect"
import type { Context } from "effect"
import { SimDevice } from "./SimDevice.ts"
import type { SimHost } from "./SimHost.ts"
import { SimMemory } from "./SimMemory.ts"
import { SimState, type StateCopy } from "./SimState.ts"
import { SimVolume } from "./SimVolume.ts"
import type { SimWorld } from "./SimWorld.ts"
import type { SnapshotLedger } from "./SnapshotLedger.ts"

/** Notified of every durable change. */
export interface DiskObserver {
  readonly hardState: (node: NodeId, before: HardState | null, after: HardState) => void
  /** Entries from `from` on were replaced by `entries`. */
  readonly written: (node: NodeId, from: LogIndex, removed: ReadonlyArray<LogEntry>) => void
  readonly snapshots: SnapshotLedger
  /** An event for the coverage. */
  readonly happened: (name: string) => void
  /** The node violated a rule. */
  readonly broken: (invariant: string, message: string) => void
}

/** A copy of a disk's content. */
export interface DiskCopy {
  readonly hardState: HardState | null
  readonly base: LogId
  readonly entries: ReadonlyArray<LogEntry>
  readonly last: LogIndex
  readonly state: StateCopy
}

export class SimDisk {
  readonly node: NodeId
  readonly logDevice: SimDevice
  readonly stateDevice: SimDevice
  readonly state: SimState
  readonly volume: SimVolume
  readonly memory: SimMemory = new SimMemory()
  identity: Identity | null = null
  hardState: HardState | null = null
  /** True if the disk was wiped or damaged. Its node takes no further part in the run, and may stop itself. */
  isLost = false
  /** The damaged data that prevents a start; null if there is none. */
  damaged: string | null = null
  /** The index of the damaged record; 0 if there is none. */
  private rottenAt = logStart.index
  /** Free bytes above the reserve; null means unlimited. */
  spaceLeft: number | null = null
  /** The position before the first retained entry. The checkpointed state contains all earlier entries. */
  base: LogId = logStart
  /** The durable log. Entry i has the array index i - base - 1. */
  private entries: Array<LogEntry> = []
  /** True if an older copy was restored. */
  isRolledBack = false
  /** True if the disk was removed permanently, together with its node. */
  isGone = false
  /** The logs before each wipe or rollback, the latest first. */
  private readonly lost: Array<{ readonly base: LogIndex; readonly entries: ReadonlyArray<LogEntry> }> = []
  /** The last index after all issued writes. */
  private issuedLast = logStart.index
  private readonly world: SimWorld
  private readonly observer: DiskObserver | null

  constructor(world: SimWorld, node: NodeId, observer: DiskObserver | null = null) {
    this.world = world
    this.node = node
    this.observer = observer
    const random = world.random.fork(`disk ${node}`)
    this.logDevice = new SimDevice(world, `${node} log`, random.fork("log"), observer)
    this.stateDevice = new SimDevice(world, `${node} state`, random.fork("state"), observer)
    this.stateDevice.throttle = this.logDevice.throttle
    this.state = new SimState(world, node, this.stateDevice, (index) => this.termAt(index), observer)
    this.volume = new SimVolume(this, observer)
  }

  get logBytes(): number {
    return this.entries.reduce((sum, { record }) => sum + record.length, 0)
  }

  /** The last durable index; 0 if the log is empty. */
  get last(): LogIndex {
    return after(this.base.index, this.entries.length)
  }

  get term(): Term {
    return this.hardState?.term ?? (0 as Term)
  }

  get votedFor(): NodeId | null {
    return this.hardState?.votedFor ?? null
  }

  termAt(index: LogIndex): Term | undefined {
    return index === this.base.index ? this.base.term : this.entryAt(index)?.term
  }

  entryAt(index: LogIndex): LogEntry | undefined {
    return this.entries[index - this.base.index - 1]
  }

  /** The membership in the last config entry of the durable log, or in the state; null if there is none. */
  get membership(): Membership | null {
    for (let i = this.entries.length - 1; i >= 0; i--) {
      const entry = this.entries[i]!
      if (entry.kind !== commandKind.Configure) continue
      const command = decodeCommand(entry.record)
      if (command._tag === "Configure") return command.membership
    }
    return this.state.meta?.membership ?? null
  }

  /** Returns the two stores for a process of `host`. */
  attach(
    host: SimHost
  ): { readonly log: LogStore["Service"]; readonly state: Context.Service.Shape<typeof StateStore> } {
    this.logDevice.attach(host)
    this.stateDevice.attach(host)
    this.state.attach()
    this.issuedLast = this.last
    return { log: this.logStore(), state: this.memory.extend(this.volume.extend(this.state.store()), host) }
  }

  crash(): void {
    this.logDevice.crash()
    this.stateDevice.crash()
  }

  /**
   * The term of the entry at this index, now or before a wipe or rollback, because earlier acknowledgements were
   * correct.
   */
  acknowledgedTermAt(index: LogIndex): Term | undefined {
    const held = this.lost.find(({ base, entries }) => entries[index - base - 1] !== undefined)
    return this.termAt(index) ?? held?.entries[index - held.base - 1]?.term
  }

  private lose(): void {
    this.lost.unshift({ base: this.base.index, entries: this.entries })
  }

  /** Removes everything, as if the disk had been replaced. */
  wipe(): void {
    this.lose()
    this.isRolledBack = false
    this.identity = null
    this.hardState = null
    this.base = logStart
    this.entries = []
    this.rottenAt = logStart.index
    this.damaged = null
    this.state.wipe()
  }

  /** Copies the current content. */
  copy(): DiskCopy {
    const { base, entries, hardState, last } = this
    return { base, hardState, entries: [...entries], last, state: this.state.copy() }
  }

  /** Restores an older copy. The node takes no further part in the run. */
  restore(copy: DiskCopy): void {
    this.lose()
    this.hardState = copy.hardState
    this.base = copy.base
    this.entries = [...copy.entries]
    this.state.restore(copy.state)
    this.isLost = true
    this.isRolledBack = true
  }

  /** Sets the log and the hard state directly. */
  prepare(identity: Identity, hardState: HardState, entries: ReadonlyArray<LogEntry>): void {
    this.identity = identity
    this.hardState = hardState
    this.base = logStart
    this.entries = entries.map(copyEntry)
  }

  /** True if a log record is damaged. Then no process can start. */
  get isRotten(): boolean {
    return this.rottenAt !== logStart.index
  }

  /** Flips one bit in the durable record of this index. */
  flipBit(index: LogIndex, bit: number): void {
    const entry = this.entryAt(index)
    if (entry === undefined) return
    this.rottenAt = index
    const at = (bit >> 3) % entry.record.length
    entry.record[at] = (entry.record[at] ?? 0) ^ (1 << (bit & 7))
  }

  private logStore(): LogStore["Service"] {
    return LogStore.of({
      recover: this.logDevice.read(() => this.recovered()),
      saveIdentity: (identity) =>
        this.logDevice.write("log", () => {
          this.hardState ??= { term: 0 as Term, votedFor: null }
          this.identity = identity
        }, "identity"),
      write: (write) => {
        const copy: LogWrite = { ...write, entries: write.entries.map(copyEntry) }
        const first = copy.entries[0]?.index ?? this.issuedLast + 1
        const moment = first <= this.issuedLast ? "truncation" : null
        this.issuedLast = copy.entries.at(-1)?.index ?? copy.reset?.index ?? this.issuedLast
        return this.logDevice.write(copy.hardState === null ? "log" : "vote", () => this.apply(copy), moment)
      },
      compact: (to) => this.logDevice.write("log", () => this.compact(to), "compaction"),
      read: (from, to, maxBytes) => this.logDevice.read(() => this.readEntries(from, to, maxBytes)),
      spaceLeft: Effect.sync(() => this.volume.left)
    })
  }

  private compact(to: LogIndex): void {
    const term = this.termAt(to)
    const stands = this.state.meta?.applied.index ?? 0
    if (to <= this.base.index) return
    if (term === undefined || to > stands) {
      const message = `${this.node} drops its log up to ${to}, which ends at ${this.last}; its state is at ${stands}`
      this.observer?.broken("I9", message)
      throw new StorageFailed({ message })
    }
    this.entries.splice(0, to - this.base.index)
    this.base = { term, index: to }
    if (this.rottenAt <= to) this.heal()
    this.world.timeline.mix(to)
  }

  /** Ends the damage, because the damaged record was dropped or replaced. */
  private heal(): void {
    if (this.isRolledBack || this.isGone || !this.isRotten) return
    this.rottenAt = logStart.index
    this.isLost = false
  }

  private reset(base: LogId): void {
    const { applied } = this.state.meta ?? { applied: logStart }
    // The state may already be that of a later snapshot, whose own reset of the log follows. A restart in between
    // repairs that.
    const isLater = (this.state.installed?.index ?? 0) > base.index && applied.index > base.index
    if (!isLater && (applied.index !== base.index || applied.term !== base.term)) {
      const message =
        `${this.node} restarts its log after ${base.term}.${base.index}, which is not the position of its state`
      this.observer?.broken("I9", message)
      throw new StorageFailed({ message })
    }
    const removed = this.entries
    this.entries = []
    const from = after(this.base.index)
    this.base = base
    this.heal()
    this.observer?.written(this.node, from, removed)
  }

  private apply(write: LogWrite): void {
    const flaw = flawOfWrite(write, after(this.base.index), this.last)
    if (flaw !== null) {
      this.observer?.broken("R12", `${this.node}: ${flaw}: a gap`)
      throw new StorageFailed({ message: flaw })
    }
    if (write.reset !== undefined) this.reset(write.reset)
    const before = this.hardState
    if (write.hardState !== null) {
      this.hardState = write.hardState
      this.world.timeline.mix(write.hardState.term)
    }
    const first = write.entries[0]
    let removed: ReadonlyArray<LogEntry> = []
    if (first !== undefined) {
      removed = this.entries.splice(first.index - this.base.index - 1)
      if (first.index <= this.rottenAt) this.heal()
      for (const entry of write.entries) {
        this.entries.push(entry)
        this.world.timeline.mix(entry.term * 0x10_0000 + entry.index)
      }
    }
    if (write.hardState !== null) this.observer?.hardState(this.node, before, write.hardState)
    if (first !== undefined) this.observer?.written(this.node, first.index, removed)
  }

  private recovered(): RecoveredLog {
    if (this.damaged !== null) {
      this.observer?.happened("start refused")
      throw new StorageFailed({ message: `${this.node}: the ${this.damaged} is damaged: its checksum is wrong` })
    }
    const terms: Array<TermRun> = []
    for (const entry of this.entries) {
      const checked = readRecord(entry.record)
      if (terms.at(-1)?.term !== checked.term) terms.push({ term: checked.term, first: checked.index })
    }
    return {
      identity: this.identity,
      hardState: this.hardState,
      base: this.base,
      first: after(this.base.index),
      last: this.last,
      terms
    }
  }

  private readEntries(from: LogIndex, to: LogIndex, maxBytes: number): ReadonlyArray<LogEntry> {
    const result: Array<LogEntry> = []
    let bytes = 0
    for (let index = Math.max(from, this.base.index + 1); index <= Math.min(to, this.last); index++) {
      const entry = this.entryAt(index as LogIndex)
      if (entry === undefined) throw new StorageFailed({ message: `${this.node}: there is no entry ${index}` })
      bytes += entry.record.length
      if (result.length > 0 && bytes > maxBytes) break
      result.push(copyEntry(readRecord(entry.record)))
    }
    return result
  }
}

/** Copied, so that later changes of the program's buffers do not affect the disk. */
const copyEntry = (entry: LogEntry): LogEntry => ({ ...entry, record: Uint8Array.from(entry.record) })
