import { type Bytes, writeBytes } from "../../protocol/Bytes.ts"
import { release } from "../../protocol/LargeBuffers.ts"
import type { LuaLimits } from "../LuaLimits.ts"
import { checkStringSize } from "../LuaStack.ts"

/** Builds the result of an encoder, within the limit for strings. Numbers are big-endian. */
export class Output {
  length = 0
  private buffer: Buffer = Buffer.allocUnsafe(256)
  private readonly limits: LuaLimits

  constructor(limits: LuaLimits) {
    this.limits = limits
  }

  add(bytes: Bytes): void {
    const start = this.extend(bytes.length)
    writeBytes(this.buffer, start, bytes)
  }

  addInteger(value: number | bigint, size: number): void {
    const start = this.extend(size)
    for (let i = size - 1, rest = BigInt(value); i >= 0; i--, rest >>= 8n) this.buffer[start + i] = Number(rest & 0xffn)
  }

  addFloat(value: number, size: number): void {
    const start = this.extend(size)
    if (size === 4) this.buffer.writeFloatBE(value, start)
    else this.buffer.writeDoubleBE(value, start)
  }

  /** Makes the latest number little-endian. */
  reverseLast(size: number): void {
    this.buffer.subarray(this.length - size, this.length).reverse()
  }

  /** Ends its use. */
  toBytes(): Bytes {
    const bytes = this.buffer.toString("latin1", 0, this.length)
    release(this.buffer)
    return bytes
  }

  /** Returns where the new bytes begin. */
  private extend(size: number): number {
    checkStringSize(this.length += size, this.limits)
    if (this.length > this.buffer.length) {
      const old = this.buffer
      this.buffer = Buffer.concat([old], Math.min(2 * this.length, this.limits.stringBytes))
      release(old)
    }
    return this.length - size
  }
}
