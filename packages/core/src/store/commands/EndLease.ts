/** Ends a lease and deletes its keys at one revision, in key order. Payload: lease u64, flags u8 (1 expired). */
import { putU64 } from "../../domain/Bytes.ts"
import type { CommandOf } from "../../domain/Command.ts"
import type { LeaseId } from "../../domain/Lease.ts"
import { recordHeaderBytes } from "../../domain/LogEntry.ts"
import { newRecord } from "../../formats/RecordHeader.ts"
import { type Definition, ordinary } from "./Definition.ts"
import { KeyPrefetch } from "./KeyPrefetch.ts"
import { deleteKeys, nothing } from "./KeyValue.ts"

const hasExpired = 1

export const endLease: Definition<CommandOf<"EndLease">> = {
  ...ordinary,

  encode: ({ expired, lease }) => {
    const record = newRecord(9)
    record[putU64(record, recordHeaderBytes, lease)] = expired ? hasExpired : 0
    return record
  },

  read: (reader) => {
    const lease = reader.u64() as LeaseId
    if (lease === 0) reader.reject("not a lease")
    return { _tag: "EndLease", lease, expired: reader.flags(hasExpired) !== 0 }
  },

  prepare: ({ lease }, source) =>
    new KeyPrefetch(source, source.ends.readLease(lease), () => source.ends.keysOf(lease)),

  apply: (view, counters, { expired, lease }, { ends, leases, tables }) => {
    if (leases.find(lease) === undefined) return nothing({ _tag: "LeaseNotFound", revision: counters.revision })
    const events = deleteKeys(view, counters, ends.keysOf(lease), expired)
    leases.end(lease)
    tables.leaseMarks.clear(lease)
    return { outcome: { _tag: "Deleted", revision: counters.revision, deleted: events.length }, events }
  },

  // Only a leader decides that a lease has run out.
  isForwardable: ({ expired }) => !expired,
  mayChange: () => true,
  freesSpace: true
}
