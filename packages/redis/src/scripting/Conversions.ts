/** Converts between replies and Lua's values, by the rules of Redis' "Lua API reference". */
import type { Bytes } from "../protocol/Bytes.ts"
import { formatDouble, type Int64, minInt64 } from "../protocol/Numbers.ts"
import {
  checkReplySize,
  double,
  map,
  type Protocol,
  type Reply,
  ReplyError,
  set,
  status,
  toOneLine,
  verbatim
} from "../protocol/Reply.ts"
import { LuaType } from "./LuaApi.ts"
import type { LuaStack } from "./LuaStack.ts"

const maxDepth = 500
const bytesPerValue = 64

/** Drops the fraction. What does not fit becomes the least integer, as on x86. */
export const truncateToInt64 = (value: number): Int64 =>
  Math.abs(value) < 2 ** 53 ? Math.trunc(value) : Math.abs(value) < 2 ** 63 ? BigInt(value) : minInt64

/** The same without a sign, where a number from 2^64 on becomes 0. */
export const truncateToUint64 = (value: number): bigint =>
  value >= 2 ** 64 ? 0n : BigInt.asUintN(64, BigInt(value >= 2 ** 63 ? value : truncateToInt64(value)))

export const pushArray = (lua: LuaStack, items: ReadonlyArray<Reply>, protocol: Protocol): void => {
  lua.pushTable(items.length)
  for (let i = 0; i < items.length; i++) {
    pushReply(lua, items[i]!, protocol)
    lua.storeItem(i + 1)
  }
}

const pushCollection = (lua: LuaStack, kind: "map" | "set", items: ReadonlyArray<Reply>): void => {
  lua.pushTable()
  lua.push(kind)
  lua.pushTable()
  for (let i = 0; i < items.length; i++) {
    pushReply(lua, items[i]!, 3)
    pushReply(lua, kind === "map" ? items[++i]! : true, 3)
    lua.storePair()
  }
  lua.storePair()
}

export const pushReply = (lua: LuaStack, reply: Reply, protocol: Protocol): void => {
  if (typeof reply !== "object") return lua.push(typeof reply === "bigint" ? Number(reply) : reply)
  if (Array.isArray(reply)) return pushArray(lua, reply, protocol)
  if (reply === null || reply.kind === "nullArray") return lua.push(protocol === 3 ? undefined : false)
  switch (reply.kind) {
    case "status":
      return lua.push({ ok: reply.text })
    case "error":
      return lua.push({ err: reply.message })
    case "double":
      return lua.push(protocol === 3 ? { double: reply.value } : formatDouble(reply.value))
    case "verbatim":
      return lua.push(protocol === 3 ? { verbatim_string: { format: "txt", string: reply.text } } : reply.text)
    case "map":
    case "set":
      return protocol === 3 ? pushCollection(lua, reply.kind, reply.items) : pushArray(lua, reply.items, protocol)
    default:
      throw new Error(`A script got a reply of the kind ${reply.kind}`)
  }
}

/** A field of the table on top, if it is a string. */
export const readStringField = (lua: LuaStack, name: string): Bytes | undefined => {
  const text = lua.getField(name) === LuaType.string ? lua.stringAt(-1) : undefined
  lua.pop()
  return text
}

/** Reads the result of one script. It counts the size, since a small table can contain itself many times. */
export class ResultReader {
  private readonly lua: LuaStack
  private readonly protocol: Protocol
  private bytes = 0
  private depth = 0

  /** The protocol is the one that the script has chosen for itself. */
  constructor(lua: LuaStack, protocol: Protocol) {
    this.lua = lua
    this.protocol = protocol
  }

  read(index: number): Reply {
    const { lua } = this
    checkReplySize(this.bytes += bytesPerValue, lua.limits.replyBytes)
    switch (lua.typeAt(index)) {
      case LuaType.string:
        return this.readString(index)
      case LuaType.number:
        return truncateToInt64(lua.numberAt(index))
      case LuaType.boolean:
        return this.protocol === 3 ? lua.booleanAt(index) : lua.booleanAt(index) ? 1 : null
      case LuaType.table:
        return this.depth < maxDepth ? this.readTable(index) : new ReplyError("ERR reached lua stack limit")
      default:
        return null
    }
  }

  private readString(index: number): Bytes {
    const text = this.lua.stringAt(index)
    this.bytes += text.length
    return text
  }

  private readTable(index: number): Reply {
    const { lua } = this
    lua.reserve(4)
    lua.pushCopy(index)
    this.depth++
    const reply = this.readField("err", LuaType.string, () => new ReplyError(this.readString(-1))) ??
      this.readField("ok", LuaType.string, () => status(this.readString(-1))) ??
      this.readField("double", LuaType.number, () => double(lua.numberAt(-1))) ??
      this.readField("big_number", LuaType.string, () => this.readBigNumber()) ??
      this.readField("verbatim_string", LuaType.table, () => this.readVerbatim()) ??
      this.readField("map", LuaType.table, () => map(this.readPairs([-2, -1]))) ??
      this.readField("set", LuaType.table, () => set(this.readPairs([-2]))) ??
      this.readItems()
    this.depth--
    lua.pop()
    return reply
  }

  private readField(name: string, type: number, read: () => Reply): Reply {
    const reply = this.lua.getField(name) === type ? read() : null
    this.lua.pop()
    return reply
  }

  private readBigNumber(): Reply {
    return { kind: "bigNumber", text: toOneLine(this.readString(-1)) }
  }

  private readVerbatim(): Reply {
    return this.readField("string", LuaType.string, () => verbatim(this.readString(-1)))
  }

  private readPairs(indexes: ReadonlyArray<number>): Array<Reply> {
    const items: Array<Reply> = []
    this.lua.forEachPair(() => items.push(...indexes.map((index) => this.read(index))))
    return items
  }

  /** An array ends at its first `nil`. */
  private readItems(): Array<Reply> {
    const items: Array<Reply> = []
    for (; this.lua.getItem(items.length + 1) !== LuaType.nil; this.lua.pop()) items.push(this.read(-1))
    this.lua.pop()
    return items
  }
}
