/** The library `cjson`. Strings are bytes, so `JSON` would treat escapes differently. */
import type { Bytes } from "../../protocol/Bytes.ts"
import { formatDouble, parseAnyDouble } from "../../protocol/Numbers.ts"
import { LuaType } from "../LuaApi.ts"
import { type Library, type LuaStack, returning } from "../LuaStack.ts"
import { jsonSettings, settingsOf } from "./JsonSettings.ts"
import { Output } from "./Output.ts"

const typeNames = ["nil", "boolean", "userdata", "number", "string", "table", "function", "userdata", "thread"]

const refuse = (lua: LuaStack, index: number, reason: string): never =>
  lua.fail(`Cannot serialise ${typeNames[lua.typeAt(index)]}: ${reason}`)

/** V8 needs dozens of bytes for each replacement, so a long string is escaped in pieces. */
const pieceLength = 64 * 1024

const encodeString = (output: Output, text: Bytes): void => {
  output.add('"')
  for (let start = 0; start < text.length; start += pieceLength) {
    const escaped = JSON.stringify(text.slice(start, start + pieceLength)).slice(1, -1)
    output.add(escaped.replaceAll("/", "\\/").replaceAll("\x7f", "\\u007f"))
  }
  output.add('"')
}

const encodeNumber = (lua: LuaStack, index: number): Bytes => {
  const value = lua.numberAt(index)
  const { encodesInvalidNumbers, precision } = settingsOf(lua)
  if (!encodesInvalidNumbers && !Number.isFinite(value)) refuse(lua, index, "must not be NaN or Inf")
  return formatDouble(value, precision)
}

const readKey = (lua: LuaStack): Bytes => {
  if (lua.typeAt(-2) === LuaType.string) return lua.stringAt(-2)
  if (lua.typeAt(-2) === LuaType.number) return encodeNumber(lua, -2)
  return refuse(lua, -2, "table key must be a number or string")
}

const encodeTable = (lua: LuaStack, output: Output, depth: number): void => {
  const { encodeDepth, sparseAsObject, sparseFrom, sparseRatio } = settingsOf(lua)
  if (depth > encodeDepth) lua.fail(`Cannot serialise, excessive nesting (${depth})`)
  const { lastIndex, size } = lua.measureTable()
  if (size === 0) return output.add("{}")
  const isSparse = sparseRatio > 0 && (lastIndex ?? 0) > Math.max(sparseFrom, sparseRatio * size)
  if (isSparse && !sparseAsObject) refuse(lua, -1, "excessively sparse array")
  if (lastIndex === undefined || isSparse) {
    let count = 0
    lua.forEachPair(() => {
      output.add(count++ === 0 ? "{" : ",")
      encodeString(output, readKey(lua))
      output.add(":")
      encode(lua, output, depth)
    })
    return output.add("}")
  }
  for (let i = 1; i <= lastIndex; i++, lua.pop()) {
    output.add(i === 1 ? "[" : ",")
    lua.getItem(i)
    encode(lua, output, depth)
  }
  output.add("]")
}

/** Encodes the value on top. */
const encode = (lua: LuaStack, output: Output, depth: number): void => {
  const type = lua.typeAt(-1)
  if (type === LuaType.string) encodeString(output, lua.stringAt(-1))
  else if (type === LuaType.number) output.add(encodeNumber(lua, -1))
  else if (type === LuaType.boolean) output.add(String(lua.booleanAt(-1)))
  else if (type === LuaType.table) encodeTable(lua, output, depth + 1)
  else if (type === LuaType.nil || type === LuaType.lightUserdata) output.add("null")
  else refuse(lua, -1, "type not supported")
}

