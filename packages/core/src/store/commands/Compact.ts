/** Drops the events up to a revision for a caller, who is told if that is not possible. Payload: the revision (u64). */
import { putU64 } from "../../domain/Bytes.ts"
import type { CommandOf } from "../../domain/Command.ts"
import { recordHeaderBytes } from "../../domain/LogEntry.ts"
import type { Revision } from "../../domain/Position.ts"
import { newRecord } from "../../formats/RecordHeader.ts"
import { cutTo } from "./CutHistory.ts"
import { type Definition, ordinary } from "./Definition.ts"
import { nothing } from "./KeyValue.ts"

export const compact: Definition<CommandOf<"Compact">> = {
  ...ordinary,

  encode: ({ revision }) => {
    const record = newRecord(8)
    putU64(record, recordHeaderBytes, revision)
    return record
  },

  read: (reader) => ({ _tag: "Compact", revision: reader.u64() as Revision }),

  apply: (view, counters, command) => {
    const { compactRevision, revision } = counters
    if (command.revision > revision) return nothing({ _tag: "Future", revision })
    if (command.revision <= compactRevision) return nothing({ _tag: "Compacted", revision, compactRevision })
    cutTo(view, counters, command.revision)
    return nothing({ _tag: "Done", revision })
  },

  freesSpace: true
}
