import type { Bytes } from "../protocol/Bytes.ts"
import { LimitExceeded } from "../protocol/Limits.ts"
import type { TimeLimit } from "../protocol/TimeLimit.ts"
import { Changes } from "./Changes.ts"
import { Database } from "./Database.ts"
import { Dictionary } from "./Dictionary.ts"
import {
  databaseCount,
  deletingKinds,
  type Effect,
  mismatch,
  noDeadline,
  type ValueEffect,
  writtenKey
} from "./Effect.ts"
import { EffectReader, EffectWriter } from "./EffectCodec.ts"
import { ImageWriter } from "./ImageWriter.ts"
import type { KeyEvent } from "./KeyEvents.ts"
import { KeyTable } from "./KeyTable.ts"
import { sizeOfScript, type Usage } from "./Memory.ts"
import { isMessageChange, type MessageChange, MessageLog } from "./MessageLog.ts"
import { OpenValues } from "./OpenValues.ts"
import { createCollection } from "./Packing.ts"
import { highestRank } from "./Recency.ts"
import { isRunChange, type RunChange, RunTable } from "./RunTable.ts"
import { Stream } from "./Stream.ts"
import { UncommittedKeys } from "./UncommittedKeys.ts"
import { type Step, step, UndoLog } from "./UndoLog.ts"
import { changeValue, typeCreatedBy } from "./ValueChanges.ts"
import { type Entry, isCollection } from "./Values.ts"

const longKeyBytes = 1024
/** The least that a time in milliseconds can be raised by. */
const leastStepMs = 2 ** -10
const noChanges = new Changes(0)

const addEntry = (table: KeyTable, entry: Entry, position: number): void => table.add(entry, position)
const deleteEntry = (table: KeyTable, entry: Entry): unknown => table.delete(entry)
const setDeadline = (table: KeyTable, entry: Entry, deadline: number): void => table.setDeadline(entry, deadline)

/** What one command may add, and the length to which it may grow a string. */
export interface ChangeLimits {
  readonly changeBytes: number
  readonly stringBytes: number
}

/** Hears what the commands do, for keyspace notifications. */
export interface KeyListener {
  /** Is called after each effect of a command. */
  noteChange(db: Database, effect: Effect): void
  notify(db: Database, event: KeyEvent, key: Bytes): void
}

/**
 * All that is replicated: the databases, the loaded scripts, the choice of events, the replicas' runs, and the latest
 * messages.
 *
 * On the owner, a command calls `change`, and sees the result at once. Its effects go into `pending`. Afterwards,
 * `keepChanges` leaves them there, or `discardChanges` takes them back. A follower gives those bytes to `replay`.
 */
export class Keyspace {
  readonly databases: ReadonlyArray<Database> = Array.from({ length: databaseCount }, (_, i) => new Database(this, i))
  /** The first databases, up to the last one that was ever changed. Each batch adds them up, and most need only one. */
  readonly used: Array<Database> = []
  /** The sources by their SHA-1. */
  readonly scripts: Dictionary<Bytes> = new Dictionary()
  readonly runs: RunTable = new RunTable()
  readonly messages: MessageLog = new MessageLog()
  readonly pending: EffectWriter = new EffectWriter()
  readonly uncommitted: UncommittedKeys = new UncommittedKeys()
  readonly open: OpenValues
  readonly limits: ChangeLimits
  scriptBytes = 0
  /** What `CONFIG SET notify-keyspace-events` has stored. */
  eventClasses: Bytes | undefined
  listener: KeyListener | undefined
  /** It rises whenever a consumer group may have disappeared. */
  groupLosses = 0
  /** The wall time. It stands still during a command, transaction or script. */
  now = 0
  expiredKeys = 0
  /** The changes of the running command. */
  changes: Changes = noChanges
  private readonly undoLog = new UndoLog()
  private readonly timeLimit: TimeLimit
  private image: ImageWriter | undefined
  private imageNumber = 0
  /** What a change sets `usedAt` to. A replay counts it up, which keeps the order of the writes. */
  private usedAt: number = highestRank

  constructor(limits: ChangeLimits, timeLimit: TimeLimit, mostOpenValues?: number) {
    this.open = new OpenValues(mostOpenValues)
    this.timeLimit = timeLimit
    this.limits = limits
  }

