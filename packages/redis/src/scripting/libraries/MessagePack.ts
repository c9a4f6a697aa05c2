/**
 * The library `cmsgpack`. The codes are from the MessagePack specification. As in Redis, `str` holds any bytes, which
 * the packages for JavaScript would decode as UTF-8, and `bin` and `ext` are unknown.
 */
import type { Bytes } from "../../protocol/Bytes.ts"
import { LuaType } from "../LuaApi.ts"
import { type Library, type LuaStack, returning } from "../LuaStack.ts"
import { Output } from "./Output.ts"

/** Deeper tables are packed as `nil`, which also ends cycles. */
const maxPackedDepth = 16
const maxUnpackedDepth = 1000

const scratch = new DataView(new ArrayBuffer(8))

/** Writes an integer in the fewest bytes, but at least `size`. Each doubling of the size has the next code. */
const packSized = (output: Output, value: number, code: number, size: number): void => {
  if (value >= 256 ** size || value < -(256 ** size) / 2) return packSized(output, value, code + 1, 2 * size)
  output.addInteger(code, 1)
  output.addInteger(value, size)
}

const packNumber = (output: Output, value: number): void => {
  if (!Number.isInteger(value) || value >= 2 ** 63 || value < -(2 ** 63)) {
    const isSingle = Math.fround(value) === value
    output.add(isSingle ? "\xca" : "\xcb")
    output.addFloat(value, isSingle ? 4 : 8)
  } else if (value >= -32 && value < 128) output.addInteger(value, 1)
  else packSized(output, value, value < 0 ? 0xd0 : 0xcc, 1)
}

const packString = (output: Output, bytes: Bytes): void => {
  if (bytes.length < 32) output.addInteger(0xa0 + bytes.length, 1)
  else packSized(output, bytes.length, 0xd9, 1)
  output.add(bytes)
}

const packTable = (lua: LuaStack, output: Output, depth: number): void => {
  const { lastIndex, size } = lua.measureTable()
  const isArray = lastIndex === size
  if (size < 16) output.addInteger((isArray ? 0x90 : 0x80) + size, 1)
  else packSized(output, size, isArray ? 0xdc : 0xde, 2)
  if (!isArray) return lua.forEachPair(() => [-2, -1].forEach((index) => pack(lua, index, output, depth)))
  for (let i = 1; i <= size; i++, lua.pop()) {
    lua.getItem(i)
    pack(lua, -1, output, depth)
  }
}

const pack = (lua: LuaStack, index: number, output: Output, depth: number): void => {
  const type = lua.typeAt(index)
  if (type === LuaType.string) packString(output, lua.stringAt(index))
  else if (type === LuaType.number) packNumber(output, lua.numberAt(index))
  else if (type === LuaType.boolean) output.add(lua.booleanAt(index) ? "\xc3" : "\xc2")
  else if (type === LuaType.table && depth < maxPackedDepth) {
    lua.pushCopy(index)
    packTable(lua, output, depth + 1)
    lua.pop()
  } else output.add("\xc0")
}

class Unpacker {
  private readonly lua: LuaStack
  private readonly bytes: Bytes
  private offset: number

  constructor(lua: LuaStack, offset: number) {
    this.lua = lua
    this.bytes = lua.stringAt(1)
    this.offset = offset
    if (offset > this.bytes.length) lua.fail(`Start offset ${offset} greater than input length ${this.bytes.length}.`)
  }

  /** It is -1 at the end. */
  get nextOffset(): number {
    return this.offset < this.bytes.length ? this.offset : -1
  }

  /** Returns how many it has pushed. */
  pushValues(limit: number): number {
    let count = 0
    for (; count < limit && this.offset < this.bytes.length; count++) {
      this.lua.reserve(2)
      this.pushValue(0)
    }
    return count
  }

  private pushValue(depth: number): void {
    const { lua } = this
    const code = this.readInteger(1)
    if (code < 0x80 || code >= 0xe0) lua.push(code << 24 >> 24)
    else if (code < 0xa0) this.pushTable(code & 0x0f, code >= 0x90, depth)
    else if (code < 0xc0) lua.push(this.readString(code & 0x1f))
    else if (code === 0xc0) lua.push(undefined)
    else if (code === 0xc2 || code === 0xc3) lua.push(code === 0xc3)
    else if (code === 0xca || code === 0xcb) lua.push(this.readFloat(code === 0xca ? 4 : 8))
    else if (code >= 0xcc && code <= 0xd3) lua.push(this.readInteger(1 << (code & 3), code >= 0xcf))
    else if (code >= 0xd9 && code <= 0xdb) lua.push(this.readString(this.readInteger(1 << code - 0xd9)))
    else if (code >= 0xdc) this.pushTable(this.readInteger(2 << (code & 1)), code < 0xde, depth)
    else lua.fail("Bad data format in input.")
  }

  private pushTable(size: number, isArray: boolean, depth: number): void {
    if (depth >= maxUnpackedDepth) this.lua.fail("stack overflow")
    this.lua.pushTable()
    for (let i = 1; i <= size; i++) {
      if (isArray) this.lua.push(i)
      else this.pushValue(depth + 1)
      this.pushValue(depth + 1)
      this.lua.storePair()
    }
  }

  private readInteger(size: number, signed: boolean = false): number {
    if (size === 8) return this.readInteger(4, signed) * 2 ** 32 + this.readInteger(4)
    let value = 0
    for (let i = this.skip(size); i < this.offset; i++) value = value * 256 + this.bytes.charCodeAt(i)
    return signed && value >= 256 ** size / 2 ? value - 256 ** size : value
  }

  private readFloat(size: number): number {
    for (let i = 0; i < size; i += 4) scratch.setUint32(i, this.readInteger(4))
    return size === 4 ? scratch.getFloat32(0) : scratch.getFloat64(0)
  }

  private readString(length: number): Bytes {
    return this.bytes.slice(this.skip(length), this.offset)
  }

  /** Returns the offset of the skipped bytes. */
  private skip(size: number): number {
    if ((this.offset += size) > this.bytes.length) this.lua.fail("Missing bytes in input.")
    return this.offset - size
  }
}

/** Pushes the next offset, and then the values. */
const unpackSome = (lua: LuaStack, limit: number, offset: number): number => {
  if (!(offset >= 0 && limit >= 0)) {
    lua.fail(`Invalid request to unpack with offset of ${offset} and limit of ${limit}.`)
  }
  const unpacker = new Unpacker(lua, offset)
  if (limit === 0 && offset === 0) return unpacker.pushValues(Infinity)
  lua.pop(lua.top - 1)
  const count = unpacker.pushValues(limit)
  lua.replace(1, unpacker.nextOffset)
  return 1 + count
}

export const cmsgpack: Library = {
  pack: returning((lua) => {
    if (lua.top === 0) lua.failArgument(0, "MessagePack pack needs input.")
    const output = new Output(lua.limits)
    for (let i = 1; i <= lua.top; i++) pack(lua, i, output, 0)
    return output.toBytes()
  }),
  unpack: (lua) => new Unpacker(lua, 0).pushValues(Infinity),
  unpack_limit: (lua) => unpackSome(lua, Math.trunc(lua.numberAt(2)), lua.integerAt(3, 0)),
  unpack_one: (lua) => unpackSome(lua, 1, lua.integerAt(2, 0))
}
