/**
 * Sets one key.
 *
 * Payload, integers little-endian, in square brackets what a flag announces: flags u8 (1 guarded, 2 previous,
 * 4 leased, 8 a time to live, 16 keeps its lease, 32 keeps its value), u8 0, key length u16, value length u32,
 * [revision u64], [lease u64], [time to live u64], key, value.
 */
import { putBytes, putText, putU16, putU32, putU64 } from "../../domain/Bytes.ts"
import type { CommandOf } from "../../domain/Command.ts"
import { type LeaseId, maxLeaseKeys, maxTtlMs } from "../../domain/Lease.ts"
import { recordHeaderBytes } from "../../domain/LogEntry.ts"
import type { Revision } from "../../domain/Position.ts"
import { newRecord } from "../../formats/RecordHeader.ts"
import type { StoredMetadata } from "../../ports/StateStore.ts"
import { planWrites } from "../indexes/EntryPlan.ts"
import { addEntryEvents, findPlan } from "../indexes/Planning.ts"
import { type Attachment, attachmentOf, detached } from "../tables/Attachment.ts"
import { type ClusterState, type Definition, ordinary } from "./Definition.ts"
import {
  type Applied,
  compareFailed,
  holds,
  type KeyValueView,
  nextRevision,
  nothing,
  putEvent,
  type StoreCounters
} from "./KeyValue.ts"
import { keyBytes, readKey } from "./Texts.ts"

type Put = CommandOf<"Put">

const guarded = 1
const wantsPrevious = 2
const leased = 4
const timed = 8
const keepsLease = 16
const keepsValue = 32
/** The flags of the options that decide when the key ends. */
const attached = leased | timed | keepsLease | keepsValue

const attachedFlags = ({ keepLease, keepValue, leaseId, ttl }: Put): number =>
  (leaseId === null ? 0 : leased) | (ttl === undefined ? 0 : timed) | (keepLease === true ? keepsLease : 0) |
  (keepValue === true ? keepsValue : 0)

export const put: Definition<Put> = {
  ...ordinary,

  encode: (command) => {
    const { ifRevision, key, leaseId, previous, ttl, value } = command
    const keyLength = keyBytes(key)
    const flags = attachedFlags(command)
    const guardBytes = ifRevision === null ? 0 : 8
    const attachedBytes = (leaseId === null ? 0 : 8) + (ttl === undefined ? 0 : 8)
    const record = newRecord(8 + guardBytes + attachedBytes + keyLength + value.length)
    let at = recordHeaderBytes
    record[at++] = (guardBytes && guarded) | flags | (previous ? wantsPrevious : 0)
    record[at++] = 0
    at = putU16(record, at, keyLength)
    at = putU32(record, at, value.length)
    if (ifRevision !== null) at = putU64(record, at, ifRevision)
    if (leaseId !== null) at = putU64(record, at, leaseId)
    if (ttl !== undefined) at = putU64(record, at, ttl)
    at = putText(record, at, key, keyLength)
    putBytes(record, at, value)
    return record
  },

  read: (reader) => {
    const flags = reader.flags(guarded | wantsPrevious | attached)
    reader.flags(0)
    const keyLength = reader.u16()
    const valueLength = reader.u32()
    const ifRevision = (flags & guarded) === 0 ? null : reader.u64() as Revision
    const leaseId = (flags & leased) === 0 ? null : reader.u64() as LeaseId
    if (leaseId === 0) reader.reject("not a lease")
    const ttl = (flags & timed) === 0 ? undefined : reader.u64()
    if (ttl === 0 || (ttl !== undefined && ttl > maxTtlMs)) reader.reject("not a time to live")
    const key = readKey(reader, keyLength)
    const value = reader.view(valueLength)
    const command: Put = { _tag: "Put", key, value, ifRevision, previous: (flags & wantsPrevious) !== 0, leaseId }
    return (flags & attached) === 0 ? command : {
      ...command,
      ...(ttl !== undefined && { ttl }),
      ...((flags & keepsLease) !== 0 && { keepLease: true }),
      ...((flags & keepsValue) !== 0 && { keepValue: true })
    }
  },

  apply: (view, counters, command, cluster) => {
    const current = view.metadata(command.key) ?? null
    if (!holds(command.ifRevision, current)) return compareFailed(view, counters, command.key)
    return attachedFlags(command) === 0
      ? set(view, counters, command, command.value, detached, current, cluster)
      : setAttached(view, counters, command, current, cluster)
  },

  isForwardable: ({ value }, maxValueBytes) => value.length <= maxValueBytes,
  keyOf: ({ key }) => key,
  mayChange: ({ key }, isOne) => isOne(key),
  needsClock: (record) => (record[recordHeaderBytes]! & timed) !== 0
}

const set = (
  view: KeyValueView,
  counters: StoreCounters,
  { key, previous: wanted }: Put,
  value: Uint8Array,
  attachment: Attachment,
  current: StoredMetadata | null,
  cluster: ClusterState
): Applied => {
  const plan = cluster.tables.indexes.concerns(key)
    ? findPlan(view, planWrites(cluster, [{ entry: { key, value, leaseId: attachment.leaseId }, before: current }]))
    : null
  if (plan?._tag === "IndexRefused") return nothing(plan)
  const previous = wanted && current !== null ? view.get(key) ?? null : null
  const revision = nextRevision(counters)
  const events = addEntryEvents(counters, [putEvent(counters, revision, 0, key, value, attachment, current)], plan)
  return { outcome: { _tag: "Put", revision, created: current === null, previous }, events }
}

const setAttached = (
  view: KeyValueView,
  counters: StoreCounters,
  command: Put,
  current: StoredMetadata | null,
  cluster: ClusterState
): Applied => {
  const { revision } = counters
  const attachment = attachmentOf(command, current, cluster)
  switch (attachment) {
    case "CompareFailed":
      return compareFailed(view, counters, command.key)
    case "LeaseNotFound":
      return nothing({ _tag: attachment, revision })
    case "TooManyEntries":
      return nothing({ _tag: attachment, revision, limit: maxLeaseKeys })
  }
  const value = command.keepValue === true ? view.get(command.key)!.value : command.value
  return set(view, counters, command, value, attachment, current, cluster)
}
