/** Writes and reads the fields that effects and packed values are made of. */
import { type Bytes, readBytes, writeBytes } from "../protocol/Bytes.ts"
import { allocate } from "../protocol/joinBytes.ts"
import { InvalidEffects } from "./Effect.ts"

const usualCapacity = 64 * 1024

/** A count is an unsigned LEB128. Bytes follow their length. Doubles and ids are big-endian. */
export class FieldWriter {
  length = 0
  private buffer: Buffer = Buffer.allocUnsafe(usualCapacity)

  writeByte(byte: number): void {
    this.reserve(1)
    this.buffer[this.length++] = byte
  }

  writeCount(count: number): void {
    for (; count >= 0x80; count >>>= 7) this.writeByte(count & 0x7f | 0x80)
    this.writeByte(count)
  }

  writeBytes(bytes: Bytes): void {
    this.writeCount(bytes.length)
    this.reserve(bytes.length)
    writeBytes(this.buffer, this.length, bytes)
    this.length += bytes.length
  }

  writeDouble(value: number): void {
    this.reserve(8)
    this.length = this.buffer.writeDoubleBE(value, this.length)
  }

  writeId(id: bigint): void {
    this.reserve(16)
    this.length = this.buffer.writeBigUInt64BE(id >> 64n, this.length)
    this.length = this.buffer.writeBigUInt64BE(BigInt.asUintN(64, id), this.length)
  }

  /** Returns a copy of what was written, and starts anew. */
  takeArray(): Uint8Array {
    const written = allocate(this.length)
    this.buffer.copy(written, 0, 0, this.length)
    this.cutTo(0)
    return written
  }

  /** Returns what was written as one flat string, and starts anew. */
  takeString(): Bytes {
    const written = this.buffer.toString("latin1", 0, this.length)
    this.cutTo(0)
    return written
  }

  cutTo(length: number): void {
    this.length = length
    if (length === 0 && this.buffer.length > 16 * usualCapacity) this.buffer = Buffer.allocUnsafe(usualCapacity)
  }

  private reserve(bytes: number): void {
    if (this.length + bytes <= this.buffer.length) return
    const larger = Buffer.allocUnsafe(Math.max(2 * this.buffer.length, this.length + bytes + usualCapacity))
    this.buffer.copy(larger, 0, 0, this.length)
    this.buffer = larger
  }
}

/** The strings that it returns are copies, so that none of them keeps the whole input in memory. */
export class FieldReader {
  private readonly buffer: Buffer
  private readonly end: number
  private offset = 0

  constructor(buffer: Buffer, end: number = buffer.length) {
    this.buffer = buffer
    this.end = end
  }

  get remaining(): number {
    return this.end - this.offset
  }

  readByte(): number {
    return this.buffer[this.skip(1)]!
  }

  readCount(): number {
    for (let count = 0, shift = 0; shift < 32; shift += 7) {
      const byte = this.readByte()
      count |= (byte & 0x7f) << shift
      if (byte < 0x80) return count >>> 0
    }
    return this.fail()
  }

  readBytes(): Bytes {
    return readBytes(this.buffer, this.skip(this.readCount()), this.offset)
  }

  readDouble(): number {
    const value = this.buffer.readDoubleBE(this.skip(8))
    return Number.isNaN(value) ? this.fail() : value
  }

  readId(): bigint {
    return this.buffer.readBigUInt64BE(this.skip(8)) << 64n | this.buffer.readBigUInt64BE(this.skip(8))
  }

  fail(): never {
    throw new InvalidEffects(`The effects are damaged at byte ${this.offset}`)
  }

  /** Returns the offset of the skipped bytes. */
  private skip(bytes: number): number {
    if (bytes > this.remaining) this.fail()
    this.offset += bytes
    return this.offset - bytes
  }
}

const scratch = Buffer.allocUnsafe(usualCapacity)

/** Reads a result of `takeString`. The reader is valid until the next call. */
export const readPacked = (packed: Bytes): FieldReader =>
  packed.length > scratch.length
    ? new FieldReader(Buffer.from(packed, "latin1"))
    : new FieldReader(scratch, scratch.write(packed, "latin1"))