  get size(): number {
    return this.used.reduce((sum, db) => sum + db.table.entries.size, 0)
  }

  /** One of the sums of `Usage`, for all keys and scripts. */
  measure(sum: Exclude<keyof Usage, "count">): number {
    let bytes = this.scriptBytes
    for (const { table: { usage } } of this.used) {
      bytes += sum === "bytes" ? usage.bytes : usage.imageBytes
    }
    return bytes
  }

  /** A command may look its key up for each of a million arguments, which takes long if the key is long. */
  limitLookUps(key: Bytes | undefined): void {
    if (key !== undefined && key.length > longKeyBytes) this.timeLimit.check()
  }

  change(db: Database, effect: Effect): void {
    this.limitLookUps(writtenKey(effect))
    this.uncommitted.noteChange(effect)
    const { entries, usage: { bytes: before } } = db.table
    this.usedAt = this.now
    this.apply(db, effect, this.undoLog)
    if (this.changes.count === 0) this.changes = new Changes(this.pending.length)
    const { changes } = this
    changes.add(db.index, effect, db.table.usage.bytes - before)
    if (effect[0] === "flush") changes.addFlush(db.index, entries.size)
    if (changes.addedBytes > this.limits.changeBytes) {
      throw new LimitExceeded(`The command changes too much data (over ${this.limits.changeBytes} bytes)`)
    }
    if (deletingKinds.has(effect[0])) this.timeLimit.noteDeletion()
    this.pending.write(db.index, effect)
    this.listener?.noteChange(db, effect)
  }

  keepChanges(): Changes {
    const { changes } = this
    this.changes = noChanges
    this.undoLog.clear()
    return changes
  }

  /** It happens between two requests, and cannot be taken back. */
  changeRuns(change: RunChange): void {
    this.runs.apply(change)
    this.pending.write(0, change)
  }

  /** It happens at the end of a batch, and cannot be taken back. */
  changeMessages(change: MessageChange): void {
    this.messages.apply(change)
    this.pending.write(0, change)
  }

  discardChanges(): void {
    for (let last; (last = this.undoLog.pop()) !== undefined;) {
      Reflect.apply(last[0], undefined, last.slice(1))
      this.open.packIfMany()
    }
    const { count, pendingBefore } = this.keepChanges()
    if (count > 0) this.pending.cutTo(pendingBefore)
  }

  replay(effects: Uint8Array): void {
    const reader = new EffectReader(effects)
    for (let effect = reader.next(); effect !== undefined; effect = reader.next()) {
      // Small integers need no memory of their own. A former owner goes on from its last time instead.
      this.usedAt = this.now === 0 ? this.usedAt + 1 : Math.max(this.usedAt, this.now) + leastStepMs
      if (isRunChange(effect)) this.runs.apply(effect)
      else if (isMessageChange(effect)) this.messages.apply(effect)
      else this.apply(this.databases[reader.database] ?? mismatch(), effect)
      this.open.packIfMany()
    }
  }

  startImage(): ImageWriter {
    if (this.pending.length > 0) throw new Error("Take the pending effects before an image is started")
    if (this.image?.isOpen === true) throw new Error("Finish or cancel an image before the next is started")
    const entries = this.databases.map((db) => db.table.entries.values.slice())
    const shared = this.scripts.names.map((sha, i): Effect => ["addScript", sha, this.scripts.values[i]!])
    if (this.eventClasses !== undefined) shared.push(["setEventClasses", this.eventClasses])
    const others = [...shared, ...this.runs.describe(), ...this.messages.describe(this.now)]
    this.image = new ImageWriter(++this.imageNumber, entries, others)
    return this.image
  }

