/** `SCAN`, `HSCAN`, `SSCAN` and `ZSCAN`. `Dictionary` explains the cursors. */
import type { Dictionary } from "../keyspace/Dictionary.ts"
import { MemberSet, smallSize, type ValueTypes } from "../keyspace/Values.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import { matchesGlob } from "../protocol/Glob.ts"
import { parseInt64 } from "../protocol/Numbers.ts"
import { fail } from "../protocol/Reply.ts"
import type { Client } from "../state/Client.ts"
import type { Handler } from "../state/Command.ts"
import { Options } from "./arguments/Options.ts"
import { syntaxError, toInteger } from "./arguments/Parsing.ts"

interface Page {
  readonly cursor: Bytes
  readonly names: Array<Bytes>
  readonly type: string | undefined
}

const toCursor = (text: Bytes): number =>
  /^(?:[+-]?\d{1,20})?$/.test(text) ? Math.abs(Number(text)) : fail("invalid cursor")

const isShort = (item: unknown): boolean => typeof item !== "string" || item.length <= 64

/** Redis ignores `COUNT` for the values that it stores compactly, and programs expect pages of all others. */
const isCompact = (source: Dictionary<unknown>): boolean => {
  if (source.size > smallSize) return false
  if (source instanceof MemberSet) return source.names.every((member) => parseInt64(member) !== undefined)
  return source.names.every(isShort) && source.values.every(isShort)
}

const readPage = ({ db, server }: Client, source: Dictionary<unknown>, cursor: number, options: Options): Page => {
  const isKeys = source === db.table.entries
  let [count, pattern] = [10, "*"]
  let type: string | undefined
  while (options.remaining > 0) {
    if (options.accept("COUNT")) count = toInteger(options.next())
    else if (options.accept("MATCH")) pattern = options.next()
    else if (isKeys && options.accept("TYPE")) type = options.next().toLowerCase()
    else syntaxError()
    if (count < 1) syntaxError()
  }
  const [next, names] = source.scan(cursor, !isKeys && isCompact(source) ? Infinity : count)
  return { cursor: String(next), names: names.filter((name) => matchesGlob(pattern, name, server.timeLimit)), type }
}

export const scanKeys: Handler = (client, args) => {
  const { db } = client
  const { cursor, names, type } = readPage(client, db.table.entries, toCursor(args[0]), new Options(args, 1))
  return [cursor, names.filter((key) => db.has(key) && (type === undefined || db.peek(key)!.type === type))]
}

export const scanValue = <Type extends "hash" | "set" | "zset">(
  type: Type,
  describe: (names: Array<Bytes>, value: ValueTypes[Type]) => Array<Bytes>
): Handler =>
(client, args) => {
  const start = toCursor(args[1])
  const value = client.db.get(args[0], type)
  if (value === undefined) return ["0", []]
  const { cursor, names } = readPage(client, value, start, new Options(args, 2))
  return [cursor, describe(names, value)]
}
