/** The steps by which an index is filled or dropped. Each is a part of one command, and takes at most `most` keys. */
import { encodeText } from "../../../domain/Bytes.ts"
import type { Key } from "../../../domain/Entry.ts"
import { maxIndexStep } from "../../../domain/indexes/Definition.ts"
import { toCopyKey, toCopyText } from "../../../domain/indexes/Layout.ts"
import type { ByteReader } from "../../../formats/ByteReader.ts"
import type { Scan } from "../../../ports/StateStore.ts"
import { type EntryPlan, type IndexSource, planFilling } from "../../indexes/EntryPlan.ts"
import { addEntryEvents, findPlan, PreparedPlan, toKeys } from "../../indexes/Planning.ts"
import { rowWork } from "../../keys/Work.ts"
import { detached } from "../../tables/Attachment.ts"
import type { Index } from "../../tables/Indexes.ts"
import {
  type Applied,
  type Change,
  deleteEvent,
  type KeyValueView,
  nextRevision,
  putEvent,
  type StoreCounters
} from "../KeyValue.ts"
import type { Prepared, PreparedSource } from "../Prepared.ts"
import { RangeSearch, takeFirst } from "../RangeSearch.ts"

/** The keys of one step, so that it takes about one turn of the node that proposes it. */
export const chooseStep = (turnWork: number): number => Math.min(maxIndexStep, Math.ceil(turnWork / (8 * rowWork)))

export const readStep = (reader: ByteReader): number => {
  const most = reader.u16()
  if (most === 0 || most > maxIndexStep) reader.reject("not a step of an index")
  return most
}

export const scanPrefix = (prefix: string, from: string | null = null): ReadonlyArray<Scan> => [
  { prefix, from, to: null, reverse: false, keysOnly: true }
]

/** Sets the copy of the definition to its present state. */
export const putCopy = (source: IndexSource, counters: StoreCounters, index: Index): Change => {
  const [key, value] = [toCopyKey(index) as Key, encodeText(toCopyText(index.id, index.state))]
  return putEvent(counters, counters.revision, 0, key, value, detached, source.metadata(key) ?? null)
}

const findRecords = (view: KeyValueView, { cursor, prefix }: Index, most: number): ReadonlyArray<Key> =>
  toKeys(takeFirst(view, scanPrefix(prefix, cursor), most + 1))

export const prepareFilling = (source: PreparedSource, index: Index, most: number): Prepared =>
  new PreparedPlan(
    source,
    new RangeSearch(source, scanPrefix(index.prefix, index.cursor), most),
    (view) => planFilling(source, index, findRecords(view, index, most).slice(0, most))
  )

/** Indexes the next records. `index` need not be in the table yet. */
export const fill = (
  view: KeyValueView,
  counters: StoreCounters,
  source: IndexSource,
  index: Index,
  most: number
): Applied => {
  const keys = findRecords(view, index, most)
  const plan = findPlan(view, planFilling(source, index, keys.slice(0, most))) as EntryPlan
  const next: Index = {
    ...index,
    state: plan.taken === keys.length ? "ready" : "filling",
    cursor: keys[plan.taken] ?? "",
    filled: index.filled + plan.taken,
    duplicates: index.duplicates + plan.duplicates.length,
    overlong: index.overlong + plan.overlong.length
  }
  const hasNewState = source.tables.indexes.find(index.id)?.state !== next.state
  source.tables.indexes.put(next)
  if (hasNewState || plan.added.length > 0) nextRevision(counters)
  const events = addEntryEvents(counters, hasNewState ? [putCopy(source, counters, next)] : [], plan)
  return { outcome: { _tag: "Done", revision: counters.revision }, events }
}

/** Deletes the next entries of an index that is being dropped. Its definition goes with the last ones. */
export const clear = (
  view: KeyValueView,
  counters: StoreCounters,
  source: IndexSource,
  index: Index,
  most: number
): Applied => {
  const entries = takeFirst(view, scanPrefix(index.base), most + 1)
  const revision = nextRevision(counters)
  const isLast = entries.length <= most
  if (isLast) source.tables.indexes.remove(index.id)
  const copy = isLast ? [deleteEvent(counters, revision, 0, source.metadata(toCopyKey(index) as Key)!)] : []
  const events = addEntryEvents(counters, copy, { added: [], removed: entries.slice(0, most) })
  return { outcome: { _tag: "Done", revision }, events }
}
