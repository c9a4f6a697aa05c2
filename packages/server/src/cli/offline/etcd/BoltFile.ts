/**
 * Reads a database of bbolt, etcd's storage engine: a B+ tree of buckets, each a B+ tree again. Nothing in the file is
 * trusted. All methods throw `UnusableFile`, or the error of a read. Integers are little-endian.
 *
 * | part | layout |
 * |---|---|
 * | page | id u64, kind u16, number of elements u16, number of overflow pages u32, then the elements |
 * | branch element | offset of the key u32, its length u32, id of the child u64 |
 * | leaf element | flags u32, offset of the key u32, its length u32, length of the value u32, which follows the key |
 * | bucket, as a value | id of its root u64, a counter u64; if the id is 0, a leaf page follows inline |
 *
 * The offset of a key counts from its element. Pages 0 and 1 are meta pages. After the header, each has magic, version,
 * page size and flags (u32), the root bucket, and then free list, number of pages, transaction and checksum (u64).
 */
import { readSync } from "node:fs"
import { beginsAsBolt } from "../FileFormats.ts"

/** The message continues a sentence that begins with the name of the file. */
export class UnusableFile extends Error {}

export const damaged = (why: string): UnusableFile =>
  new UnusableFile(`is damaged: ${why}. Save another snapshot with etcdctl snapshot save`)

/** Bytes of the file. */
export interface Extent {
  readonly at: number
  readonly length: number
}

export interface BoltElement {
  readonly key: Buffer
  readonly value: Extent
  readonly isBucket: boolean
}

/** The id of a bucket's root page, or the page itself if it is inline. */
export type Bucket = number | Extent

export interface BoltMeta {
  readonly pageBytes: number
  readonly pages: number
  readonly root: number
  /** False if the other meta page is damaged. It may have been the newer one. */
  readonly hasBothPages: boolean
}

const headerBytes = 16
const elementBytes = 16
const bucketBytes = 16
const metaBytes = 80
const pageKind = { branch: 1, leaf: 2 } as const
const maxKeyBytes = 32_768
/** The page sizes at which the second meta page is looked for if the first is damaged. */
const pageSizes = Array.from({ length: 16 }, (_, i) => 512 << i)
/** The most bytes of a page that are read at once. */
const windowBytes = 1024 * 1024

/** Reads bytes at an offset; fewer only at the end of the file. */
export const readAt = (descriptor: number, at: number, length: number): Buffer => {
  const bytes = Buffer.allocUnsafe(length)
  let filled = 0
  while (filled < length) {
    const count = readSync(descriptor, bytes, filled, length - filled, at + filled)
    if (count === 0) break
    filled += count
  }
  return bytes.subarray(0, filled)
}

const readU64 = (bytes: Buffer, at: number): number => bytes.readUInt32LE(at + 4) * 2 ** 32 + bytes.readUInt32LE(at)

export const hashFnv = (bytes: Buffer): bigint =>
  bytes.reduce((hash, byte) => BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100_0000_01b3n), 0xcbf2_9ce4_8422_2325n)

const parseMeta = (page: Buffer) => {
  if (page.length < metaBytes || !beginsAsBolt(page)) return null
  if (page.readBigUInt64LE(72) !== hashFnv(page.subarray(headerBytes, 72))) return null
  const [version, pageBytes] = [page.readUInt32LE(20), page.readUInt32LE(24)]
  if (version !== 2) throw new UnusableFile(`has version ${version} of bbolt's format; only version 2 can be read`)
  if (pageBytes < metaBytes) return null
  return { pageBytes, root: readU64(page, 32), pages: readU64(page, 56), transaction: readU64(page, 64) }
}

/** The newer of the sound meta pages; null if the file is no bbolt database. */
export const findMeta = (descriptor: number): BoltMeta | null => {
  const beginning = readAt(descriptor, 0, metaBytes)
  const first = parseMeta(beginning)
  const second = (first === null ? pageSizes : [first.pageBytes])
    .map((at) => ({ at, meta: parseMeta(readAt(descriptor, at, metaBytes)) }))
    .find(({ at, meta }) => meta?.pageBytes === at)?.meta ?? null
  const newer = first === null || (second !== null && second.transaction > first.transaction) ? second : first
  if (newer !== null) return { ...newer, hasBothPages: first !== null && second !== null }
  if (beginsAsBolt(beginning)) throw damaged("it is cut off within its header, or both copies of that are invalid")
  if (beginning.length === metaBytes && beginsAsBolt(beginning.swap32())) {
    throw new UnusableFile("was written on a big-endian machine, which is not supported")
  }
  return null
}

export class BoltFile {
  private readonly descriptor: number
  private readonly meta: BoltMeta
  /** The beginning of the page that was read last. */
  private window: { readonly at: number; readonly bytes: Buffer } = { at: 0, bytes: Buffer.alloc(0) }

