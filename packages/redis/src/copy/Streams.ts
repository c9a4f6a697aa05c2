/** Copies a stream with its history and its groups. */
import { isDeepStrictEqual } from "node:util"
import { formatId, maxId, toId } from "../commands/arguments/StreamIds.ts"
import type { Bytes, Request } from "../protocol/Bytes.ts"
import type { Reply } from "../protocol/Reply.ts"
import type { Sides } from "./Copy.ts"
import { findField, type Group, idAfter, isSameGroup, readGroups, rebuildGroup, sizeOfGroups } from "./Groups.ts"
import type { Server } from "./Server.ts"
import { type Amount, countBytes, findExcess, haveSameItems, listSizes, type ValueType } from "./ValueType.ts"

type Entry = [id: Bytes, fields: Array<Bytes>]

const haveCounts = ({ from, to }: Sides): boolean => from.hasVersion7 && to.hasVersion7

/** The arguments of `XSETID`. */
const readHistory = async (server: Server, key: Bytes, withCounts: boolean): Promise<Request> => {
  const info = await server.call<Array<Reply>>("XINFO", "STREAM", key)
  const field = (name: string): Bytes => String(findField(info, name))
  const counts = ["ENTRIESADDED", field("entries-added"), "MAXDELETEDID", field("max-deleted-entry-id")]
  return [field("last-generated-id"), ...withCounts ? counts : []]
}

async function* readEntries(server: Server, key: Bytes): AsyncGenerator<Array<Entry>> {
  for (let start = "-";;) {
    const page = await server.readPage<Array<Entry>>((count) => ["XRANGE", key, start, "+", "COUNT", String(count)])
    if (page.length === 0) return
    yield page
    const [lastId] = page.at(-1)!
    if (toId(lastId) === maxId) return
    start = idAfter(lastId)
  }
}

/**
 * An entry stays pending when it is deleted, but only one that exists can be made pending. So the target gets a
 * placeholder for it, until its groups are complete.
 */
class Placeholders {
  readonly #key: Bytes
  /** The pending ids that the copy has not reached yet, with the lowest last. */
  readonly #ahead: Array<bigint>
  /** The placeholders behind the first real entry. */
  readonly #inGaps: Array<Bytes> = []
  #realEntries = 0

  constructor(key: Bytes, groups: ReadonlyArray<Group>) {
    const ids = new Set(groups.flatMap(({ pending }) => pending.map(({ id }) => toId(id))))
    this.#key = key
    this.#ahead = [...ids].sort((one, other) => one < other ? 1 : -1)
  }

  /** Adds those that come before this entry, and then the entry. */
  add([id, fields]: Entry): Array<Request> {
    const commands = this.#addBelow(toId(id))
    if (this.#ahead.at(-1) === toId(id)) this.#ahead.pop()
    this.#realEntries++
    return [...commands, ["XADD", this.#key, id, ...fields]]
  }

  /** Adds those behind the last entry. If there is nothing at all, it creates an empty stream. */
  addRest(): Array<Request> {
    const commands = this.#addBelow(maxId + 1n)
    return commands.length + this.#realEntries > 0 ? commands : [["XADD", this.#key, "MAXLEN", "0", "0-1", "", ""]]
  }

  /** The first ones are trimmed, since `XDEL` would leave a mark in the history that the source may not have. */
  remove(): Array<Request> {
    const deletions = this.#inGaps.map((id) => ["XDEL", this.#key, id])
    return [...deletions, ["XTRIM", this.#key, "MAXLEN", String(this.#realEntries)]]
  }

  #addBelow(bound: bigint): Array<Request> {
    const commands: Array<Request> = []
    while ((this.#ahead.at(-1) ?? bound) < bound) {
      const id = formatId(this.#ahead.pop()!)
      if (this.#realEntries > 0) this.#inGaps.push(id)
      commands.push(["XADD", this.#key, id, "", ""])
    }
    return commands
  }
}

export const stream: ValueType = {
  measure: async (from, key, limits) => {
    const groups = await readGroups(from, key)
    const hasOwnerless = groups.some(({ pending }) => pending.some(({ deliveredAt }) => deliveredAt === undefined))
    const obstacle = hasOwnerless ? "XNACK has left pending entries without a consumer" : undefined
    const amount: Amount = { items: 0, contentBytes: 0, groupBytes: sizeOfGroups(groups), obstacle }
    for await (const page of readEntries(from, key)) {
      amount.items += page.length
      for (const [, fields] of page) {
        amount.contentBytes += countBytes(fields.filter((_, i) => i % 2 === 1))
        amount.obstacle ??= findExcess(limits, key, listSizes(fields))
      }
    }
    return amount
  },
  async *rebuild(sides, key) {
    const { from } = sides
    const [history, groups] = await Promise.all([readHistory(from, key, haveCounts(sides)), readGroups(from, key)])
    const placeholders = new Placeholders(key, groups)
    for await (const page of readEntries(from, key)) yield page.flatMap((entry) => placeholders.add(entry))
    yield placeholders.addRest()
    for (const group of groups) yield rebuildGroup(key, group)
    yield [...placeholders.remove(), ["XSETID", key, ...history]]
    if (!haveCounts(sides)) return
    // These come last, because Redis 8 lets no group have read more entries than the history has.
    yield groups.map((
      { entriesRead, lastId, name }
    ) => ["XGROUP", "SETID", key, name, lastId, "ENTRIESREAD", entriesRead])
  },
  isEqual: async (sides, key) => {
    const withCounts = haveCounts(sides)
    const read = (server: Server) => Promise.all([readHistory(server, key, withCounts), readGroups(server, key)])
    const [[history, groups], [otherHistory, otherGroups]] = await Promise.all([read(sides.from), read(sides.to)])
    return isDeepStrictEqual(history, otherHistory) && groups.length === otherGroups.length &&
      groups.every((group, i) => isSameGroup(group, otherGroups[i]!, withCounts)) &&
      await haveSameItems(readEntries(sides.from, key), readEntries(sides.to, key), isDeepStrictEqual)
  }
}
