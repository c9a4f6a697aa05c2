/**
 * A batch as bytes, for another thread. Each change is the lengths of its key (u16) and value (u32, all ones for a
 * removal), its table (u8), the key and the value.
 */

export const changeHeadBytes = 7
const removal = 0xffff_ffff

export interface PackedBatch {
  readonly memory: ArrayBuffer
  readonly bytes: number
  /** The names of the sub-databases. */
  readonly tables: ReadonlyArray<string>
}

/** The answer of the thread: the memory, to be used again, or the reason why nothing was committed. */
export type Committed = { readonly memory: ArrayBuffer } | { readonly failure: string }

export interface Change {
  readonly table: number
  /** The table and the key as text, which compares faster than bytes do. */
  readonly order: string
  readonly key: Buffer
  readonly value: Buffer | null
}

/** Returns the end of the change. */
export const putChange = (bytes: Buffer, at: number, table: number, key: Buffer, value: Buffer | null): number => {
  bytes.writeUInt16LE(key.length, at)
  bytes.writeUInt32LE(value?.length ?? removal, at + 2)
  bytes[at + 6] = table
  bytes.set(key, at += changeHeadBytes)
  at += key.length
  if (value === null) return at
  bytes.set(value, at)
  return at + value.length
}

export const readChanges = ({ bytes: end, memory }: PackedBatch): Array<Change> => {
  const bytes = Buffer.from(memory)
  const changes: Array<Change> = []
  for (let at = 0; at < end;) {
    const [keyLength, valueLength, table] = [bytes.readUInt16LE(at), bytes.readUInt32LE(at + 2), bytes[at + 6]!]
    const order = bytes.toString("latin1", at + changeHeadBytes - 1, at + changeHeadBytes + keyLength)
    const key = bytes.subarray(at += changeHeadBytes, at += keyLength)
    changes.push({ table, order, key, value: valueLength === removal ? null : bytes.subarray(at, at += valueLength) })
  }
  return changes
}
