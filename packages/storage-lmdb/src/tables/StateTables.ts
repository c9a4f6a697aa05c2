/**
 * The sub-databases that hold a state. There are two sets, generations 0 and 1: one holds the current state, and a
 * snapshot is installed into the other, which becomes current by changing a single row.
 */
import type { HistoryEvent, Key } from "@distkv/core"
import type { Transaction } from "lmdb"
import { reading } from "../io/Failure.ts"
import type { Batch, Environment, Rows } from "../lmdb/Environment.ts"
import { payingBytes, type ReadAhead } from "../lmdb/ReadAhead.ts"
import type { ResidentPages } from "../lmdb/ResidentPages.ts"
import { type FindValue, largeKey } from "./LargeValues.ts"

export type Generation = 0 | 1

export const otherGeneration = (generation: Generation): Generation => generation === 0 ? 1 : 0

export class StateTables {
  readonly generation: Generation
  readonly readAhead: ReadAhead
  readonly residentPages: ResidentPages
  readonly kv: Rows
  readonly large: Rows
  readonly history: Rows
  readonly sessions: Rows
  readonly expiry: Rows
  readonly deleted: Rows
  /**
   * Large values as earlier versions stored them, under the key alone. Each is removed with the next change of its key.
   */
  private readonly values: Rows
  private hasValues: boolean
  /** True if `large` may have rows. */
  hasLarge: boolean

  /** Throws `StorageFailed`. */
  constructor(environment: Environment, generation: Generation) {
    const suffix = generation === 0 ? "" : `.${generation}`
    const open = (name: string) => reading("the state cannot be read", () => environment.rows(name + suffix))
    this.generation = generation
    this.readAhead = environment.readAhead
    this.residentPages = environment.residentPages
    this.kv = open("kv")
    this.large = open("large")
    this.values = open("values")
    this.history = open("history")
    this.sessions = open("sessions")
    this.expiry = open("expiry")
    this.deleted = open("deleted")
    this.hasValues = !isEmptyUnsafe(this.values)
    this.hasLarge = !isEmptyUnsafe(this.large)
  }

  private get all(): ReadonlyArray<Rows> {
    return [this.kv, this.large, this.values, this.history, this.sessions, this.expiry, this.deleted]
  }

  get isEmpty(): boolean {
    return this.all.every(isEmptyUnsafe)
  }

  /** Returns a function that finds large values, optionally in a view. */
  finder(view?: { readonly transaction: Transaction }): FindValue {
    return (keyBytes, revision, length) =>
      this.readAhead.readValue(length, () =>
        revision === null
          ? this.values.getBinaryFast(keyBytes, view)
          : this.large.getBinaryFast(largeKey(revision, keyBytes), view))
  }

  /** A copy of a block of the history; empty if it is missing. Its neighbours are usually read next. */
  readBlock(key: Buffer, view?: { readonly transaction: Transaction }): Buffer {
    return this.readAhead.readValue(payingBytes, () => this.history.getBinary(key, view)) ?? Buffer.alloc(0)
  }

  /** Writes an entry's row. */
  put(batch: Batch, keyBytes: Buffer, row: Buffer): void {
    batch.put(this.kv, keyBytes, row)
    if (this.hasValues) batch.remove(this.values, keyBytes)
  }

  remove(batch: Batch, key: Key): void {
    const keyBytes = Buffer.from(key)
    batch.remove(this.kv, keyBytes)
    if (this.hasValues) batch.remove(this.values, keyBytes)
  }

  /** True if deleted keys may have rows. */
  get hasDeleted(): boolean {
    return !isEmptyUnsafe(this.deleted)
  }

  /** Removes the large value that an event has replaced. */
  removeReplaced(batch: Batch, { key, previous }: HistoryEvent): void {
    if (!this.hasLarge || previous === null) return
    batch.remove(this.large, largeKey(previous.modRevision, Buffer.from(key)))
  }

  clear(batch: Batch): void {
    for (const rows of this.all) batch.clear(rows)
    this.hasValues = false
    this.hasLarge = false
  }
}

const isEmptyUnsafe = (rows: Rows): boolean =>
  reading("the state cannot be read", () => [...rows.getKeys({ limit: 1 })]).length === 0
