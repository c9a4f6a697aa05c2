/** The library `struct`, with the sizes and the byte order of x86-64. */
import { truncateToUint64 } from "../Conversions.ts"
import { LuaType } from "../LuaApi.ts"
import { type Library, type LuaFunction, type LuaStack, returning } from "../LuaStack.ts"
import { Output } from "./Output.ts"

interface Field {
  readonly letter: string
  /** It is 0 for a string of any length. */
  readonly size: number
  readonly alignment: number
  readonly littleEndian: boolean
}

const sizes: Readonly<Record<string, number>> = {
  b: 1,
  B: 1,
  h: 2,
  H: 2,
  i: 4,
  I: 4,
  l: 8,
  L: 8,
  T: 8,
  f: 4,
  d: 8,
  x: 1,
  c: 1,
  s: 0
}

/** Reads the format, which is the first argument. */
function* readFields(lua: LuaStack): Generator<Field> {
  let [littleEndian, maxAlignment] = [true, 1]
  for (const [option] of lua.stringAt(1).matchAll(/[iIc!]\d+|[^ ]/g)) {
    lua.limits.time.step()
    const letter = option[0]!
    const given = option.length > 1 ? Number(option.slice(1)) : undefined
    if (given !== undefined && given >= 2 ** 31) lua.fail("integral size overflow")
    if (letter === "<" || letter === ">") littleEndian = letter === "<"
    else if (letter === "!") {
      maxAlignment = given ?? 8
      if (!Number.isInteger(Math.log2(maxAlignment))) lua.fail(`alignment ${maxAlignment} is not a power of 2`)
    } else {
      const size = given ?? sizes[letter] ?? lua.failArgument(1, `invalid format option '${letter}'`)
      if (letter !== "c" && size > 32) lua.fail(`integral size ${size} is larger than limit of 32`)
      yield { letter, size, littleEndian, alignment: letter === "c" ? 1 : Math.min(size || 1, maxAlignment) }
    }
  }
}

const paddingAt = (offset: number, { alignment }: Field): number => (alignment - offset % alignment) % alignment

const packNumber = (output: Output, { letter, littleEndian, size }: Field, value: number): void => {
  if (letter === "f" || letter === "d") output.addFloat(value, size)
  else output.addInteger(truncateToUint64(value), size)
  if (littleEndian) output.reverseLast(size)
}

const unpackNumber = (bytes: Buffer, { letter, littleEndian, size }: Field): number => {
  if (littleEndian) bytes.reverse()
  if (letter === "f" || letter === "d") return letter === "f" ? bytes.readFloatBE() : bytes.readDoubleBE()
  const [bits, value] = [Math.min(8 * size, 64), BigInt(`0x0${bytes.toString("hex")}`)]
  return Number(letter === letter.toLowerCase() ? BigInt.asIntN(bits, value) : BigInt.asUintN(bits, value))
}

const pack = returning((lua) => {
  const output = new Output(lua.limits)
  let index = 1
  for (const field of readFields(lua)) {
    output.addInteger(0, paddingAt(output.length, field))
    if (field.letter === "x") output.add("\0")
    else if (field.letter === "s") output.add(`${lua.stringAt(++index)}\0`)
    else if (field.letter === "c") {
      const text = lua.stringAt(++index)
      if (text.length < field.size) lua.failArgument(index + 1, "string too short")
      output.add(text.slice(0, field.size || undefined))
    } else packNumber(output, field, lua.numberAt(++index))
  }
  return output.toBytes()
})

/** `c0` takes its length from the value before it, which is then not returned. */
const popLength = (lua: LuaStack): number => {
  if (lua.top <= 2 || lua.typeAt(-1) !== LuaType.number) lua.fail("format 'c0' needs a previous size")
  const length = Math.trunc(lua.numberAt(-1))
  lua.pop()
  return length >= 0 ? length : Infinity
}

const unpack: LuaFunction = (lua) => {
  const data = lua.stringAt(2)
  let offset = lua.integerAt(3, 1) - 1
  if (!(offset >= 0)) lua.failArgument(3, "offset must be 1 or greater")
  lua.pop(lua.top - 2)
  for (const field of readFields(lua)) {
    const { letter } = field
    offset += paddingAt(offset, field)
    const size = letter === "s"
      ? data.indexOf("\0", offset) + 1 - offset
      : letter === "c"
      ? field.size || popLength(lua)
      : field.size
    if (letter === "s" && size <= 0) lua.fail("unfinished string in data")
    if (!(offset + size <= data.length)) lua.failArgument(2, "data string too short")
    const bytes = data.slice(offset, offset += size)
    lua.reserve(2)
    if (letter === "s" || letter === "c") lua.push(letter === "s" ? bytes.slice(0, -1) : bytes)
    else if (letter !== "x") lua.push(unpackNumber(Buffer.from(bytes, "latin1"), field))
  }
  lua.push(offset + 1)
  return lua.top - 2
}

const size = returning((lua) => {
  let total = 0
  for (const field of readFields(lua)) {
    if (field.letter === "s") lua.failArgument(1, "option 's' has no fixed size")
    if (field.letter === "c" && field.size === 0) lua.failArgument(1, "option 'c0' has no fixed size")
    total += paddingAt(total, field) + field.size
  }
  return total
})

export const struct: Library = { pack, size, unpack }
