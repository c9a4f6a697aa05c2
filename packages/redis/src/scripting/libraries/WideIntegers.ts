/** C's `long` has 32 bits in WebAssembly. These wrappers give Lua's functions the 64 that they have in Redis. */
import { MiB } from "../../protocol/Limits.ts"
import { truncateToInt64, truncateToUint64 } from "../Conversions.ts"
import { LuaType } from "../LuaApi.ts"
import type { Wrapper } from "../Sandbox.ts"

const directive = /%([-+ #0]{0,5})(\d{0,2})(?:\.(\d{0,2}))?(.)/gs
const radixes: Readonly<Record<string, number>> = { d: 10, i: 10, u: 10, o: 8, x: 16, X: 16 }
const radixPrefixes: Readonly<Record<string, string>> = { o: "0", x: "0x", X: "0X" }

const farthestPosition = 2 ** 31 - 1

const formatInteger = (
  value: number,
  flags: string,
  width: number,
  precision: string | undefined,
  letter: string
): string => {
  const signed = letter === "d" || letter === "i"
  const whole = signed ? BigInt(truncateToInt64(value)) : truncateToUint64(value)
  const magnitude = whole < 0n ? -whole : whole
  const sign = whole < 0n ? "-" : flags.includes("+") ? "+" : flags.includes(" ") ? " " : ""
  const prefix = signed ? sign : flags.includes("#") ? radixPrefixes[letter] ?? "" : ""
  const digits = Number(precision ?? (flags.includes("0") && !flags.includes("-") ? width - prefix.length : 0))
  const text = prefix + magnitude.toString(radixes[letter]).padStart(digits, "0")
  const padded = flags.includes("-") ? text.padEnd(width) : text.padStart(width)
  return letter === "X" ? padded.toUpperCase() : padded
}

/** Wraps `string.format`: it prints large and negative integers itself, and passes them on as strings. */
export const formatWide: Wrapper = (lua, original) => {
  let index = 1
  const widen = (text: string, flags: string, width: string, precision: string | undefined, letter: string): string => {
    if (letter === "%" || ++index > lua.top || !(letter in radixes)) return text
    const value = lua.numberAt(index)
    if (value > -1 && value < 2 ** 31) return text
    lua.replace(index, formatInteger(value, flags, Number(width), precision, letter))
    return "%s"
  }
  const format = lua.stringAt(1)
  if (format.length > MiB) lua.failArgument(1, "the format is longer than 1 MiB")
  lua.replace(1, format.replace(directive, widen))
  return original()
}

/** Wraps a function of `string` whose arguments from `first` to `last` are positions. No string has 2^31 bytes. */
export const clampPositions = (first: number, last: number): Wrapper => (lua, original) => {
  for (let index = first; index <= last; index++) {
    const position = lua.api.lua_tonumber(lua.L, index)
    if (Math.abs(position) <= farthestPosition) continue
    lua.replace(index, truncateToInt64(position) > 0 ? farthestPosition : -farthestPosition)
  }
  return original()
}

/** Wraps `tonumber`, which is narrow only if it is given a base. */
export const parseWide: Wrapper = (lua, original) => {
  const base = lua.intAt(2, 10)
  original()
  if (base === 10 || lua.typeAt(-1) !== LuaType.number) return 1
  const value = parseInt(lua.stringAt(1), base)
  lua.push(Math.abs(value) >= 2 ** 64 ? 2 ** 64 : value < 0 ? 2 ** 64 + value : Math.abs(value))
  return 1
}
