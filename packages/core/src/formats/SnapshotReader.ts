/**
 * Reads the stream of a snapshot, in pieces of any size; the layout is in `Snapshot.ts`.
 *
 * Invariant: all rows come from chunks with correct checksums, in the order that a snapshot has. `end` returns only for
 * a complete stream, so until then callers must be able to undo what they did with the rows.
 */
import { crc32 } from "node:zlib"
import { allocate, getU32, viewOf } from "../domain/Bytes.ts"
import { compareKeys, type Key } from "../domain/Entry.ts"
import type { HistoryEvent } from "../domain/HistoryEvent.ts"
import { sessionKeyBytes } from "../domain/SessionRow.ts"
import {
  chunkHeaderBytes,
  chunkKind,
  headerText,
  MalformedSnapshot,
  maxChunkBytes,
  maxRowBytes,
  pastSnapshotVersion,
  rowLeased,
  type SnapshotHeader,
  type SnapshotId,
  type SnapshotRow,
  snapshotVersion,
  trailerBytes
} from "../domain/Snapshot.ts"
import { ByteReader } from "./ByteReader.ts"
import { readEvent, readKey, readMetadata, readPastEvent } from "./SnapshotRows.ts"

/** Receives the parts of a snapshot. */
export interface SnapshotHandler {
  /** Called once, before all rows. */
  readonly header: (header: SnapshotHeader) => void
  readonly row: (row: SnapshotRow) => void
}

const flaw = (message: string): never => {
  throw new MalformedSnapshot(message)
}

/** Decodes and checks the bytes of a snapshot, and passes its content to a `SnapshotHandler`. */
export class SnapshotReader {
  private readonly handler: SnapshotHandler
  private header: SnapshotHeader | null = null
  /** The format of the snapshot, once its header was read. */
  version: number = snapshotVersion
  /** The chunk that is being gathered. */
  private readonly chunk = allocate(maxChunkBytes)
  private held = 0
  private chunks = 0
  private kind: number = chunkKind.header
  /** True if the last chunk was full, so that its body may continue in the next one. */
  private wasFull = false
  private bytes = 0
  private checksum = 0
  private rows = 0
  private keys = 0
  /** The beginning of a row or header whose rest is still missing. */
  private partial = allocate(4096)
  private partialBytes = 0
  private lastKey: Key | null = null
  private lastEvent: HistoryEvent | null = null
  private lastSession: Uint8Array | null = null

  constructor(handler: SnapshotHandler) {
    this.handler = handler
  }

