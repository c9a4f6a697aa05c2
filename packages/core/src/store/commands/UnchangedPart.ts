/** The guard for an unchanged range in a txn's record: a part with a range, whose numbers are revision and count. */
import type { UnchangedGuard } from "../../domain/calls/UnchangedRange.ts"
import type { Revision } from "../../domain/Position.ts"
import { maxTxnEntries, type TxnGuard } from "../../domain/Txn.ts"
import type { ByteReader } from "../../formats/ByteReader.ts"
import { type Part, partOfGuard, rangeFlags, rangeParts, readGuard, readRange, unchangedGuard } from "./TxnParts.ts"

export const partOfAnyGuard = (guard: TxnGuard | UnchangedGuard): Part =>
  guard._tag === "Unchanged"
    ? { kind: unchangedGuard, numbers: [guard.revision, guard.count], value: null, ...rangeParts(guard.range) }
    : partOfGuard(guard)

export const readAnyGuard = (reader: ByteReader): TxnGuard | UnchangedGuard => {
  const kind = reader.u8()
  if (kind !== unchangedGuard) return readGuard(reader, kind)
  const [flags, revision, count] = [reader.flags(rangeFlags), reader.u64() as Revision, reader.u64()]
  if (count > maxTxnEntries) reader.reject("a guard for too many entries")
  return { _tag: "Unchanged", range: readRange(reader, flags), revision, count }
}
