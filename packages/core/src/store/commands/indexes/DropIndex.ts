/**
 * Begins to drop an index: writes no longer maintain it, lookups fail, and the leader deletes its entries in steps.
 *
 * Payload: id u64, the length of the prefix u16, and the prefix. The caller's rights were checked for that prefix.
 */
import { putU64 } from "../../../domain/Bytes.ts"
import type { CommandOf } from "../../../domain/Command.ts"
import { recordHeaderBytes } from "../../../domain/LogEntry.ts"
import { putSized, readSizedKey, sizedBytes } from "../../../formats/IndexSpecCodec.ts"
import { newRecord } from "../../../formats/RecordHeader.ts"
import type { Index } from "../../tables/Indexes.ts"
import { type Definition, ordinary } from "../Definition.ts"
import { nextRevision, nothing } from "../KeyValue.ts"
import { putCopy } from "./IndexSteps.ts"

export const dropIndex: Definition<CommandOf<"DropIndex">> = {
  ...ordinary,

  encode: ({ id, prefix }) => {
    const record = newRecord(8 + sizedBytes(prefix))
    putSized(record, putU64(record, recordHeaderBytes, id), prefix)
    return record
  },

  read: (reader) => ({ _tag: "DropIndex", id: reader.u64(), prefix: readSizedKey(reader) }),

  apply: (_view, counters, { id, prefix }, cluster) => {
    const index = cluster.tables.indexes.find(id)
    if (index?.prefix !== prefix || index.state === "dropping") {
      return nothing({ _tag: "Done", revision: counters.revision })
    }
    const dropping: Index = { ...index, state: "dropping" }
    cluster.tables.indexes.put(dropping)
    const revision = nextRevision(counters)
    return { outcome: { _tag: "Done", revision }, events: [putCopy(cluster, counters, dropping)] }
  },

  mayChange: () => true,
  freesSpace: true
}
