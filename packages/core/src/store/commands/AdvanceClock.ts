/**
 * Advances the store's clock, and deletes keys whose time is over. They are deleted at one revision.
 *
 * Payload: term u64, milliseconds u64, the most keys to delete u16.
 */
import { putU16, putU64 } from "../../domain/Bytes.ts"
import { type CommandOf, maxDeleteRange } from "../../domain/Command.ts"
import { recordHeaderBytes } from "../../domain/LogEntry.ts"
import type { Term } from "../../domain/Position.ts"
import { newRecord } from "../../formats/RecordHeader.ts"
import { type EntryPlan, planDeletes } from "../indexes/EntryPlan.ts"
import { addEntryEvents, findPlan, withPlan } from "../indexes/Planning.ts"
import { type Definition, internal } from "./Definition.ts"
import { KeyPrefetch } from "./KeyPrefetch.ts"
import { deleteKeys } from "./KeyValue.ts"

export const advanceClock: Definition<CommandOf<"AdvanceClock">> = {
  ...internal,

  encode: ({ most, ms, term }) => {
    const record = newRecord(18)
    putU16(record, putU64(record, putU64(record, recordHeaderBytes, term), ms), most)
    return record
  },

  read: (reader) => {
    const term = reader.u64() as Term
    const ms = reader.u64()
    const most = reader.u16()
    if (most > maxDeleteRange) reader.reject("too many keys")
    return { _tag: "AdvanceClock", term, ms, most }
  },

  prepare: ({ most, ms }, source) =>
    withPlan(
      source,
      new KeyPrefetch(source, source.ends.readDue(ms, most), () => source.ends.due(ms, most)),
      // The clock never goes back, so `apply` finds the same keys.
      () => planDeletes(source, source.ends.due(Math.max(ms, source.leases.clock.ms), most), true)
    ),

  apply: (view, counters, { most, ms, term }, cluster) => {
    const { ends, leases, tables } = cluster
    leases.advance({ term, ms })
    const due = ends.due(leases.clock.ms, most)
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
