/**
 * Advances the counter of `tables/LeaseMarks.ts`, marks leases, and clears marks.
 *
 * Payload: milliseconds u64, then the leases to mark and those to clear, each as count u16 and ids u64.
 */
import { putU16, putU64 } from "../../../domain/Bytes.ts"
import type { CommandOf } from "../../../domain/Command.ts"
import { type LeaseId, maxLeasesAtOnce } from "../../../domain/Lease.ts"
import { recordHeaderBytes } from "../../../domain/LogEntry.ts"
import type { ByteReader } from "../../../formats/ByteReader.ts"
import { newRecord } from "../../../formats/RecordHeader.ts"
import { type Definition, internal } from "../Definition.ts"
import { nothing } from "../KeyValue.ts"

const putIds = (record: Uint8Array, start: number, ids: ReadonlyArray<LeaseId>): number =>
  ids.reduce((at, id) => putU64(record, at, id), putU16(record, start, ids.length))

const readIds = (reader: ByteReader): ReadonlyArray<LeaseId> => {
  const count = reader.u16()
  if (count > maxLeasesAtOnce) reader.reject("too many leases")
  const ids = Array.from({ length: Math.min(count, maxLeasesAtOnce) }, () => reader.u64() as LeaseId)
  if (ids.some((id) => id === 0)) reader.reject("not a lease")
  return ids
}

export const markLeases: Definition<CommandOf<"MarkLeases">> = {
  ...internal,

  encode: ({ cleared, marked, servedMs }) => {
    const record = newRecord(12 + 8 * (marked.length + cleared.length))
    putIds(record, putIds(record, putU64(record, recordHeaderBytes, servedMs), marked), cleared)
    return record
  },

  read: (reader) => ({ _tag: "MarkLeases", servedMs: reader.u64(), marked: readIds(reader), cleared: readIds(reader) }),

  apply: (_view, { revision }, { cleared, marked, servedMs }, { leases, tables: { leaseMarks } }) => {
    leaseMarks.advance(servedMs)
    for (const id of marked) if (leases.find(id) !== undefined) leaseMarks.mark(id)
    for (const id of cleared) leaseMarks.clear(id)
    return nothing({ _tag: "Done", revision })
  },

  freesSpace: true
}
