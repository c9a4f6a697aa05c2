/**
 * Sets several keys at one revision, no key twice.
 *
 * Payload: number of guards u16 (0), of puts u16, of operations of the else branch u16 (0); then for each put: key
 * length u16, kind of operation u16 (0), value length u32, key, value.
 */
import { getU16, putBytes, putText, putU16, putU32 } from "../../domain/Bytes.ts"
import { type CommandOf, maxWideTxnOperations } from "../../domain/Command.ts"
import type { Key } from "../../domain/Entry.ts"
import { recordHeaderBytes } from "../../domain/LogEntry.ts"
import { newRecord } from "../../formats/RecordHeader.ts"
import { type IndexSource, planWrites } from "../indexes/EntryPlan.ts"
import { addEntryEvents, type BeginPlan, findPlan, toKeys, withPlan } from "../indexes/Planning.ts"
import { detached } from "../tables/Attachment.ts"
import { type Definition, ordinary } from "./Definition.ts"
import { KeyPrefetch } from "./KeyPrefetch.ts"
import { nextRevision, nothing, putEvent } from "./KeyValue.ts"
import { keyBytes, readKey } from "./Texts.ts"

const beginPlan = (source: IndexSource, { puts }: CommandOf<"Txn">): ReturnType<BeginPlan> =>
  puts.some(({ key }) => source.tables.indexes.concerns(key))
    ? planWrites(
      source,
      puts.map((put) => ({ entry: { ...put, leaseId: null }, before: source.metadata(put.key) ?? null }))
    )
    : null

export const txn: Definition<CommandOf<"Txn">> = {
  ...ordinary,

  encode: ({ puts }) => {
    const lengths = puts.map((put) => keyBytes(put.key))
    if (puts.length > maxWideTxnOperations || new Set(puts.map((put) => put.key)).size !== puts.length) {
      throw new RangeError(`not at most ${maxWideTxnOperations} different keys`)
    }
    let size = 6
    puts.forEach((put, i) => size += 8 + (lengths[i] ?? 0) + put.value.length)
    const record = newRecord(size)
    let at = putU16(record, recordHeaderBytes, 0)
    at = putU16(record, at, puts.length)
    at = putU16(record, at, 0)
    puts.forEach((put, i) => {
      const keyLength = lengths[i] ?? 0
      at = putU16(record, at, keyLength)
      at = putU16(record, at, 0)
      at = putU32(record, at, put.value.length)
      at = putText(record, at, put.key, keyLength)
      at = putBytes(record, at, put.value)
    })
    return record
  },

  read: (reader) => {
    if (reader.u16() !== 0) reader.reject("guards are not known to this version")
    const count = reader.u16()
    if (count > maxWideTxnOperations) reader.reject("too many operations")
    if (reader.u16() !== 0) reader.reject("an else branch is not known to this version")
    const puts: Array<{ readonly key: Key; readonly value: Uint8Array }> = []
    const keys = new Set<Key>()
    for (let i = 0; i < count && reader.flaw === null; i++) {
      const keyLength = reader.u16()
      if (reader.u16() !== 0) reader.reject("an unknown operation")
      const valueLength = reader.u32()
      const key = readKey(reader, keyLength)
      puts.push({ key, value: reader.view(valueLength) })
      keys.add(key)
    }
    if (keys.size !== puts.length) reader.reject("a key twice")
    return { _tag: "Txn", puts }
  },

  guessChanges: (record) => getU16(record, recordHeaderBytes + 2),

  prepare: (command, source) =>
    withPlan(
      source,
      new KeyPrefetch(source, [].values(), () => toKeys(command.puts)),
      () => beginPlan(source, command)
    ),

  apply: (view, counters, command, cluster) => {
    const { puts } = command
    if (puts.length === 0) return nothing({ _tag: "Done", revision: counters.revision })
    const plan = findPlan(view, beginPlan(cluster, command))
    if (plan?._tag === "IndexRefused") return nothing(plan)
    const revision = nextRevision(counters)
    const events = puts.map(({ key, value }, position) =>
      putEvent(counters, revision, position, key, value, detached, view.metadata(key) ?? null)
    )
    return { outcome: { _tag: "Done", revision }, events: addEntryEvents(counters, events, plan) }
  },

  isForwardable: ({ puts }, maxValueBytes) => puts.every((put) => put.value.length <= maxValueBytes),
  mayChange: ({ puts }, isOne) => puts.some(({ key }) => isOne(key))
}
