/** The library `bit`, which calculates with signed integers of 32 bits. */
import { type Library, type LuaFunction, type LuaStack, returning } from "../LuaStack.ts"

const scratch = new DataView(new ArrayBuffer(8))

/** Adding this number rounds a double, and leaves the integer in its lowest bits. */
const roundingBias = 2 ** 52 + 2 ** 51

/** Beyond 2^51 this differs from `| 0`, and BullMQ's scores are that large. */
const bitsAt = (lua: LuaStack, index: number): number => {
  scratch.setFloat64(0, lua.numberAt(index) + roundingBias)
  return scratch.getInt32(4)
}

const unary = (apply: (a: number) => number): LuaFunction => returning((lua) => apply(bitsAt(lua, 1)))

const binary = (apply: (a: number, b: number) => number): LuaFunction =>
  returning((lua) => apply(bitsAt(lua, 1), bitsAt(lua, 2)) | 0)

const variadic = (apply: (a: number, b: number) => number): LuaFunction =>
  returning((lua) => {
    let result = bitsAt(lua, 1)
    for (let i = lua.top; i > 1; i--) result = apply(result, bitsAt(lua, i))
    return result
  })

export const bit: Library = {
  arshift: binary((a, n) => a >> n),
  band: variadic((a, b) => a & b),
  bnot: unary((a) => ~a),
  bor: variadic((a, b) => a | b),
  bswap: unary((a) => a << 24 | (a & 0xff00) << 8 | a >>> 8 & 0xff00 | a >>> 24),
  bxor: variadic((a, b) => a ^ b),
  lshift: binary((a, n) => a << n),
  rol: binary((a, n) => a << n | a >>> -n),
  ror: binary((a, n) => a >>> n | a << -n),
  rshift: binary((a, n) => a >>> n),
  tobit: unary((a) => a),
  tohex: returning((lua) => {
    const hex = (bitsAt(lua, 1) >>> 0).toString(16).padStart(8, "0")
    const digits = lua.top < 2 ? 8 : bitsAt(lua, 2)
    return (digits < 0 ? hex.toUpperCase() : hex).slice(Math.max(8 - Math.abs(digits), 0))
  })
}
