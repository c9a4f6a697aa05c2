/** The types of keys that can be copied. */
import type { Bytes, Request } from "../protocol/Bytes.ts"
import { parseDouble } from "../protocol/Numbers.ts"
import type { Sides } from "./Copy.ts"
import type { Server } from "./Server.ts"
import { stream } from "./Streams.ts"
import {
  type Amount,
  countBytes,
  findExcess,
  haveSameItems,
  listSizes,
  toBatches,
  type ValueType
} from "./ValueType.ts"

/** Redis caches a HyperLogLog's count in its header, so a mere `PFCOUNT` changes these bytes. */
const withoutCachedCount = (value: Bytes | null): Bytes | null =>
  value?.startsWith("HYLL") === true ? value.slice(0, 8) + value.slice(16) : value

/** A HyperLogLog is a string too, and has the same format on both sides. */
const string: ValueType = {
  measure: async (from, key, limits) => {
    const contentBytes = await from.call<number>("STRLEN", key)
    return { items: 0, contentBytes, obstacle: findExcess(limits, key, [contentBytes]) }
  },
  async *rebuild({ from }, key) {
    const value = await from.call<Bytes | null>("GET", key)
    if (value !== null) yield [["SET", key, value]]
  },
  isEqual: async ({ from, to }, key) => {
    const [one, other] = await Promise.all([from.call<Bytes | null>("GET", key), to.call<Bytes | null>("GET", key)])
    return withoutCachedCount(one) === withoutCachedCount(other)
  }
}

const toCommands = (name: string, key: Bytes, items: ReadonlyArray<Request>): Array<Request> =>
  toBatches(items).map((batch) => [name, key, ...batch.flat()])

async function* readList(server: Server, key: Bytes): AsyncGenerator<Array<Bytes>> {
  for (let start = 0, length = await server.call<number>("LLEN", key); start < length;) {
    const page = await server.readPage<Array<Bytes>>((count) => ["LRANGE", key, `${start}`, `${start + count - 1}`])
    if (page.length === 0) return
    yield page
    start += page.length
  }
}

const list: ValueType = {
  measure: async (from, key, limits) => {
    const amount: Amount = { items: 0, contentBytes: 0 }
    for await (const page of readList(from, key)) {
      amount.items += page.length
      amount.contentBytes += countBytes(page)
      for (const { length } of page) amount.obstacle ??= findExcess(limits, key, [length])
    }
    return amount
  },
  async *rebuild({ from }, key) {
    for await (const page of readList(from, key)) yield toCommands("RPUSH", key, page.map((item) => [item]))
  },
  isEqual: ({ from, to }, key) => haveSameItems(readList(from, key), readList(to, key), Object.is)
}

/** A field with its value, a member with its score, or a member alone. */
type Member = readonly [name: Bytes, ...value: Array<Bytes>]

/** The commands and rules of a type whose members come in any order. */
interface Unordered {
  readonly scan: string
  readonly count: string
  readonly add: string
  /** The strings of a member in a scan. */
  readonly width: 1 | 2
  readonly toArguments: (member: Member) => Request
  readonly sizeOf: (member: Member) => number
  readonly has: (server: Server, key: Bytes, member: Member) => Promise<boolean>
  readonly findObstacle?: (from: Server, key: Bytes, members: ReadonlyArray<Member>) => Promise<string | undefined>
}

async function* readMembers(server: Server, key: Bytes, { scan, width }: Unordered): AsyncGenerator<Array<Member>> {
  for await (const items of server.scan([scan, key])) {
    yield Array.from(
      { length: items.length / width },
      (_, i) => width === 1 ? [items[i]!] : [items[2 * i]!, items[2 * i + 1]!]
    )
  }
}

const hasSameMembers = async ({ from, to }: Sides, key: Bytes, type: Unordered): Promise<boolean> => {
  const [one, other] = await Promise.all([from.call(type.count, key), to.call(type.count, key)])
  if (one !== other) return false
  for await (const members of readMembers(from, key, type)) {
    if ((await Promise.all(members.map((member) => type.has(to, key, member)))).includes(false)) return false
  }
  return true
}

const unordered = (type: Unordered): ValueType => ({
  measure: async (from, key, limits) => {
    const amount: Amount = { items: 0, contentBytes: 0 }
    for await (const members of readMembers(from, key, type)) {
      amount.items += members.length
      for (const member of members) {
        amount.contentBytes += type.sizeOf(member)
        amount.obstacle ??= findExcess(limits, key, listSizes(member))
      }
      amount.obstacle ??= await type.findObstacle?.(from, key, members)
    }
    return amount
  },
  async *rebuild({ from }, key) {
    for await (const members of readMembers(from, key, type)) {
      yield toCommands(type.add, key, members.map(type.toArguments))
    }
  },
  isEqual: (sides, key) => hasSameMembers(sides, key, type)
})

const hash = unordered({
  scan: "HSCAN",
  count: "HLEN",
  add: "HSET",
  width: 2,
  toArguments: (member) => member,
  sizeOf: countBytes,
  has: async (server, key, [field, value]) => await server.call("HGET", key, field) === value,
  findObstacle: async (from, key, members) => {
    if (!await from.hasFieldDeadlines()) return undefined
    const fields = members.map(([field]) => field)
    const seconds = await from.call<Array<number>>("HTTL", key, "FIELDS", String(fields.length), ...fields)
    return seconds.some((left) => left >= 0) ? "its fields have deadlines" : undefined
  }
})

const set = unordered({
  scan: "SSCAN",
  count: "SCARD",
  add: "SADD",
  width: 1,
  toArguments: (member) => member,
  sizeOf: countBytes,
  has: async (server, key, [member]) => await server.call("SISMEMBER", key, member) === 1
})

const zset = unordered({
  scan: "ZSCAN",
  count: "ZCARD",
  add: "ZADD",
  width: 2,
  toArguments: (member) => member.toReversed(),
  sizeOf: ([member]) => member.length,
  has: async (server, key, [member, score]) => {
    // Versions of Redis print the same score with different digits.
    const found = await server.call<Bytes | null>("ZSCORE", key, member)
    return found === score || (found !== null && parseDouble(found) === (parseDouble(score!) ?? NaN))
  }
})

const valueTypes = new Map(Object.entries({ hash, list, set, stream, string, zset }))

export const isSupported = (type: string): boolean => valueTypes.has(type)

export const requireType = (type: string): ValueType => {
  const found = valueTypes.get(type)
  if (found === undefined) throw new Error(`distkv does not support its type ${type}`)
  return found
}