  private apply(db: Database, effect: Effect, log?: UndoLog): void {
    const { table } = this.use(db.index)
    if (effect[0] === "flush" || effect[0] === "swap" || effect[0] === "deleteGroup") this.groupLosses++
    switch (effect[0]) {
      case "delete":
        return this.delete(table, table.entries.get(effect[1]) ?? mismatch(), log)
      case "setDeadline": {
        const entry = this.findToChange(table, effect[1]) ?? mismatch()
        log?.add(step(setDeadline, table, entry, entry.deadline))
        return table.setDeadline(entry, effect[2])
      }
      case "rename":
        return this.rename(table, effect[1], this.use(effect[2]).table, effect[3], log)
      case "flush":
        db.table = new KeyTable()
        return log?.add(step(() => db.table = table))
      case "swap": {
        const other = this.use(effect[1])
        db.table = other.table
        other.table = table
        return log?.add(step(() => this.apply(db, effect)))
      }
      case "addScript":
      case "deleteScript":
        return this.setScript(effect[1], effect[2], log)
      case "setEventClasses": {
        const before = this.eventClasses
        this.eventClasses = effect[1]
        return log?.add(step(() => this.eventClasses = before))
      }
      default:
        return this.applyToValue(table, effect, log)
    }
  }

  private use(index: number): Database {
    while (this.used.length <= index) this.used.push(this.databases[this.used.length] ?? mismatch())
    return this.used[index]!
  }

  private findToChange(table: KeyTable, key: Bytes): Entry | undefined {
    const entry = table.entries.get(key)
    if (entry === undefined) return undefined
    this.image?.preserve(entry)
    entry.usedAt = this.usedAt
    return entry
  }

  private add(table: KeyTable, entry: Entry, log: UndoLog | undefined): void {
    table.add(entry)
    this.open.noteChange(entry)
    log?.add(step(deleteEntry, table, entry))
  }

  private delete(table: KeyTable, entry: Entry, log: UndoLog | undefined): void {
    const position = table.delete(entry)
    if (entry.type === "stream") this.groupLosses++
    log?.add(step(addEntry, table, entry, position))
  }

  private applyToValue(table: KeyTable, effect: ValueEffect, log: UndoLog | undefined): void {
    const entry = this.findToChange(table, effect[1])
    if (entry === undefined) return this.add(table, this.createEntry(effect), log)
    const undo = this.changeValue(table, entry, changeValue, effect)
    log?.add([this.changeValue, table, entry, ...undo] as Step)
    if (isCollection(entry.value) && entry.value.size === 0) this.delete(table, entry, log)
  }

  /** Runs a change of `ValueChanges.ts`, or the step that takes one back. */
  private readonly changeValue = <Args extends Array<unknown>>(
    { usage }: KeyTable,
    entry: Entry,
    run: (entry: Entry, ...args: Args) => Step,
    ...args: Args
  ): Step => {
    this.open.read(entry)
    usage.count(entry, -1)
    try {
      return run(entry, ...args)
    } finally {
      usage.count(entry, 1)
      this.open.noteChange(entry)
    }
  }

  private createEntry(effect: ValueEffect): Entry {
    const type = typeCreatedBy(effect[0])
    const value = type === "string" ? "" : type === "stream" ? new Stream(this.open) : createCollection(type)
    const entry: Entry = {
      key: effect[1],
      type,
      value,
      deadline: noDeadline,
      usedAt: this.usedAt,
      image: this.imageNumber
    }
    changeValue(entry, effect)
    return entry
  }

  private rename(from: KeyTable, key: Bytes, to: KeyTable, toKey: Bytes, log: UndoLog | undefined): void {
    const entry = this.findToChange(from, key) ?? mismatch()
    if (to.entries.has(toKey)) mismatch()
    const { deadline, image, type, usedAt, value } = entry
    const renamed: Entry = { key: toKey, type, value, deadline, usedAt, image }
    this.delete(from, entry, log)
    // Later changes, and the steps that take them back, may give the new entry another object.
    log?.add(step(() => {
      entry.value = renamed.value
      this.open.noteChange(entry)
    }))
    this.add(to, renamed, log)
  }

  private setScript(sha: Bytes, source: Bytes | undefined, log: UndoLog | undefined): void {
    const { scriptBytes, scripts } = this
    const before = scripts.get(sha)
    if ((source === undefined) === (before === undefined)) mismatch()
    this.scriptBytes += source === undefined ? -sizeOfScript(before!) : sizeOfScript(source)
    const position = source === undefined ? scripts.delete(sha) : scripts.size
    if (source !== undefined) scripts.add(sha, source)
    log?.add(step(() => {
      if (before === undefined) scripts.delete(sha)
      else scripts.restore(position, sha, before)
      this.scriptBytes = scriptBytes
    }))
  }
}
