/** Drops the events of all revisions up to and including one. Payload: the revision (u64). */
import { putU64 } from "../../domain/Bytes.ts"
import type { CommandOf } from "../../domain/Command.ts"
import { recordHeaderBytes } from "../../domain/LogEntry.ts"
import type { Revision } from "../../domain/Position.ts"
import { newRecord } from "../../formats/RecordHeader.ts"
import { historyBytesAt } from "../keys/HistoryLimits.ts"
import { type Definition, internal } from "./Definition.ts"
import { type KeyValueView, nothing, type StoreCounters } from "./KeyValue.ts"

export const cutHistory: Definition<CommandOf<"CutHistory">> = {
  ...internal,

  encode: ({ revision }) => {
    const record = newRecord(8)
    putU64(record, recordHeaderBytes, revision)
    return record
  },

  read: (reader) => ({ _tag: "CutHistory", revision: reader.u64() as Revision }),

  apply: (view, counters, command) => {
    const cut = Math.min(command.revision, counters.revision) as Revision
    if (cut > counters.compactRevision) cutTo(view, counters, cut)
    return nothing({ _tag: "Done", revision: counters.revision })
  }
}

/** Drops the events up to `cut`, which is above the compact revision and at most the present one. */
export const cutTo = (view: KeyValueView, counters: StoreCounters, cut: Revision): void => {
  counters.historyCutBytes = historyBytesAt(view.eventAt, counters.historyBytes, cut)
  counters.compactRevision = cut
}
