/** Deletes one key. Payload: flags u8 (1 guarded, 2 previous), u8 0, key length u16, [revision u64], key. */
import { putText, putU16, putU64 } from "../../domain/Bytes.ts"
import type { CommandOf, Outcome } from "../../domain/Command.ts"
import type { Entry } from "../../domain/Entry.ts"
import { recordHeaderBytes } from "../../domain/LogEntry.ts"
import type { Revision } from "../../domain/Position.ts"
import { newRecord } from "../../formats/RecordHeader.ts"
import { planWrites } from "../indexes/EntryPlan.ts"
import { addEntryEvents, findPlan } from "../indexes/Planning.ts"
import { type Definition, ordinary } from "./Definition.ts"
import { compareFailed, deleteEvent, holds, nextRevision, nothing } from "./KeyValue.ts"
import { keyBytes, readKey } from "./Texts.ts"

const guarded = 1
const wantsPrevious = 2

export const deleteOne: Definition<CommandOf<"Delete">> = {
  ...ordinary,

  encode: ({ ifRevision, key, previous }) => {
    if (ifRevision === 0) throw new RangeError("a delete cannot be guarded by revision 0")
    const keyLength = keyBytes(key)
    const record = newRecord(4 + (ifRevision === null ? 0 : 8) + keyLength)
    let at = recordHeaderBytes
    record[at++] = (ifRevision === null ? 0 : guarded) | (previous === true ? wantsPrevious : 0)
    record[at++] = 0
    at = putU16(record, at, keyLength)
    if (ifRevision !== null) at = putU64(record, at, ifRevision)
    putText(record, at, key, keyLength)
    return record
  },

  read: (reader) => {
    const flags = reader.flags(guarded | wantsPrevious)
    reader.flags(0)
    const keyLength = reader.u16()
    const ifRevision = (flags & guarded) === 0 ? null : reader.u64() as Revision
    if (ifRevision === 0) reader.reject("a delete guarded by revision 0")
    const key = readKey(reader, keyLength)
    return (flags & wantsPrevious) === 0
      ? { _tag: "Delete", key, ifRevision }
      : { _tag: "Delete", key, ifRevision, previous: true }
  },

  apply: (view, counters, { ifRevision, key, previous }, cluster) => {
    const current = view.metadata(key) ?? null
    if (!holds(ifRevision, current)) return compareFailed(view, counters, key)
    if (current === null) return nothing(outcomeOf(counters.revision, previous === true ? null : undefined))
    const plan = cluster.tables.indexes.concerns(key)
      ? findPlan(view, planWrites(cluster, [{ entry: null, before: current }]))
      : null
    if (plan?._tag === "IndexRefused") return nothing(plan)
    const deleted = previous === true ? view.get(key) : undefined
    const revision = nextRevision(counters)
    const events = addEntryEvents(counters, [deleteEvent(counters, revision, 0, current)], plan)
    return { outcome: outcomeOf(revision, deleted, 1), events }
  },

  keyOf: ({ key }) => key,
  mayChange: ({ key }, isOne) => isOne(key),
  freesSpace: true
}

/** `previous` is undefined if the caller did not ask for it. */
const outcomeOf = (revision: Revision, previous: Entry | null | undefined, deleted = 0): Outcome =>
  previous === undefined ? { _tag: "Deleted", revision, deleted } : { _tag: "Deleted", revision, deleted, previous }
