/**
 * Some consecutive entries of a stream, which are one flat string while they are not in use. There, an id is a
 * difference to the one before, and an entry with the names of the one before has only its values.
 */
import type { Bytes } from "../protocol/Bytes.ts"
import { type FieldReader, FieldWriter, readPacked } from "./Fields.ts"

/** The milliseconds in the upper 64 bits, and the sequence number in the lower 64. */
export type StreamId = bigint

export interface StreamEntry {
  readonly id: StreamId
  /** Names and values alternate. */
  readonly fields: Array<Bytes>
}

const Flag = { sameNames: 1, wholeId: 2 } as const
const flagBits = 2
const mostCount = 0xffff_ffffn

const writer = new FieldWriter()

export const hasSameNames = ({ fields }: StreamEntry, before: StreamEntry | undefined): boolean => {
  if (before?.fields.length !== fields.length) return false
  for (let i = 0; i < fields.length; i += 2) if (fields[i] !== before.fields[i]) return false
  return true
}

export const measureFields = (fields: ReadonlyArray<Bytes>): number =>
  fields.reduce((sum, { length }) => sum + length, 0)

const writeEntry = (entry: StreamEntry, before: StreamEntry | undefined): void => {
  const { fields, id } = entry
  const [elapsed, sequence] = [(id >> 64n) - ((before?.id ?? 0n) >> 64n), BigInt.asUintN(64, id)]
  const [sameNames, wholeId] = [hasSameNames(entry, before), elapsed > mostCount || sequence > mostCount]
  writer.writeCount(fields.length << flagBits | (sameNames ? Flag.sameNames : 0) | (wholeId ? Flag.wholeId : 0))
  if (wholeId) writer.writeId(id)
  else {
    writer.writeCount(Number(elapsed))
    writer.writeCount(Number(sequence))
  }
  for (let i = 0; i < fields.length; i++) if (!sameNames || i % 2 === 1) writer.writeBytes(fields[i]!)
}

const readEntry = (reader: FieldReader, before: StreamEntry | undefined): StreamEntry => {
  const head = reader.readCount()
  const id = (head & Flag.wholeId) !== 0
    ? reader.readId()
    : ((before?.id ?? 0n) >> 64n) + BigInt(reader.readCount()) << 64n | BigInt(reader.readCount())
  const fields = new Array<Bytes>(head >>> flagBits)
  const sameNames = (head & Flag.sameNames) !== 0
  for (let i = 0; i < fields.length; i++) fields[i] = sameNames && i % 2 === 0 ? before!.fields[i]! : reader.readBytes()
  return { id, fields }
}

export const unpackEntries = (packed: Bytes): Array<StreamEntry> => {
  const entries: Array<StreamEntry> = []
  for (const reader = readPacked(packed); reader.remaining > 0;) entries.push(readEntry(reader, entries.at(-1)))
  return entries
}

/** It is never empty. It has its entries, their packed form, or both. */
export class StreamBlock {
  /** The number of its first entry, as `Stream` counts them. */
  start: number
  size: number
  lastId: StreamId
  contentBytes: number
  private entries: Array<StreamEntry> | undefined
  private packed: Bytes | undefined

  /** It keeps the array. */
  constructor(start: number, entries: Array<StreamEntry>) {
    this.start = start
    this.size = entries.length
    this.lastId = entries.at(-1)!.id
    this.contentBytes = entries.reduce((sum, { fields }) => sum + measureFields(fields), 0)
    this.entries = entries
  }

  /** The entries, without keeping them unpacked. */
  peek(): ReadonlyArray<StreamEntry> {
    return this.entries ?? unpackEntries(this.packed!)
  }

  unpack(): ReadonlyArray<StreamEntry> {
    return this.entries ??= unpackEntries(this.packed!)
  }

  append(entry: StreamEntry): void {
    this.unpack()
    this.size = this.entries!.push(entry)
    this.lastId = entry.id
    this.contentBytes += measureFields(entry.fields)
    this.packed = undefined
  }

  pack(): Bytes {
    const { entries } = this
    this.entries = undefined
    if (this.packed !== undefined) return this.packed
    entries!.forEach((entry, i) => writeEntry(entry, i === 0 ? undefined : entries![i - 1]))
    return this.packed = writer.takeString()
  }
}
