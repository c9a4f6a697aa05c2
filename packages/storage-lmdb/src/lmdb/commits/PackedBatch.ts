/**
 * A batch as bytes, for another thread. Each change is the lengths of its key (u16) and value (u32, or `removal`
 * or `clearing`), its table (u8), the key and the value.
 */

export const changeHeadBytes = 7
export const removal = 0xffff_ffff
/** All rows of the table are removed. */
export const clearing = 0xffff_fffe

export interface PackedBatch {
  readonly memory: ArrayBuffer
  readonly bytes: number
  /** The names of the sub-databases. */
  readonly tables: ReadonlyArray<string>
  readonly isScattered: boolean
}

/** The answer of the thread: the memory, to be used again, or the reason why nothing was committed. */
export type Committed = { readonly memory: ArrayBuffer } | { readonly failure: string }

/** Returns the end of the change. */
export const putChange = (
  bytes: Buffer,
  at: number,
  table: number,
  key: Buffer | null,
  value: Buffer | null
): number => {
  bytes.writeUInt16LE(key?.length ?? 0, at)
  bytes.writeUInt32LE(key === null ? clearing : value?.length ?? removal, at + 2)
  bytes[at + 6] = table
  at += changeHeadBytes
  if (key === null) return at
  bytes.set(key, at)
  at += key.length
  if (value === null) return at
  bytes.set(value, at)
  return at + value.length
}
