/**
 * A batch as bytes, for another thread. Each change is its table (u8), the lengths of its key (u16) and value (u32, all
 * ones for a removal), the key and the value.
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
  readonly key: Buffer
  readonly value: Buffer | null
}

/** Returns the end of the change. */
export const putChange = (bytes: Buffer, at: number, table: number, key: Buffer, value: Buffer | null): number => {
  bytes[at] = table
  bytes.writeUInt16LE(key.length, at + 1)
  bytes.writeUInt32LE(value?.length ?? removal, at + 3)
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
    const [table, keyLength, valueLength] = [bytes[at]!, bytes.readUInt16LE(at + 1), bytes.readUInt32LE(at + 3)]
    const key = bytes.subarray(at += changeHeadBytes, at += keyLength)
    changes.push({ table, key, value: valueLength === removal ? null : bytes.subarray(at, at += valueLength) })
  }
  return changes
}
