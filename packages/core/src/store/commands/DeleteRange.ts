/**
 * Deletes all entries of a range at one revision, or with a limit the first ones in key order. Without a limit, a range
 * of more than `maxDeleteRange` entries is refused. The keys of indexes are left out, but the entries of the deleted
 * records count.
 *
 * Payload: form u8 (0 prefix, 1 between, 2 all), flags u8 (1 from, 2 to, 4 limited), [limit u16],
 * [lengths of the texts u16], texts.
 */
import { getU16, putText, putU16 } from "../../domain/Bytes.ts"
import { type CommandOf, type KeyRange, maxDeleteRange } from "../../domain/Command.ts"
import type { Entry } from "../../domain/Entry.ts"
import { recordHeaderBytes } from "../../domain/LogEntry.ts"
import { closesIndexKeys } from "../../domain/LogRules.ts"
import type { ByteReader } from "../../formats/ByteReader.ts"
import { newRecord } from "../../formats/RecordHeader.ts"
import type { Scan } from "../../ports/StateStore.ts"
import { findOpenParts } from "../indexes/ClosedKeys.ts"
import { type IndexSource, planDeletes } from "../indexes/EntryPlan.ts"
import { addEntryEvents, type BeginPlan, findPlan, toKeys, withPlan } from "../indexes/Planning.ts"
import { type Definition, ordinary } from "./Definition.ts"
import { deleteEvent, type KeyValueView, nextRevision, nothing } from "./KeyValue.ts"
import { RangeSearch, takeFirst } from "./RangeSearch.ts"
import { boundBytes, keyBytes, readBound, readKey } from "./Texts.ts"

const prefixForm = 0
const betweenForm = 1
const allForm = 2

const hasFrom = 1
const hasTo = 2
const limited = 4

/** A scan of the keys in a range, without values. An empty or inverted range has none. */
export const rangeOf = (range: KeyRange): Scan => {
  switch (range._tag) {
    case "Prefix":
      return { ...allKeys, prefix: range.prefix }
    case "Between":
      return { ...allKeys, from: range.from, to: range.to }
    case "All":
      return allKeys
  }
}

const allKeys: Scan = { from: null, to: null, prefix: null, reverse: false, keysOnly: true }

const formOf = { Prefix: prefixForm, Between: betweenForm, All: allForm } as const

const readRange = (reader: ByteReader, form: number, flags: number): KeyRange => {
  switch (form) {
    case prefixForm:
      return { _tag: "Prefix", prefix: readKey(reader, (flags & hasFrom) === 0 ? 0 : reader.u16()) }
    case betweenForm: {
      const fromLength = (flags & hasFrom) === 0 ? null : reader.u16()
      const toLength = (flags & hasTo) === 0 ? null : reader.u16()
      return { _tag: "Between", from: readBound(reader, fromLength), to: readBound(reader, toLength) }
    }
    default:
      if (form !== allForm) reader.reject("an unknown form of range")
      return { _tag: "All" }
  }
}

type DeleteRange = CommandOf<"DeleteRange">

const findScans = ({ membership }: IndexSource, { range }: DeleteRange): ReadonlyArray<Scan> =>
  findOpenParts(rangeOf(range), closesIndexKeys(membership))

/** One more than may be deleted shows that the range has more. */
const findEntries = (view: KeyValueView, source: IndexSource, command: DeleteRange): ReadonlyArray<Entry> =>
  takeFirst(view, findScans(source, command), (command.limit ?? maxDeleteRange) + 1)

const beginPlan = (source: IndexSource, { limit }: DeleteRange, found: ReadonlyArray<Entry>): ReturnType<BeginPlan> =>
  source.tables.indexes.mostPerKey === 0 || found.length > maxDeleteRange && limit === undefined
    ? null
    : planDeletes(source, toKeys(found.slice(0, limit)), limit !== undefined)

export const deleteRange: Definition<DeleteRange> = {
  ...ordinary,

  encode: ({ limit, range }) => {
    const from = range._tag === "Prefix" ? range.prefix : range._tag === "Between" ? range.from : null
    const to = range._tag === "Between" ? range.to : null
    const fromLength = from === null ? 0 : range._tag === "Prefix" ? keyBytes(from) : boundBytes(from)
    const toLength = to === null ? 0 : boundBytes(to)
    if (limit !== undefined && !(limit >= 1 && limit <= maxDeleteRange)) throw new RangeError("not a limit")
    const numberBytes = (limit === undefined ? 0 : 2) + (from === null ? 0 : 2) + (to === null ? 0 : 2)
    const record = newRecord(2 + numberBytes + fromLength + toLength)
    let at = recordHeaderBytes
    record[at++] = formOf[range._tag]
    record[at++] = (from === null ? 0 : hasFrom) | (to === null ? 0 : hasTo) | (limit === undefined ? 0 : limited)
    if (limit !== undefined) at = putU16(record, at, limit)
    if (from !== null) at = putU16(record, at, fromLength)
    if (to !== null) at = putU16(record, at, toLength)
    if (from !== null) at = putText(record, at, from, fromLength)
    if (to !== null) putText(record, at, to, toLength)
    return record
  },

  read: (reader) => {
    const form = reader.u8()
    const texts = form === prefixForm ? hasFrom : form === betweenForm ? hasFrom | hasTo : 0
    const flags = reader.flags(texts | limited)
    if ((flags & limited) === 0) return { _tag: "DeleteRange", range: readRange(reader, form, flags) }
    const limit = reader.u16()
    if (limit === 0 || limit > maxDeleteRange) reader.reject("not a limit")
    return { _tag: "DeleteRange", range: readRange(reader, form, flags), limit }
  },

  guessChanges: (record) =>
    (record[recordHeaderBytes + 1]! & limited) === 0 ? 1 : getU16(record, recordHeaderBytes + 2),

  prepare: (command, source) =>
    withPlan(
      source,
      new RangeSearch(source, findScans(source, command), command.limit ?? maxDeleteRange),
      (view) => beginPlan(source, command, findEntries(view, source, command))
    ),

  apply: (view, counters, command, cluster) => {
    const found = findEntries(view, cluster, command)
    if (found.length > maxDeleteRange && command.limit === undefined) {
      return nothing({ _tag: "TooManyEntries", revision: counters.revision, limit: maxDeleteRange })
    }
    if (found.length === 0) return nothing({ _tag: "Deleted", revision: counters.revision, deleted: 0 })
    const plan = findPlan(view, beginPlan(cluster, command, found))
    if (plan?._tag === "IndexRefused") return nothing(plan)
    const revision = nextRevision(counters)
    const events = found.slice(0, plan?.taken ?? command.limit)
      .map((entry, position) => deleteEvent(counters, revision, position, entry))
    return {
      outcome: { _tag: events.length < found.length ? "DeletedFirst" : "Deleted", revision, deleted: events.length },
      events: addEntryEvents(counters, events, plan)
    }
  },

  mayChange: () => true,
  freesSpace: true
}