const spaces = /[ \t\r\n]*/y
const literal = /true|false|null/y
const number = /[+-]?(?:0x[\da-f]+|\d+(?:\.\d*)?(?:e[+-]?\d+)?|inf(?:inity)?|nan)|[+-]\.\d+(?:e[+-]?\d+)?/iy
const plainText = /[^"\\]*/y
const escape = /\\(?:["\\/bfnrt]|u[dD][89abAB][\da-fA-F]{2}\\u[dD][c-fC-F][\da-fA-F]{2}|u(?![dD][^0-7])[\da-fA-F]{4})/y

/** How errors call what they have found. */
const tokenNames: ReadonlyArray<readonly [RegExp, string]> = [
  [/\{/y, "T_OBJ_BEGIN"],
  [/\}/y, "T_OBJ_END"],
  [/\[/y, "T_ARR_BEGIN"],
  [/\]/y, "T_ARR_END"],
  [/:/y, "T_COLON"],
  [/,/y, "T_COMMA"],
  [/"/y, "T_STRING"],
  [/$/y, "T_END"],
  [/null/y, "T_NULL"],
  [literal, "T_BOOLEAN"],
  [number, "T_NUMBER"],
  [/[+-]/y, "invalid number"]
]

class Decoder {
  private readonly lua: LuaStack
  private readonly text: Bytes
  private offset = 0

  constructor(lua: LuaStack, text: Bytes) {
    this.lua = lua
    this.text = text
  }

  pushAll(): void {
    this.pushValue(1)
    this.take(spaces)
    if (this.offset < this.text.length) this.fail("the end")
  }

  private pushValue(depth: number): void {
    if (this.accept('"')) return this.lua.push(this.readString("value"))
    if (this.accept("[")) return this.pushTable("]", depth)
    if (this.accept("{")) return this.pushTable("}", depth)
    const word = this.take(literal)
    if (word !== undefined) return this.lua.push(word === "null" ? null : word === "true")
    this.lua.push(parseAnyDouble(this.take(number) ?? this.fail("value")) ?? NaN)
  }

  private pushTable(end: "]" | "}", depth: number): void {
    const { lua } = this
    if (depth > settingsOf(lua).decodeDepth) {
      lua.fail(`Found too many nested data structures (${depth}) at character ${this.offset}`)
    }
    lua.pushTable()
    for (let index = 1; !this.accept(end); index++) {
      if (index > 1 && !this.accept(",")) this.fail(`comma or ${end === "]" ? "array" : "object"} end`)
      lua.push(end === "]" ? index : this.readKey())
      this.pushValue(depth + 1)
      lua.storePair()
    }
  }

  private readKey(): Bytes {
    const key = this.accept('"') ? this.readString("object key string") : this.fail("object key string")
    return this.accept(":") ? key : this.fail("colon")
  }

  private readString(expected: string): Bytes {
    const plain = this.take(plainText)!
    if (this.accept('"')) return plain
    const output = new Output(this.lua.limits)
    output.add(plain)
    while (!this.accept('"')) {
      this.lua.limits.time.step()
      if (this.offset === this.text.length) this.fail(expected, "unexpected end of string")
      const code = this.take(escape) ??
        this.fail(expected, `invalid ${this.text[this.offset + 1] === "u" ? "unicode " : ""}escape code`)
      const char: string = JSON.parse(`"${code}"`)
      output.add((char < "\x80" ? char : Buffer.from(char).toString("latin1")) + this.take(plainText)!)
    }
    return output.toBytes()
  }

  /** Skips spaces, and then this character if it is next. */
  private accept(char: string): boolean {
    if (this.text.charCodeAt(this.offset) <= 32) this.take(spaces)
    if (this.text[this.offset] !== char) return false
    this.offset++
    return true
  }

  private take(pattern: RegExp): Bytes | undefined {
    pattern.lastIndex = this.offset
    return pattern.test(this.text) ? this.text.slice(this.offset, this.offset = pattern.lastIndex) : undefined
  }

  private fail(expected: string, found?: string): never {
    const place = this.offset + 1
    found ??= tokenNames.find(([pattern]) => this.take(pattern) !== undefined)?.[1] ?? "invalid token"
    return this.lua.fail(`Expected ${expected} but found ${found} at character ${place}`)
  }
}

export const cjson: Library = {
  ...jsonSettings,
  decode: (lua) => {
    if (lua.top !== 1) lua.failArgument(1, "expected 1 argument")
    new Decoder(lua, lua.stringAt(1)).pushAll()
    return 1
  },
  encode: returning((lua) => {
    if (lua.top !== 1) lua.failArgument(1, "expected 1 argument")
    const output = new Output(lua.limits)
    encode(lua, output, 0)
    return output.toBytes()
  }),
  null: null
}
