/** The optional parts of a storage, and the laws that need them. */
import type { StateStore } from "@distkv/core"
import { withoutHistoryMember } from "@distkv/core/internal/simulator"
import { distKvWatchLaws } from "../laws/DistKvWatchLaws.ts"
import type { OptionalPart } from "./ContractTest.ts"

export type StoragePart =
  | "past"
  | "eventsUnsafe"
  | "past.copyAt"
  | "past.countUnsafe"
  | "expiry"
  | "spaceLeft"
  | "space"
  | "discard"
  | "sizeUnsafe"
  | "checkpointMemoryBytes"
  | "diskWaitMs"
  | "damageRecord"
  | "damageEntry"

const part = (member: unknown, consequence: string): OptionalPart => ({ isPresent: member != null, consequence })

export const findStorageParts = (
  state: StateStore["Service"],
  others: Partial<Record<"spaceLeft" | "damageRecord" | "damageEntry", unknown>>
): Record<StoragePart, OptionalPart> => ({
  "past": part(state.past, withoutHistoryMember.past),
  "eventsUnsafe": part(state.eventsUnsafe, withoutHistoryMember.eventsUnsafe),
  "past.copyAt": part(state.past?.copyAt, "a compaction can end a long scan at an earlier revision"),
  "past.countUnsafe": part(state.past?.countUnsafe, "a count scans its range"),
  "expiry": part(state.expiry, "the node keeps all keys with a TTL or lease in memory"),
  "spaceLeft": part(others.spaceLeft, "a full disk stops the node, which would otherwise refuse writes in time"),
  "space": part(state.space, "the node does not check whether a checkpoint or snapshot fits on its disk"),
  "discard": part(state.discard, "a follower needs room for a snapshot beside its old state"),
  "sizeUnsafe": part(state.sizeUnsafe, "the metrics lack the size of the state"),
  "checkpointMemoryBytes": part(state.checkpointMemoryBytes, "only checkpointBytes limits the memory of a checkpoint"),
  "diskWaitMs": part(state.diskWaitMs, "reads from a slow disk can delay heartbeats"),
  "damageRecord": part(others.damageRecord, "no test shows that a damaged log is noticed"),
  "damageEntry": part(others.damageEntry, "no test shows that a damaged entry is noticed")
})

/** The laws that need a part, by the beginnings of their names as `testStorage` gives them. */
const lawsByPart: Partial<Record<StoragePart, ReadonlyArray<string>>> = {
  "past": [
    "past: ",
    "service: concurrent calls each see what the one before left",
    "service: an entry has its time to live wherever it appears, and the time left while it is the present one",
    "service: a txn reads earlier revisions, and fails as a whole if one cannot be read",
    "service: a repeated write has the first answer while the entry in it can be read",
    "service: a live value keeps the last value that decodes, and reports a newer one that does not",
    "service: a collection stores JSON below its prefix, and names a value that does not fit",
    "service: several keys are read at one revision",
    "service: an empty batch reads and changes nothing",
    "service: a collection's watch and live copies report a bad value, and go on",
    "service: an entry can be read as it was at any revision",
    "service: after a compaction, the store can be read from that revision on",
    "service: a lease shows in guards, events and the past, and ends in key order",
    "service: a range can be read as it was, in pages",
    "service: a page of the past has at most 4 MiB",
    "service: all entries of a range are read at one revision, however slowly",
    "service: entries have the options of a list, without a limit",
    "service: the reads of the past in a txn that writes count against its limits, in the branch taken",
    "service: a repeated txn has the first answer as long as its history is kept, and its outcome longer",
    "service: a txn grants a lease together with its keys, or does neither",
    "service: a repeated txn that attaches has the first answer, also if it was refused",
    "service: a watch of the past begins with the revision that it names",
    "service: thousands of changes at one revision are one message",
    "service: watches that catch up together each get their own changes",
    "service: replaced values beyond 16 MiB at one revision are left out",
    "service: a watch begins after the compacted history, and outlives a compaction",
    "service: a watch that is up to date gets a change that is compacted at once"
  ],
  "eventsUnsafe": [
    "state: the history can be read in pages",
    // Whether a watch reads from the store depends on the moment of a checkpoint, so all laws with one are left out.
    ...distKvWatchLaws.map(({ name }) => `service: ${name}`),
    "service: the events of a txn are in the order of its operations, each key once",
    "service: a lease shows in guards, events and the past, and ends in key order",
    "service: a collection's watch and live copies",
    "service: watchers can tell keys whose time is over from deleted ones",
    "service: an entry has its time to live wherever it appears, and the time left while it is the present one"
  ],
  "past.copyAt": ["past: a copy of the past outlasts a cut"],
  "past.countUnsafe": ["past: a count passes"],
  "damageRecord": ["log: a damaged record"],
  "damageEntry": ["state: a damaged row", "state: a read without values may succeed"]
}

/** The parts that each of these laws needs. Throws if a law was renamed, and the table was not. */
export const findNeeds = (names: ReadonlyArray<string>): ReadonlyArray<ReadonlyArray<StoragePart>> => {
  const stale = Object.values(lawsByPart).flat().find((start) => !names.some((name) => name.startsWith(start)))
  if (stale !== undefined) throw new Error(`no law's name begins with "${stale}"`)
  const parts = Object.keys(lawsByPart) as Array<StoragePart>
  return names.map((name) => parts.filter((one) => lawsByPart[one]!.some((start) => name.startsWith(start))))
}
