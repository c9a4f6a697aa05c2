/**
 * Advances the store's clock, and deletes keys whose time is over. They are deleted at one revision.
 *
 * Payload: term u64, milliseconds u64, the most keys to delete u16, then any named keys: length u16, key.
 */
import { putText, putU16, putU64 } from "../../domain/Bytes.ts"
import { type CommandOf, maxDeleteRange, maxNamedKeys } from "../../domain/Command.ts"
import { compareKeys, type Key } from "../../domain/Entry.ts"
import { recordHeaderBytes } from "../../domain/LogEntry.ts"
import type { Term } from "../../domain/Position.ts"
import { newRecord } from "../../formats/RecordHeader.ts"
import { type EntryPlan, planDeletes } from "../indexes/EntryPlan.ts"
import { addEntryEvents, findPlan, withPlan } from "../indexes/Planning.ts"
import { type ClusterState, type Definition, internal } from "./Definition.ts"
import { KeyPrefetch } from "./KeyPrefetch.ts"
import { deleteKeys } from "./KeyValue.ts"
import { keyBytes, readKey } from "./Texts.ts"

type AdvanceClock = CommandOf<"AdvanceClock">

/** The keys that the command deletes, in order. The clock never goes back, so they are the same once it is advanced. */
const findDue = (
  { ends, leases, metadata }: Pick<ClusterState, "ends" | "leases" | "metadata">,
  { keys, most, ms }: AdvanceClock
): ReadonlyArray<Key> => {
  const now = Math.max(ms, leases.clock.ms)
  if (keys === undefined) return ends.due(now, most)
  const hasEnded = (key: Key): boolean => {
    const entry = metadata(key)
    return entry !== undefined && (ends.timeOf(key, entry.modRevision)?.until ?? Number.POSITIVE_INFINITY) <= now
  }
  return [...new Set(keys)].filter(hasEnded).sort(compareKeys).slice(0, most)
}

export const advanceClock: Definition<AdvanceClock> = {
  ...internal,

  encode: ({ keys = [], most, ms, term }) => {
    if (keys.length > maxNamedKeys) throw new RangeError(`more than ${maxNamedKeys} keys`)
    const lengths = keys.map(keyBytes)
    const record = newRecord(lengths.reduce((sum, length) => sum + 2 + length, 18))
    let at = putU16(record, putU64(record, putU64(record, recordHeaderBytes, term), ms), most)
    keys.forEach((key, i) => at = putText(record, putU16(record, at, lengths[i]!), key, lengths[i]!))
    return record
  },

  read: (reader) => {
    const term = reader.u64() as Term
    const ms = reader.u64()
    const most = reader.u16()
    const keys: Array<Key> = []
    while (reader.left > 0 && reader.flaw === null) keys.push(readKey(reader, reader.u16()))
    if (most > maxDeleteRange || keys.length > maxNamedKeys) reader.reject("too many keys")
    return { _tag: "AdvanceClock", term, ms, most, ...(keys.length > 0 && { keys }) }
  },

  prepare: (command, source) => {
    const { keys, most, ms } = command
    const prefetch = keys === undefined
      ? new KeyPrefetch(source, source.ends.readDue(ms, most), () => source.ends.due(ms, most))
      : new KeyPrefetch(source, [].values(), () => keys)
    return withPlan(source, prefetch, () => planDeletes(source, findDue(source, command), true))
  },

  apply: (view, counters, command, cluster) => {
    const { leases, tables } = cluster
    leases.advance(command)
    const due = findDue(cluster, command)
    const plan = tables.indexes.mostPerKey === 0 ? null : findPlan(view, planDeletes(cluster, due, true)) as EntryPlan
    const events = deleteKeys(view, counters, due.slice(0, plan?.taken), true)
    return {
      outcome: { _tag: "Deleted", revision: counters.revision, deleted: events.length },
      events: addEntryEvents(counters, events, plan)
    }
  },

  mayChange: ({ most }) => most > 0,
  freesSpace: true
}
