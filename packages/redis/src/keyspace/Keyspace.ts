import type { Bytes } from "../protocol/Bytes.ts"
import { LimitExceeded } from "../protocol/Limits.ts"
import type { TimeLimit } from "../protocol/TimeLimit.ts"
import { Database } from "./Database.ts"
import { Dictionary, type Undo } from "./Dictionary.ts"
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
import { type Entry, KeyTable } from "./KeyTable.ts"
import { sizeOfEffect, sizeOfKey, sizeOfScript } from "./Memory.ts"
import { isRunChange, type RunChange, RunTable } from "./RunTable.ts"
import { changeValue, createValue, isEmptyCollection } from "./ValueChanges.ts"
import { typeOf } from "./Values.ts"

const longKeyBytes = 1024

export interface Change {
  readonly db: Database
  readonly effect: Effect
  readonly undo: Undo
}

/**
 * All that is replicated: the databases, the loaded scripts, and the replicas' runs.
 *
 * On the owner, a command calls `change`, and sees the result at once. Afterwards, `keepChanges` adds its effects
 * to `pending`, or `discardChanges` takes them back. A follower gives those bytes to `replay`.
 */
export class Keyspace {
  readonly databases: ReadonlyArray<Database> = Array.from({ length: databaseCount }, (_, i) => new Database(this, i))
  /** The sources by their SHA-1. */
  readonly scripts: Dictionary<Bytes> = new Dictionary()
  readonly runs: RunTable = new RunTable()
  readonly pending: EffectWriter = new EffectWriter()
  scriptBytes = 0
  /** The wall time. It stands still during a command, transaction or script. */
  now = 0
  expiredKeys = 0
  /** The changes of the running command. */
  changes: Array<Change> = []
  private changedBytes = 0
  private readonly maxChangedBytes: number
  private readonly timeLimit: TimeLimit
  private image: ImageWriter | undefined
  private imageNumber = 0

  constructor(maxChangedBytes: number, timeLimit: TimeLimit) {
    this.timeLimit = timeLimit
    this.maxChangedBytes = maxChangedBytes
  }

  get usedMemory(): number {
    let bytes = this.scriptBytes
    for (const db of this.databases) bytes += db.table.bytes
    return bytes
  }

  /** A command may look its key up for each of a million arguments, which takes long if the key is long. */
  limitLookUps(key: Bytes | undefined): void {
    if (key !== undefined && key.length > longKeyBytes) this.timeLimit.check()
  }

  change(db: Database, effect: Effect): void {
    this.limitLookUps(writtenKey(effect))
    const before = db.table.bytes
    this.changes.push({ db, effect, undo: this.apply(db, effect) })
    const growth = effect[0] === "swap" ? 0 : db.table.bytes - before
    // Deleting is bounded by what is there, and must always be possible.
    if (deletingKinds.has(effect[0])) return this.timeLimit.noteDeletion()
    this.changedBytes += Math.max(growth, sizeOfEffect(effect))
    if (this.changedBytes > this.maxChangedBytes) throw new LimitExceeded("The command changes too much data")
  }

  keepChanges(): ReadonlyArray<Change> {
    for (const { db, effect } of this.changes) this.pending.write(db.index, effect)
    return this.takeChanges()
  }

  /** It happens between two requests, and cannot be taken back. */
  changeRuns(change: RunChange): void {
    this.runs.apply(change)
    this.pending.write(0, change)
  }

  discardChanges(): void {
    for (const { undo } of this.takeChanges().reverse()) undo()
  }

  replay(effects: Uint8Array): void {
    const reader = new EffectReader(effects)
    for (let effect = reader.next(); effect !== undefined; effect = reader.next()) {
      if (isRunChange(effect)) this.runs.apply(effect)
      else this.apply(this.databases[reader.database] ?? mismatch(), effect)
    }
  }

  startImage(): ImageWriter {
    if (this.pending.length > 0) throw new Error("Take the pending effects before an image is started")
    if (this.image?.isOpen === true) throw new Error("Finish or cancel an image before the next is started")
    const entries = this.databases.map((db) => db.table.entries.values.slice())
    const scripts = this.scripts.names.map((sha, i): Effect => ["addScript", sha, this.scripts.values[i]!])
    this.image = new ImageWriter(++this.imageNumber, entries, [...scripts, ...this.runs.describe()])
    return this.image
  }

  private takeChanges(): Array<Change> {
    const { changes } = this
    this.changes = []
    this.changedBytes = 0
    return changes
  }

  private apply(db: Database, effect: Effect): Undo {
    const { table } = db
    switch (effect[0]) {
      case "delete":
        return table.delete(table.entries.get(effect[1]) ?? mismatch())
      case "setDeadline":
        return table.setDeadline(this.findToChange(table, effect[1]) ?? mismatch(), effect[2])
      case "rename":
        return this.rename(table, effect[1], this.databases[effect[2]]?.table ?? mismatch(), effect[3])
      case "flush":
        db.table = new KeyTable()
        return () => db.table = table
      case "swap": {
        const other = this.databases[effect[1]] ?? mismatch()
        db.table = other.table
        other.table = table
        return () => this.apply(db, effect)
      }
      case "addScript":
      case "deleteScript":
        return this.setScript(effect[1], effect[2])
      default:
        return this.applyToValue(table, effect)
    }
  }

  private findToChange(table: KeyTable, key: Bytes): Entry | undefined {
    const entry = table.entries.get(key)
    if (entry !== undefined) this.image?.preserve(entry)
    return entry
  }

  private applyToValue(table: KeyTable, effect: ValueEffect): Undo {
    const entry = this.findToChange(table, effect[1])
    if (entry === undefined) return table.add(this.createEntry(effect))
    const [bytes, undo] = changeValue(entry, effect)
    table.grow(entry, bytes)
    const undoDelete = bytes < 0 && isEmptyCollection(entry.value) ? table.delete(entry) : undefined
    return () => {
      undoDelete?.()
      table.grow(entry, -bytes)
      undo()
    }
  }

  private createEntry(effect: ValueEffect): Entry {
    const key = effect[1]
    const value = createValue(effect[0])
    const entry: Entry = { key, value, deadline: noDeadline, bytes: 0, usedAt: this.now, image: this.imageNumber }
    entry.bytes = sizeOfKey(key, typeOf(value)) + changeValue(entry, effect)[0]
    return entry
  }

  private rename(from: KeyTable, key: Bytes, to: KeyTable, toKey: Bytes): Undo {
    const entry = this.findToChange(from, key) ?? mismatch()
    if (to.entries.has(toKey)) mismatch()
    const undoDelete = from.delete(entry)
    const undoAdd = to.add({ ...entry, key: toKey, bytes: entry.bytes - key.length + toKey.length })
    return () => {
      undoAdd()
      undoDelete()
    }
  }

  private setScript(sha: Bytes, source: Bytes | undefined): Undo {
    const { scriptBytes, scripts } = this
    if (source !== undefined && scripts.has(sha)) mismatch()
    this.scriptBytes += source === undefined ? -sizeOfScript(scripts.get(sha) ?? mismatch()) : sizeOfScript(source)
    const undo = source === undefined ? scripts.delete(sha) : scripts.set(sha, source)
    return () => {
      undo()
      this.scriptBytes = scriptBytes
    }
  }
}
