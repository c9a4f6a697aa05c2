/** Adds up the keys' memory by prefix, a few keys at a time. Commands may change the keys between two slices. */
import type { Database } from "../keyspace/Database.ts"
import { Usage } from "../keyspace/Memory.ts"
import { sizeOfPacked } from "../keyspace/Packing.ts"
import type { Entry } from "../keyspace/Values.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import { type KeyUse, type MemoryUse, toText } from "./Report.ts"

interface Sums {
  keys: number
  bytes: number
  keptJobs: number
}

/** A prefix of fewer keys may be somebody's session id. */
const leastSharingKeys = 10
const [mostCountedPrefixes, mostListedPrefixes, mostListedKeys] = [2000, 12, 5]

/** A prefix is one or two words that each end with a colon or a slash. */
const prefixPattern = /^(?:[^:/]{0,64}[:/]){0,2}/

/** The prefix without its last word. */
const shorten = (prefix: Bytes): Bytes => prefix.replace(/[^:/]*[:/]$/, "")

/** Bull and BullMQ list the finished jobs of a queue in two sorted sets, beside the counter of its ids. */
const countKeptJobs = ({ table }: Database, { key, type, value }: Entry): number => {
  const queue = type === "zset" ? /^(.{1,256}:)(?:completed|failed)$/.exec(key)?.[1] : undefined
  if (queue === undefined || !table.entries.has(`${queue}id`)) return 0
  return typeof value === "string" ? sizeOfPacked(value) : "size" in value ? value.size : 0
}

export class KeyWalk {
  readonly #databases: ReadonlyArray<Database>
  readonly #usage = new Usage()
  readonly #sums = new Map<Bytes, Sums>()
  readonly #largest: Array<KeyUse> = []
  #database = 0
  /** The keys below this position are still to come. Keys only move down, so none is missed. */
  #position = Infinity

  constructor(databases: ReadonlyArray<Database>) {
    this.#databases = databases
  }

  /** Counts at most so many keys. Returns true after the last one. */
  advance(keys: number): boolean {
    for (; this.#database < this.#databases.length; this.#database++, this.#position = Infinity) {
      const db = this.#databases[this.#database]!
      const { values } = db.table.entries
      for (this.#position = Math.min(this.#position, values.length); this.#position > 0;) {
        if (keys-- === 0) return false
        this.#count(db, values[--this.#position]!)
      }
    }
    return true
  }

  finish(at: number): MemoryUse {
    this.#merge(this.#findUnlisted().filter((prefix) => shorten(prefix) !== ""), shorten)
    this.#merge(this.#findUnlisted(), () => "")
    const prefixes = this.#sort().map(([prefix, sums]) => ({ prefix: toText(prefix), ...sums }))
    return { at, bytes: this.#usage.bytes, prefixes, largestKeys: this.#largest }
  }

  #count(db: Database, entry: Entry): void {
    const before = this.#usage.bytes
    this.#usage.count(entry, 1)
    const bytes = this.#usage.bytes - before
    this.#add(prefixPattern.exec(entry.key)![0], { keys: 1, bytes, keptJobs: countKeptJobs(db, entry) })
    if (this.#sums.size > mostCountedPrefixes) {
      this.#merge(this.#findSmall(mostCountedPrefixes / 4), shorten)
      this.#merge(this.#findSmall(mostCountedPrefixes / 2), () => "")
    }
    if (bytes <= (this.#largest[mostListedKeys - 1]?.bytes ?? 0)) return
    const key = toText(entry.key)
    if (this.#largest.some((one) => one.key === key)) return
    this.#largest.push({ key, type: entry.type, bytes })
    this.#largest.sort((a, b) => b.bytes - a.bytes).splice(mostListedKeys)
  }

  #add(prefix: Bytes, more: Sums): void {
    const sums = this.#sums.get(prefix)
    if (sums === undefined) return void this.#sums.set(prefix, more)
    sums.keys += more.keys
    sums.bytes += more.bytes
    sums.keptJobs += more.keptJobs
  }

  /** Adds the sums of these prefixes to those of shorter ones. */
  #merge(prefixes: ReadonlyArray<Bytes>, findTarget: (prefix: Bytes) => Bytes): void {
    for (const prefix of prefixes) {
      const sums = this.#sums.get(prefix)!
      this.#sums.delete(prefix)
      this.#add(findTarget(prefix), sums)
    }
  }

  /** All prefixes but so many of the largest. */
  #findSmall(largest: number): Array<Bytes> {
    return this.#sort().slice(largest).map(([prefix]) => prefix)
  }

  #findUnlisted(): Array<Bytes> {
    let listed = 0
    return this.#sort().filter(([, { keys }]) => keys < leastSharingKeys || ++listed > mostListedPrefixes)
      .map(([prefix]) => prefix)
  }

  #sort(): Array<[Bytes, Sums]> {
    return [...this.#sums].sort(([, a], [, b]) => b.bytes - a.bytes)
  }
}
