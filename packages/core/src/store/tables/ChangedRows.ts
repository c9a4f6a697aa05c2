/** The rows of a store as they would be after a checkpoint, without reading them all into memory. */
import { compareBytes } from "../../domain/Bytes.ts"
import { sessionKey, sessionKeyBytes, type SessionRow } from "../../domain/SessionRow.ts"

/** `stored` and the result are in the order of their keys. Of several changes of one row, the last one counts. */
export function* applyRowChanges(
  stored: Iterable<Uint8Array>,
  changes: ReadonlyArray<SessionRow>
): Generator<Uint8Array, void> {
  const last = new Map(changes.map((row) => [`${row.session} ${row.block}`, row]))
  // The next change is at the end.
  const left = Array.from(last.values(), ({ block, bytes, session }) => ({ key: sessionKey(session, block), bytes }))
    .sort((a, b) => compareBytes(b.key, a.key))
  for (const row of stored) {
    const key = row.subarray(0, sessionKeyBytes)
    let isReplaced = false
    while (left.length > 0 && compareBytes(left.at(-1)!.key, key) <= 0) {
      const change = left.pop()!
      isReplaced = compareBytes(change.key, key) === 0
      if (change.bytes !== null) yield change.bytes
    }
    if (!isReplaced) yield row
  }
  for (const { bytes } of left.toReversed()) if (bytes !== null) yield bytes
}
