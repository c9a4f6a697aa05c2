/**
 * Lets the kernel read ahead in the state's file only where that pays. By default, each miss of the cache reads
 * hundreds of kilobytes. That warms a small store quickly, but in a large one it evicts as much as it reads.
 *
 * So once the file outgrows the cache, a miss reads one page. The exceptions are large values, and scans for as long as
 * their pages turn out to be neighbours in the file, as they are after a restore or an import in key order. While
 * most of the file fits in the cache, the first scans read ahead in any case, since they need the other pages later.
 *
 * A page that was changed later lies elsewhere in the file, and its neighbours there are of no use. So a scan reads
 * ahead only at a miss that closely follows another.
 */
import type { MappedFile } from "@distkv/files/internal"
import { readDiskWaitMs, timeRead } from "../io/DiskWaits.ts"
import { describeCause } from "../io/Failure.ts"

/** The share of the memory that the page cache can be expected to get. */
const cacheShare = 1 / 2
/** Reading ahead pays if each wait for the disk brings so many bytes that are wanted. */
export const payingBytes: number = 32 * 1024
/** Scans are judged after this many waits. If reading ahead did not pay, the next attempt follows after many more. */
const judgedWaits = 8
const retryWaits = 1024
/** A miss within so many bytes of rows after another one is on the next page. */
const nextPageBytes = 6 * 1024
/** Scans that read this much without so many waits are cached, and need no system calls. */
const cachedBytes = 64 * 1024 * 1024
/** The first scans have as long to warm the cache as a disk of 100 MB/s takes to fill the memory. */
const warmingBytesPerMs = 100_000

export interface ReadAheadOptions {
  readonly memoryBytes: number
  /** Throws if the kernel cannot be advised. */
  readonly findMap: () => MappedFile
  readonly warn: (message: string) => void
}

export class ReadAhead {
  private readonly options: ReadAheadOptions
  /** Null while the kernel's default applies. */
  private map: MappedFile | null = null
  /** The file's size at which its maps are looked up. LMDB makes a new one when the file outgrows the last. */
  private lookUpBytes: number
  /** How much longer scans may wait for the disk without being judged. */
  private warmingMs: number
  private isUrgent = false
  private isOn = true
  private openScans = 0
  /** Whether scans read ahead, and what they have read and waited since that was decided. */
  private scans = { readsAhead: false, bytes: 0, waitsLeft: 1 }
  /** The bytes that scans have read since a miss without read-ahead. */
  private bytesAfterMiss = Infinity

  constructor(options: ReadAheadOptions) {
    this.options = options
    this.lookUpBytes = cacheShare * options.memoryBytes
    this.warmingMs = options.memoryBytes / warmingBytesPerMs
  }

  /** Call it with the size of the file, at the start and after each commit. */
  resize(fileBytes: number): void {
    if (fileBytes > this.options.memoryBytes) this.warmingMs = 0
    if (fileBytes <= this.lookUpBytes) return
    try {
      this.map = this.options.findMap()
    } catch (cause) {
      this.lookUpBytes = Infinity
      const reason = describeCause(cause).split("\n")[0]
      return this.options.warn(`the state is larger than the cache, and read-ahead cannot be turned off: ${reason}`)
    }
    this.lookUpBytes = Math.max(fileBytes, this.map.bytes)
    this.isOn = true
    this.update()
  }

  /** Call it before the file is unmapped. */
  close(): void {
    this.map = null
    this.lookUpBytes = Infinity
  }

  /** Reads one value of about this size, whose pages follow each other. */
  readValue<A>(bytes: number, read: () => A): A {
    if (this.map === null) return read()
    if (bytes < payingBytes) return this.openScans === 0 ? read() : this.readInScan(read, () => bytes)
    this.update(true)
    try {
      return read()
    } finally {
      this.update()
    }
  }

  /**
   * The rows of a range. The iterator must be drained or returned in the same turn. Writes may wait for a scan that
   * `isUrgent`, such as that of a deletion, so it does not warm the cache.
   */
  scan<Row extends { readonly key: Buffer; readonly value: Buffer }>(
    rows: Iterable<Row>,
    isUrgent = false
  ): Iterable<Row> {
    this.isUrgent = isUrgent
    return this.map === null ? rows : this.follow(rows[Symbol.iterator]())
  }

  private *follow<Row extends { readonly key: Buffer; readonly value: Buffer }>(rows: Iterator<Row>): Generator<Row> {
    const next = (): IteratorResult<Row> => rows.next()
    const measure = (row: IteratorResult<Row>): number =>
      row.done === true ? 0 : row.value.key.length + row.value.value.length
    this.openScans++
    try {
      for (let row = this.readInScan(next, measure); row.done !== true; row = this.readInScan(next, measure)) {
        yield row.value
      }
    } finally {
      this.openScans--
      this.update()
      rows.return?.()
    }
  }

  private readInScan<A>(read: () => A, measure: (result: A) => number): A {
    const { scans } = this
    this.update()
    const waitMs = readDiskWaitMs()
    const result = timeRead(read)
    const [bytes, hasWaited] = [measure(result), readDiskWaitMs() > waitMs]
    scans.bytes += bytes
    this.bytesAfterMiss = !hasWaited ? this.bytesAfterMiss + bytes : this.isOn ? Infinity : 0
    const { warms } = this
    if (warms) this.warmingMs -= readDiskWaitMs() - waitMs
    if (scans.readsAhead && scans.bytes > cachedBytes) this.scans = { readsAhead: false, bytes: 0, waitsLeft: 1 }
    else if (hasWaited && --scans.waitsLeft === 0) {
      const readsAhead = !scans.readsAhead || warms || scans.bytes >= judgedWaits * payingBytes
      this.scans = { readsAhead, bytes: 0, waitsLeft: readsAhead ? judgedWaits : retryWaits }
    }
    return result
  }

  private get warms(): boolean {
    return this.warmingMs > 0 && !this.isUrgent
  }

  private get scanReadsAhead(): boolean {
    return this.openScans > 0 && this.scans.readsAhead && (this.warms || this.bytesAfterMiss < nextPageBytes)
  }

  private update(isOn = this.scanReadsAhead): void {
    if (isOn !== this.isOn) this.map?.setReadAhead(isOn)
    this.isOn = isOn
  }
}
