/** Keys and values that follow from a record's number, so that checking a store needs no copy of it. */
import { createHash } from "node:crypto"

/** What a store must hold below a prefix. */
export interface Records {
  readonly prefix: string
  readonly count: number
  /** The size of each value, from 8 bytes to 1 MiB. */
  readonly bytes: number
  /** Keys rise with their numbers. Otherwise they are scattered, as random ids are. */
  readonly isOrdered?: boolean
  /** Values are JSON with a unique address. Their size must be even, and at least 100 bytes. */
  readonly isJson?: boolean
  /** Each round of overwrites has changed the records whose numbers are multiples of its stride. */
  readonly strides?: ReadonlyArray<number>
  /** The ids that begin with this are deleted: all for "", and a tenth for "0". */
  readonly deleted?: string
  /** When all records expire, in milliseconds of `nowMs`. */
  readonly endsAt?: number
}

export interface Found {
  readonly key: string
  readonly value: Uint8Array
}

/** Monotonic, and comparable between processes. */
export const nowMs = (): number => Number(process.hrtime.bigint() / 1_000_000n)

const MiB = 2 ** 20
const noise = createHash("shake256", { outputLength: 2 * MiB }).digest()
const expected = Buffer.alloc(MiB)

const mix = (n: number): number => Math.imul(n ^ n >>> 16, 0x45d9f3b)
const hash = (n: number): number => mix(mix(mix(n + 1))) >>> 0

/** A permutation of the numbers below `count`, since the factor is a prime above every count. */
export const scatter = (n: number, count: number): number => n * 179_424_673 % count

const idOf = ({ count, isOrdered }: Records, n: number): string =>
  String(isOrdered === true ? Math.floor(n * 1e8 / count) : hash(n) % 1e8).padStart(8, "0")

/** After the prefix, a key is as long as a UUID. */
export const keyOf = (records: Records, n: number): string =>
  `${records.prefix}${idOf(records, n)}-0000-4000-8000-${String(n).padStart(12, "0")}`

const roundOf = ({ strides = [] }: Records, n: number): number =>
  1 + strides.findLastIndex((stride) => n % stride === 0)

/** Addresses have another order than keys, and change with each overwrite. */
export const emailOf = (records: Records, n: number): string =>
  `${hash(~n - roundOf(records, n)).toString(36)}.${n}@example.com`

export const valueOf = (records: Records, n: number, into: Buffer = Buffer.allocUnsafe(records.bytes)): Buffer => {
  const round = roundOf(records, n)
  const from = hash(n + round) % MiB
  if (records.isJson === true) {
    const head = `{"email":"${emailOf(records, n)}","text":"`
    into.write(`${head}${noise.toString("hex", from, from + records.bytes / 2).slice(head.length + 2)}"}`, "latin1")
    return into
  }
  noise.copy(into, 0, from, from + records.bytes)
  into.writeUInt32BE(n, 0)
  into.writeUInt32BE(round, 4)
  return into
}

const exists = (records: Records, n: number): boolean =>
  n < records.count && (records.deleted === undefined || !idOf(records, n).startsWith(records.deleted))

const countExisting = (records: Records): number => {
  let count = 0
  for (let n = 0; n < records.count; n++) if (exists(records, n)) count++
  return count
}

/** Throws unless this is what a get of the record must return. */
export const checkRecord = (records: Records, n: number, found: Found | null): void => {
  if (found === null) {
    if (exists(records, n)) throw new Error(`${keyOf(records, n)} is missing`)
  } else if (!exists(records, n) || found.key !== keyOf(records, n)) {
    throw new Error(`${found.key} should not exist`)
  } else if (valueOf(records, n, expected).compare(found.value, 0, found.value.length, 0, records.bytes) !== 0) {
    throw new Error(`${found.key} has a wrong value`)
  }
}

/** Throws unless the entries are exactly the records, in the order of their keys. */
export const checkScan = async (records: Records, entries: AsyncIterable<Found> | Iterable<Found>): Promise<void> => {
  let [seen, last] = [0, ""]
  for await (const entry of entries) {
    if (entry.key <= last) throw new Error(`${entry.key} came after ${last}`)
    checkRecord(records, Number(entry.key.slice(-12)), entry)
    last = entry.key
    seen++
  }
  const count = records.deleted === "" ? 0 : countExisting(records)
  if (seen !== count) throw new Error(`a scan found ${seen} records instead of ${count}`)
}
