/** Applies the effects inside one value. Each is checked before anything changes. */
import type { Bytes } from "../protocol/Bytes.ts"
import { maxStringBytes } from "../protocol/Limits.ts"
import type { ChunkedList } from "./ChunkedList.ts"
import type { Undo } from "./Dictionary.ts"
import { mismatch, type ValueEffect } from "./Effect.ts"
import type { Entry } from "./KeyTable.ts"
import { sizeOfEntry, sizeOfField, sizeOfItem, sizeOfMember, sizeOfScored } from "./Memory.ts"
import { Hash, List, MemberSet, MutableString, ranksBefore, SortedSet, Stream, typeOf } from "./Values.ts"
import type { Scored, StreamEntry, StreamHistory, TypeName, Value, ValueTypes } from "./Values.ts"

type Change = readonly [addedBytes: number, undo: Undo]

/** Below this length, copying a string for each patch is cheaper than a buffer of its own. */
const mutableFromLength = 512

/** The empty value with which an effect begins a new key. */
export const createValue = (kind: ValueEffect[0]): Value => {
  if (kind === "setString" || kind === "patchString") return ""
  if (kind === "setField") return new Hash()
  if (kind === "addMember") return new MemberSet()
  if (kind === "setScore") return new SortedSet()
  if (kind === "insertItem") return new List()
  return kind === "appendEntry" || kind === "setHistory" ? new Stream() : mismatch()
}

export const isEmptyCollection = (value: Value): boolean =>
  typeof value !== "string" && value.type !== "string" && value.type !== "stream" && value.size === 0

const valueOf = <Type extends TypeName>({ value }: Entry, type: Type): ValueTypes[Type] =>
  typeOf(value) === type ? value as ValueTypes[Type] : mismatch()

const setString = (entry: Entry, value: ValueTypes["string"]): Change => {
  const before = valueOf(entry, "string")
  entry.value = value
  return [value.length - before.length, () => entry.value = before]
}

const patchString = (entry: Entry, offset: number, bytes: Bytes): Change => {
  const value = valueOf(entry, "string")
  const end = offset + bytes.length
  if (end > maxStringBytes) mismatch()
  if (typeof value !== "string") return [Math.max(end - value.length, 0), value.write(offset, bytes)]
  if (Math.max(end, value.length) < mutableFromLength) {
    return setString(entry, [value.slice(0, offset).padEnd(offset, "\0"), bytes, value.slice(end)].join(""))
  }
  const mutable = new MutableString(value)
  mutable.write(offset, bytes)
  return setString(entry, mutable)
}

const setField = (hash: Hash, field: Bytes, value: Bytes | undefined): Change => {
  const before = hash.get(field)
  if (value === undefined) return [-sizeOfField(field, before ?? mismatch()), hash.delete(field)]
  return [before === undefined ? sizeOfField(field, value) : value.length - before.length, hash.set(field, value)]
}

const setMember = (set: MemberSet, member: Bytes, isMember: boolean): Change => {
  if (set.has(member) === isMember) mismatch()
  return isMember ? [sizeOfMember(member), set.set(member, true)] : [-sizeOfMember(member), set.delete(member)]
}

const reorder = ({ order }: SortedSet, removed: Scored | undefined, added: Scored | undefined): void => {
  if (removed !== undefined) order.removeSorted(removed, ranksBefore)
  if (added !== undefined) order.insertSorted(added, ranksBefore)
}

const setScore = (set: SortedSet, member: Bytes, score: number | undefined): Change => {
  const { size } = set
  const before = set.get(member)
  const after = score === undefined ? undefined : { member: before?.member ?? member, score }
  if (before === undefined && after === undefined) mismatch()
  const undo = after === undefined ? set.delete(member) : set.set(member, after)
  reorder(set, before, after)
  return [(set.size - size) * sizeOfScored(member), () => {
    undo()
    reorder(set, after, before)
  }]
}

const insertItem = (list: List, index: number, item: Bytes): Change => {
  if (index > list.size) mismatch()
  list.insert(index, item)
  return [sizeOfItem(item), () => list.remove(index, 1)]
}

const remove = <Item>(
  list: ChunkedList<Item>,
  index: number,
  count: number,
  sizeOf: (item: Item) => number
): Change => {
  if (index + count > list.size) mismatch()
  const removed = list.remove(index, count)
  const bytes = removed.reduce((sum, item) => sum + sizeOf(item), 0)
  return [-bytes, () => removed.forEach((item, i) => list.insert(index + i, item))]
}

const appendEntry = (stream: Stream, entry: StreamEntry): Change => {
  const { history, size } = stream
  if (entry.id <= history.lastId) mismatch()
  stream.insert(size, entry)
  stream.history = { lastId: entry.id, maxDeletedId: history.maxDeletedId, added: history.added + 1 }
  return [sizeOfEntry(entry), () => {
    stream.remove(size, 1)
    stream.history = history
  }]
}

const setHistory = (stream: Stream, history: StreamHistory): Change => {
  const before = stream.history
  if (history.lastId < (stream.at(stream.size - 1)?.id ?? 0n)) mismatch()
  stream.history = history
  return [0, () => stream.history = before]
}

export const changeValue = (entry: Entry, effect: ValueEffect): Change => {
  switch (effect[0]) {
    case "setString":
      return setString(entry, effect[2])
    case "patchString":
      return patchString(entry, effect[2], effect[3])
    case "setField":
    case "deleteField":
      return setField(valueOf(entry, "hash"), effect[2], effect[3])
    case "addMember":
    case "deleteMember":
      return setMember(valueOf(entry, "set"), effect[2], effect[0] === "addMember")
    case "setScore":
    case "deleteScore":
      return setScore(valueOf(entry, "zset"), effect[2], effect[3])
    case "insertItem":
      return insertItem(valueOf(entry, "list"), effect[2], effect[3])
    case "removeItems":
      return remove(valueOf(entry, "list"), effect[2], effect[3], sizeOfItem)
    case "appendEntry":
      return appendEntry(valueOf(entry, "stream"), { id: effect[2], fields: effect[3] })
    case "removeEntries":
      return remove<StreamEntry>(valueOf(entry, "stream"), effect[2], effect[3], sizeOfEntry)
    case "setHistory":
      return setHistory(valueOf(entry, "stream"), { lastId: effect[2], maxDeletedId: effect[3], added: effect[4] })
  }
}