  /** The file must have all pages that `meta` names. */
  constructor(descriptor: number, meta: BoltMeta) {
    this.descriptor = descriptor
    this.meta = meta
  }

  read({ at, length }: Extent): Buffer {
    const start = at - this.window.at
    const { bytes } = this.window
    if (start >= 0 && start + length <= bytes.length) return bytes.subarray(start, start + length)
    const read = readAt(this.descriptor, at, length)
    if (read.length < length) throw damaged("it became shorter while it was read")
    return read
  }

  /** A bucket at the top level; null if there is none of this name. */
  findBucket(name: string): Bucket | null {
    const element = this.find(this.meta.root, name)
    if (element?.isBucket !== true) return null
    const { at, length } = element.value
    if (length < bucketBytes) throw damaged(`the bucket "${name}" is too short`)
    const root = readU64(this.read({ at, length: bucketBytes }), 0)
    return root === 0 ? { at: at + bucketBytes, length: length - bucketBytes } : root
  }

  /** Looks through a small bucket for a key. */
  find(bucket: Bucket, name: string): BoltElement | null {
    const wanted = Buffer.from(name)
    for (const element of this.elements(bucket)) if (element.key.equals(wanted)) return element
    return null
  }

  /** The elements of a bucket, in the order of their keys. No page is visited twice, so a cycle ends the walk. */
  *elements(bucket: Bucket): Generator<BoltElement, void> {
    const visited = new Uint8Array(Math.ceil(this.meta.pages / 8))
    const waiting = [typeof bucket === "number" ? this.claim(bucket, visited) : bucket]
    let previous: Buffer | null = null
    for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
      const page = typeof next === "number" ? this.load(next, visited) : next
      const { isLeaf, table } = this.readTable(page)
      if (!isLeaf) {
        for (let at = table.length - elementBytes; at >= 0; at -= elementBytes) {
          waiting.push(this.claim(readU64(table, at + 8), visited))
        }
        continue
      }
      for (let at = 0; at < table.length; at += elementBytes) {
        const element = this.readElement(page, table, at)
        if (previous !== null && previous.compare(element.key) >= 0) throw flawIn(page, "has keys out of order")
        previous = element.key
        yield element
      }
    }
  }

  private claim(id: number, visited: Uint8Array): number {
    if (id < 2 || id >= this.meta.pages) throw damaged(`it refers to page ${id}, which is no page of data`)
    const [place, bit] = [Math.floor(id / 8), 1 << id % 8]
    if ((visited[place]! & bit) !== 0) throw damaged(`page ${id} is used twice`)
    visited[place]! |= bit
    return id
  }

  private load(id: number, visited: Uint8Array): Extent {
    const { pageBytes } = this.meta
    const at = id * pageBytes
    const header = this.read({ at, length: headerBytes })
    if (readU64(header, 0) !== id) throw damaged(`page ${id} has the number of another page`)
    const overflow = header.readUInt32LE(12)
    for (let i = 1; i <= overflow; i++) this.claim(id + i, visited)
    const length = (1 + overflow) * pageBytes
    this.window = { at, bytes: this.read({ at, length: Math.min(length, windowBytes) }) }
    return { at, length }
  }

  private readTable(page: Extent): { readonly isLeaf: boolean; readonly table: Buffer } {
    if (page.length < headerBytes) throw flawIn(page, "is too short")
    const header = this.read({ at: page.at, length: headerBytes })
    const [kind, length] = [header.readUInt16LE(8), header.readUInt16LE(10) * elementBytes]
    if (kind !== pageKind.leaf && (kind !== pageKind.branch || length === 0)) {
      throw flawIn(page, "is not part of a tree")
    }
    if (headerBytes + length > page.length) throw flawIn(page, "has too many elements")
    return { isLeaf: kind === pageKind.leaf, table: this.read({ at: page.at + headerBytes, length }) }
  }

  private readElement(page: Extent, table: Buffer, at: number): BoltElement {
    const keyAt = page.at + headerBytes + at + table.readUInt32LE(at + 4)
    const keyLength = table.readUInt32LE(at + 8)
    const value = { at: keyAt + keyLength, length: table.readUInt32LE(at + 12) }
    if (keyLength > maxKeyBytes || value.at + value.length > page.at + page.length) {
      throw flawIn(page, "has an element that reaches beyond it")
    }
    return { key: this.read({ at: keyAt, length: keyLength }), value, isBucket: (table.readUInt32LE(at) & 1) !== 0 }
  }
}

const flawIn = ({ at }: Extent, flaw: string): UnusableFile => damaged(`the page at byte ${at} ${flaw}`)
