/**
 * The next step of an index that is filling, or being dropped. It does nothing if the index is in another state by now.
 *
 * Payload: the most keys u16, flags u8 (1 drops), id u64.
 */
import { getU16, putU16, putU64 } from "../../../domain/Bytes.ts"
import type { CommandOf } from "../../../domain/Command.ts"
import { recordHeaderBytes } from "../../../domain/LogEntry.ts"
import { newRecord } from "../../../formats/RecordHeader.ts"
import type { IndexSource } from "../../indexes/EntryPlan.ts"
import type { Index } from "../../tables/Indexes.ts"
import { type Definition, internal } from "../Definition.ts"
import { nothing } from "../KeyValue.ts"
import { RangeSearch } from "../RangeSearch.ts"
import { clear, fill, prepareFilling, readStep, scanPrefix } from "./IndexSteps.ts"

type AdvanceIndex = CommandOf<"AdvanceIndex">

const findIndex = ({ tables }: IndexSource, { drops, id }: AdvanceIndex): Index | undefined => {
  const index = tables.indexes.find(id)
  return index?.state === (drops ? "dropping" : "filling") ? index : undefined
}

export const advanceIndex: Definition<AdvanceIndex> = {
  ...internal,

  encode: ({ drops, id, most }) => {
    const record = newRecord(11)
    const at = putU16(record, recordHeaderBytes, most)
    record[at] = Number(drops)
    putU64(record, at + 1, id)
    return record
  },

  read: (reader) => ({ _tag: "AdvanceIndex", most: readStep(reader), drops: reader.flags(1) === 1, id: reader.u64() }),

  guessChanges: (record) => getU16(record, recordHeaderBytes),

  prepare: (command, source) => {
    const index = findIndex(source, command)
    return index === undefined || command.drops
      ? new RangeSearch(source, index === undefined ? [] : scanPrefix(index.base), command.most)
      : prepareFilling(source, index, command.most)
  },

  apply: (view, counters, command, cluster) => {
    const index = findIndex(cluster, command)
    if (index === undefined) return nothing({ _tag: "Done", revision: counters.revision })
    return (command.drops ? clear : fill)(view, counters, cluster, index, command.most)
  },

  mayChange: () => true,
  freesSpaceWith: ({ drops }) => drops
}
