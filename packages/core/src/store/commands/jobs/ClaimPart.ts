/**
 * The claim of a txn in its record, as a part like those of `TxnParts.ts`. Its kind is the number of keys in `after`.
 * Flags: the rule for suspects in two bits, and 4 for `sole`. Numbers: lease or 0, limit, time, `maxRunning`. Texts:
 * queue, claimant, and the keys of `after`.
 */
import {
  type JobClaim,
  maxClaimedJobs,
  maxCursors,
  maxRunningLimit,
  SuspectRule
} from "../../../domain/calls/JobClaim.ts"
import type { LeaseId } from "../../../domain/Lease.ts"
import type { ByteReader } from "../../../formats/ByteReader.ts"
import { keyBytes, readKey } from "../Texts.ts"
import type { Part } from "../TxnParts.ts"

const ruleBits = 3
const soleBit = 4

export const partOfClaim = (claim: JobClaim): Part => ({
  kind: claim.after.length,
  flags: SuspectRule.literals.indexOf(claim.suspects) | (claim.sole ? soleBit : 0),
  numbers: [claim.lease ?? 0, claim.limit, claim.now, claim.maxRunning],
  texts: [claim.queue, claim.claimant, ...claim.after].map((text) => ({ text, bytes: keyBytes(text) })),
  value: null
})

export const readClaim = (reader: ByteReader): JobClaim => {
  const cursors = reader.u8()
  const flags = reader.flags(ruleBits | soleBit)
  const suspects = SuspectRule.literals[flags & ruleBits]
  const lease = reader.u64()
  const limit = reader.u64()
  const now = reader.u64()
  const maxRunning = reader.u64()
  if (cursors > maxCursors || suspects === undefined || limit > maxClaimedJobs || maxRunning > maxRunningLimit) {
    reader.reject("not a claim of jobs")
  }
  const queueLength = reader.u16()
  const claimantLength = reader.u16()
  const cursorLengths: Array<number> = []
  for (let i = 0; i < cursors; i++) cursorLengths.push(reader.u16())
  const queue = readKey(reader, queueLength)
  const claimant = readKey(reader, claimantLength)
  const after = cursorLengths.map((length) => readKey(reader, length))
  return {
    queue,
    lease: lease === 0 ? null : lease as LeaseId,
    limit,
    now,
    maxRunning,
    suspects: suspects ?? "stop",
    sole: (flags & soleBit) !== 0,
    claimant,
    after
  }
}
