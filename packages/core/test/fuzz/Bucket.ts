/** Fuzzes the records of a bucket. One that is read must be written and read again as the same. */
import { decodeRecord, encodeRecord, headOfEpoch, withBase } from "@distkv/backup/internal/testing"
import assert from "node:assert/strict"
import { LogEntryFields } from "../../src/domain/LogEntry.ts"
import { commandIn, entryOf } from "../../src/store/Commands.ts"
import { clusterId } from "../store/Machine.ts"
import { mendChecksum, sample, splitParts } from "./Records.ts"

export const fuzz = (input: Buffer): boolean => {
  const bytes = Buffer.from(input)
  for (const entry of splitParts(bytes.subarray(8)).slice(1)) mendChecksum(entry)
  mendChecksum(bytes)
  const record = decodeRecord(bytes)
  if (typeof record === "string") return false
  for (const entry of record.entries) commandIn(entry.record)
  const written = encodeRecord(record.link, record.entries)
  const again = decodeRecord(written)
  assert.ok(typeof again !== "string")
  assert.deepEqual(encodeRecord(again.link, again.entries), written)
  return true
}

export const listSeeds = (): ReadonlyArray<Uint8Array> => {
  const first = headOfEpoch(null, clusterId, 30_000, 0)
  const mark = { at: 5, index: 3, revision: 2 }
  const base = { folder: "0000000000000001-ab", parts: 1, bytes: 9, checksum: 7, index: 3, from: 1 }
  const later = { ...withBase(first, base, mark), marks: [mark], ancestors: [clusterId] }
  return [encodeRecord(later, []), ...sample(LogEntryFields, 100).map((entry) => encodeRecord(first, [entryOf(entry)]))]
}
