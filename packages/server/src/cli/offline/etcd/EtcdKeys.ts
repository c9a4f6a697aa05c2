/**
 * Finds the present keys in etcd's history, in bounded memory. All functions throw `UnusableFile`.
 *
 * The bucket `key` has a record for each change that no compaction has removed: a `KeyValue` message, under its
 * revision. The last record of a key is its present state. So the whole bucket is read to find any key. If the index of
 * all keys is too large, it is read again for each part of the key space.
 */
import { type Entry, type Key, maxKeyBytes, type Revision } from "@distkv/core"
import { isUtf8 } from "node:buffer"
import { decode, Malformed } from "../../../etcd/wire/Decode.ts"
import { etcdValueBytes } from "../../../options/HttpSettings.ts"
import { type BoltFile, type Bucket, damaged, type Extent, UnusableFile } from "./BoltFile.ts"

/** A revision as a key: the number (u64 big-endian), `_`, and the place within it (u64). A deletion adds `t`. */
const revisionBytes = 17
const maxRecordBytes = 256 * 1024 * 1024
/** The memory of the index, and the part of each key in it beside its bytes. */
export const defaultIndexBytes: number = 128 * 1024 * 1024
const keyOverhead = 128
/** The bytes that are read between two pauses; each record counts as 1 KiB more. */
const stepBytes = 4 * 1024 * 1024

/** The place of a key's last record. */
export interface KeyRecord extends Extent {
  readonly isLeased: boolean
  readonly valueBytes: number
}

/** The present keys of a part of the key space. Keys are in Latin-1, so that their order is that of their bytes. */
export interface KeyPart {
  readonly keys: ReadonlyArray<string>
  readonly records: ReadonlyMap<string, KeyRecord>
  /** The start of the next part; null if this is the last one. */
  readonly next: string | null
  /** The highest revision of all records. */
  readonly revision: number
}

export const parseRevision = (bytes: Buffer): number => {
  const isKnown = bytes.length === revisionBytes || (bytes.length === revisionBytes + 1 && bytes.at(-1) === 0x74)
  if (!isKnown || bytes[8] !== 0x5f) throw damaged(`${bytes.toString("hex", 0, 32)} is not a revision`)
  const revision = bytes.readUInt32BE(0) * 2 ** 32 + bytes.readUInt32BE(4)
  if (Number.isSafeInteger(revision)) return revision
  throw new UnusableFile(`has the revision ${bytes.readBigUInt64BE(0)}, which is too high for distkv`)
}

const readRecord = (bolt: BoltFile, extent: Extent) => {
  const place = `the record at byte ${extent.at}`
  if (extent.length > maxRecordBytes) throw damaged(`${place} has ${extent.length} bytes`)
  const record = decode("KeyValue", bolt.read(extent))
  if (record instanceof Malformed) throw damaged(`in ${place}, ${record.message}`)
  if (record.key.length === 0) throw damaged(`${place} has no key`)
  return { ...record, key: Buffer.from(record.key.buffer, record.key.byteOffset, record.key.length) }
}

/** The keys from `from` on. If they take too much memory, the upper half is left to a later part. */
class KeyIndex {
  readonly records = new Map<string, KeyRecord>()
  next: string | null = null
  private readonly from: string
  private readonly maxBytes: number
  private bytes = 0

  constructor(from: string, maxBytes: number) {
    this.from = from
    this.maxBytes = maxBytes
  }

  /** `record` is null for a deletion. */
  note(key: string, record: KeyRecord | null): void {
    if (key < this.from || (this.next !== null && key >= this.next)) return
    if (record === null) return this.remove(key)
    if (!this.records.has(key)) this.bytes += keyOverhead + key.length
    this.records.set(key, record)
    if (this.bytes <= this.maxBytes || this.records.size < 2) return
    const upper = this.sortKeys().slice(this.records.size >> 1)
    this.next = upper[0]!
    for (const dropped of upper) this.remove(dropped)
  }

  sortKeys(): ReadonlyArray<string> {
    return [...this.records.keys()].sort()
  }

  private remove(key: string): void {
    if (this.records.delete(key)) this.bytes -= keyOverhead + key.length
  }
}

/** Finds the part that begins at `from`. Yields between its steps. */
export function* findKeys(bolt: BoltFile, bucket: Bucket, from: string, indexBytes: number): Generator<void, KeyPart> {
  const index = new KeyIndex(from, indexBytes)
  let revision = 0
  let bytes = 0
  for (const { key: name, value: extent } of bolt.elements(bucket)) {
    revision = parseRevision(name)
    // `etcdutl snapshot restore --bump-revision` writes an empty record.
    if (extent.length === 0) continue
    const { create_revision: created, key, lease, mod_revision: changed, value, version } = readRecord(bolt, extent)
    const isDeletion = name.length > revisionBytes
    const isSound = changed === revision && created >= 1 && created <= changed && version >= 1 && version < 2 ** 53
    if (!isDeletion && !isSound) throw damaged(`the record of revision ${revision} has invalid revisions`)
    const record = { at: extent.at, length: extent.length, isLeased: lease !== 0, valueBytes: value.length }
    index.note(key.toString("latin1"), isDeletion ? null : record)
    bytes += 1024 + extent.length
    if (bytes < stepBytes) continue
    bytes = 0
    yield
  }
  return { keys: index.sortKeys(), records: index.records, next: index.next, revision }
}

/** The reason why a key cannot be taken; null if it can. */
export const findFlaw = (key: Buffer, { valueBytes }: KeyRecord): string | null => {
  if (!isUtf8(key)) return "the key is not UTF-8"
  if (key.length > maxKeyBytes) return `the key has ${key.length} bytes; at most ${maxKeyBytes}`
  return valueBytes > etcdValueBytes ? `the value has ${valueBytes} bytes; at most ${etcdValueBytes}` : null
}

/** The entry of a key that can be taken. */
export const readEntry = (bolt: BoltFile, name: string, extent: Extent): Entry => {
  const { create_revision: created, key, mod_revision: changed, value, version } = readRecord(bolt, extent)
  if (key.toString("latin1") !== name) throw damaged("it changed while it was read")
  const revisions = { createRevision: created as Revision, modRevision: changed as Revision }
  return { key: key.toString() as Key, value, ...revisions, version, leaseId: null }
}
