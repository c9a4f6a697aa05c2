/**
 * The sizes of a txn's reads of the past: measuring them, and their place at the end of its record.
 *
 * Not every replica can read the past, so these reads cannot be counted when the txn is applied. The past does not
 * change, so the node that proposes the txn counts them, and every replica adds that to its own count.
 *
 * Layout: `from` u64, `to` u64, then for each branch: entries u32, bytes u32.
 */
import { putU32, putU64 } from "../../domain/Bytes.ts"
import type { CommandOf } from "../../domain/Command.ts"
import type { Revision } from "../../domain/Position.ts"
import { type PastReadSizes, readsPast, type TxnOperation } from "../../domain/Txn.ts"
import type { ByteReader } from "../../formats/ByteReader.ts"
import type { RangeSource } from "../keys/RangeAt.ts"
import { TxnRun } from "./TxnRun.ts"

export const sizesBytes = 32

export const putSizes = (record: Uint8Array, at: number, { from, otherwise, to, whenHeld }: PastReadSizes): void => {
  at = putU64(record, putU64(record, at, from), to)
  for (const { bytes, entries } of [whenHeld, otherwise]) at = putU32(record, putU32(record, at, entries), bytes)
}

export const readSizes = (reader: ByteReader): PastReadSizes => ({
  from: reader.u64() as Revision,
  to: reader.u64() as Revision,
  whenHeld: { entries: reader.u32(), bytes: reader.u32() },
  otherwise: { entries: reader.u32(), bytes: reader.u32() }
})

/**
 * Prepares to measure both branches, on a source that can read the revisions `from` to `to`. The returned function
 * continues until the source's `work` has reached `most`, and returns the sizes once they are known.
 *
 * The count of a branch stops beyond a limit, or at a revision that cannot be read. Both refuse the branch if it is
 * taken.
 */
export const measurePastReads = (
  source: RangeSource,
  txn: CommandOf<"GuardedTxn">,
  from: Revision,
  to: Revision
): (most: number) => PastReadSizes | null => {
  const begin = (branch: ReadonlyArray<TxnOperation>): TxnRun =>
    new TxnRun(
      source,
      { _tag: "GuardedTxn", guards: [], whenHeld: branch.filter(readsPast), otherwise: [] },
      { at: to, revision: to, readableFrom: from, tables: null }
    )
  const [whenHeld, otherwise] = [begin(txn.whenHeld), begin(txn.otherwise)]
  return (most) =>
    whenHeld.goOn(most) === null || otherwise.goOn(most) === null
      ? null
      : { from, to, whenHeld: whenHeld.size, otherwise: otherwise.size }
}
