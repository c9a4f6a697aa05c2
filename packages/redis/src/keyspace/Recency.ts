/**
 * The order in which keys were used, as an image stores it for eviction (I218). Each key has one byte, its rank, and
 * each rank has about as many keys as any other.
 *
 * A record has a database (u8), the position of its first key there (u32), and the ranks from that key on.
 */
import type { Database } from "./Database.ts"
import { mismatch } from "./Effect.ts"
import type { Entry } from "./Values.ts"

export const highestRank = 255
const headerBytes = 5
/** Steps of this share of the keys spread the samples evenly, and fit no period in which a program writes its keys. */
const goldenRatio = (Math.sqrt(5) - 1) / 2
const samplesPerRank = 8

/** The times of use that divide the ranks. */
const findBounds = (databases: ReadonlyArray<ReadonlyArray<Entry>>): Float64Array => {
  const count = databases.reduce((sum, { length }) => sum + length, 0)
  const samples = Float64Array.from({ length: Math.min(count, highestRank) * samplesPerRank }, (_, i) => {
    let [database, position] = [0, Math.floor(i * goldenRatio % 1 * count)]
    while (position >= databases[database]!.length) position -= databases[database++]!.length
    return databases[database]![position]!.usedAt
  })
  return samples.sort().filter((_, i) => i % samplesPerRank === 0)
}

export class RecencyWriter {
  private readonly bounds: Float64Array
  private readonly ranks: ReadonlyArray<Uint8Array>
  /** Where the next record begins. */
  private readonly cursor = { database: 0, position: 0 }

  constructor(databases: ReadonlyArray<ReadonlyArray<Entry>>) {
    this.bounds = findBounds(databases)
    this.ranks = databases.map(({ length }) => new Uint8Array(length))
  }

  add(database: number, position: number, { usedAt }: Entry): void {
    let [low, high] = [0, this.bounds.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.bounds[middle]! < usedAt) low = middle + 1
      else high = middle
    }
    this.ranks[database]![position] = low
  }

  /** A record for at most so many keys, or undefined after the last. All keys must have been added. */
  next(keys: number): Uint8Array | undefined {
    const { cursor, ranks } = this
    for (; cursor.position === ranks[cursor.database]?.length; cursor.position = 0) cursor.database++
    const part = ranks[cursor.database]?.subarray(cursor.position, cursor.position + keys)
    if (part === undefined) return undefined
    const record = Buffer.alloc(headerBytes + part.length)
    record.writeUInt32BE(cursor.position, record.writeUInt8(cursor.database))
    record.set(part, headerBytes)
    cursor.position += part.length
    return record
  }
}

/** The keys must be as the image has left them. */
export const applyRecency = (databases: ReadonlyArray<Database>, record: Uint8Array): void => {
  if (record.length < headerBytes) mismatch()
  const { values } = (databases[record[0]!] ?? mismatch()).table.entries
  const first = new DataView(record.buffer, record.byteOffset).getUint32(1)
  for (let i = headerBytes; i < record.length; i++) (values[first + i - headerBytes] ?? mismatch()).usedAt = record[i]!
}