  /** Takes in the next bytes. Throws `MalformedSnapshot`; after that nothing more may be pushed. */
  push(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      const wanted = this.held < chunkHeaderBytes
        ? chunkHeaderBytes
        : chunkHeaderBytes + getU32(this.chunk, 4)
      const take = Math.min(wanted - this.held, bytes.length - at)
      this.chunk.set(viewOf(bytes, at, at + take), this.held)
      this.held += take
      at += take
      if (this.held < chunkHeaderBytes) return
      const length = chunkHeaderBytes + getU32(this.chunk, 4)
      if (length > maxChunkBytes || length === chunkHeaderBytes) {
        flaw(`chunk ${this.chunks} has an invalid length, ${length} bytes`)
      }
      if (this.held === length) this.takeChunk(length)
    }
  }

  /** Ends the stream. Returns its id and header; throws `MalformedSnapshot` if something is missing. */
  end(): { readonly id: SnapshotId; readonly header: SnapshotHeader } {
    const { bytes, checksum, header, held, kind } = this
    if (header === null || kind !== chunkKind.trailer || held > 0) throw new MalformedSnapshot("it is truncated")
    return { id: { last: header.last, bytes, checksum }, header }
  }

  private takeChunk(length: number): void {
    const { chunk } = this
    if (getU32(chunk, 0) !== crc32(viewOf(chunk, 4, length), this.chunks)) {
      flaw(`the checksum of chunk ${this.chunks} is wrong`)
    }
    const kind = chunk[8] ?? 0
    if (this.kind === chunkKind.trailer) flaw("it has data after its end")
    if (kind === this.kind ? this.chunks > 0 && !this.wasFull : kind < this.kind) {
      flaw(`chunk ${this.chunks} of kind ${kind} is out of place`)
    }
    if (kind !== this.kind) this.endBody()
    this.kind = kind
    const body = viewOf(chunk, chunkHeaderBytes, length)
    if (kind === chunkKind.header) this.keep(body)
    else if (kind === chunkKind.trailer) this.takeTrailer(body)
    else this.takeRows(kind, body)
    this.checksum = crc32(viewOf(chunk, 0, length), this.checksum)
    this.bytes += length
    this.chunks++
    this.wasFull = length === maxChunkBytes
    this.held = 0
  }

  /** A body is over: nothing of it may be left, except that the header is read now. */
  private endBody(): void {
    if (this.kind !== chunkKind.header) {
      if (this.partialBytes > 0) flaw(`section ${this.kind} ends within a row`)
      return
    }
    const reader = new ByteReader(viewOf(this.partial, 0, this.partialBytes), 0)
    const version = reader.u32()
    if (version < snapshotVersion || version > pastSnapshotVersion) {
      const message = `it has format ${version}, but this version of distkv reads formats up to ${pastSnapshotVersion}`
      throw new MalformedSnapshot(message, { isDamaged: version < snapshotVersion })
    }
    const header = headerText.decode(reader.text(reader.left))
    if (reader.flaw !== null || header === null || !isPastIn(header, version)) {
      throw new MalformedSnapshot("its header is invalid")
    }
    this.version = version
    this.partialBytes = 0
    this.header = header
    this.handler.header(header)
  }

  private takeTrailer(body: Uint8Array): void {
    const reader = new ByteReader(body, 0)
    const [bytes, rows, checksum] = [reader.u64(), reader.u64(), reader.u32()]
    if (body.length !== trailerBytes || bytes !== this.bytes || rows !== this.rows || checksum !== this.checksum) {
      flaw("its last chunk does not match its contents")
    }
    if (this.keys !== this.header?.keys) flaw(`it holds ${this.keys} entries, but its header says ${this.header?.keys}`)
  }

  private takeRows(kind: number, body: Uint8Array): void {
    let at = 0
    if (this.partialBytes > 0) {
      at = this.complete(kind, body)
      if (this.partialBytes > 0) return
    }
    while (body.length - at >= 4) {
      const end = at + 4 + rowLength(getU32(body, at))
      if (end > body.length) break
      this.takeRow(kind, viewOf(body, at + 4, end))
      at = end
    }
    if (at < body.length) this.keep(viewOf(body, at, body.length))
  }

  /** Continues the row that an earlier chunk began; returns how much of the body belongs to it. */
  private complete(kind: number, body: Uint8Array): number {
    let at = 0
    if (this.partialBytes < 4) {
      at = Math.min(4 - this.partialBytes, body.length)
      this.keep(viewOf(body, 0, at))
      if (this.partialBytes < 4) return at
    }
    const length = 4 + rowLength(getU32(this.partial, 0))
    const take = Math.min(length - this.partialBytes, body.length - at)
    this.keep(viewOf(body, at, at + take))
    if (this.partialBytes === length) {
      this.takeRow(kind, viewOf(this.partial, 4, length))
      this.partialBytes = 0
    }
    return at + take
  }

  private keep(bytes: Uint8Array): void {
    const needed = this.partialBytes + bytes.length
    if (needed > maxRowBytes + 4) flaw(`a row or header of more than ${maxRowBytes} bytes`)
    if (needed > this.partial.length) {
      const grown = allocate(Math.max(needed, 2 * this.partial.length))
      grown.set(viewOf(this.partial, 0, this.partialBytes))
      this.partial = grown
    }
    this.partial.set(bytes, this.partialBytes)
    this.partialBytes = needed
  }

  private takeRow(kind: number, row: Uint8Array): void {
    this.rows++
    const reader = new ByteReader(row, 0)
    switch (kind) {
      case chunkKind.entries:
        return this.takeEntry(reader)
      case chunkKind.history:
        return this.takeEvent(reader)
      case chunkKind.sessions: {
        const bytes = reader.copy(reader.left)
        if (bytes.length < sessionKeyBytes) flaw("a session's row that is too short")
        if (this.lastSession !== null && compareBytes(this.lastSession, bytes) >= 0) {
          flaw("its sessions are out of order")
        }
        this.lastSession = bytes
        return this.handler.row({ _tag: "Session", row: bytes })
      }
      default:
        flaw(`section ${kind} is not known`)
    }
  }

  private takeEntry(reader: ByteReader): void {
    const flags = reader.flags(rowLeased)
    const keyLength = reader.u16()
    const metadata = readMetadata(reader, (flags & rowLeased) !== 0)
    const key = readKey(reader, keyLength)
    const value = reader.copy(reader.left)
    if (reader.flaw !== null) flaw(`an entry: ${reader.flaw}`)
    if (this.lastKey !== null && compareKeys(this.lastKey, key) >= 0) flaw("its entries are out of order")
    if (metadata.modRevision > this.header!.revision) flaw("an entry is newer than the snapshot")
    this.lastKey = key
    this.keys++
    this.handler.row({ _tag: "Entry", entry: { key, value, ...metadata } })
  }

  private takeEvent(reader: ByteReader): void {
    const read = this.version === snapshotVersion ? readEvent(reader) : readPastEvent(reader, this.header!)
    reader.end()
    if (reader.flaw !== null) flaw(`an event: ${reader.flaw}`)
    const { position, revision } = read.event
    const { compactRevision, revision: latest } = this.header!
    if (revision <= compactRevision || revision > latest) flaw(`an event of revision ${revision} does not belong here`)
    const before = this.lastEvent
    if (
      before !== null && (revision < before.revision || (revision === before.revision && position <= before.position))
    ) {
      flaw("its events are out of order")
    }
    this.lastEvent = read.event
    this.handler.row({ _tag: "Event", ...read })
  }
}

const rowLength = (length: number): number =>
  length <= maxRowBytes ? length : flaw(`a row has an invalid length, ${length} bytes`)

/** `pastSince` is only in version 2, and only above the compact revision. */
const isPastIn = ({ compactRevision, pastSince, revision }: SnapshotHeader, version: number): boolean =>
  pastSince === undefined || (version !== snapshotVersion && pastSince > compactRevision && pastSince <= revision)

const compareBytes = (a: Uint8Array, b: Uint8Array): number => {
  const length = Math.min(a.length, b.length)
  for (let i = 0; i < length; i++) if (a[i] !== b[i]) return a[i]! - b[i]!
  return a.length - b.length
}
