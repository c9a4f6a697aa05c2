/**
 * The first index of each recent term: table 5. With it, two nodes can compare histories that their logs no longer hold
 * (`raft/rules/LostEntries.ts`).
 *
 * It has rows from level 5 on, so the oldest one may name an index in the middle of its term. Each row is under its
 * term: version u8, index u64.
 */
import { allocate, putU64 } from "../../domain/Bytes.ts"
import { type LogId, type LogIndex, maxTermStarts, type SessionId, type Term } from "../../domain/Position.ts"
import { putSessionKey, sessionKeyBytes, type SessionRow } from "../../domain/SessionRow.ts"
import { ByteReader } from "../../formats/ByteReader.ts"
import type { Fingerprint } from "./Fingerprint.ts"
import { numberIn, type RowTable, tableSpan } from "./TableRow.ts"

const rowVersion = 1
const block = 5 * tableSpan

export class TermStarts implements RowTable {
  private readonly starts: Array<LogId> = []
  /** The new first index of each changed term; null if the term was dropped. */
  private readonly changed = new Map<Term, LogIndex | null>()
  private readonly fingerprint: Fingerprint

  constructor(fingerprint: Fingerprint) {
    this.fingerprint = fingerprint
  }

  /** Oldest first. No term is missing between the first of them and the last applied entry. */
  get all(): ReadonlyArray<LogId> {
    return this.starts
  }

  /** Records the applied entry, if it is the first of its term here. */
  note(term: Term, index: LogIndex): void {
    if (this.starts.at(-1)?.term === term) return
    this.starts.push({ term, index })
    this.changed.set(term, index)
    if (this.starts.length > maxTermStarts) this.changed.set(this.starts.shift()!.term, null)
    this.fingerprint.add(term, index)
  }

  takeRows(): ReadonlyArray<SessionRow> {
    const rows = Array.from(this.changed, ([term, index]): SessionRow => {
      const session = term as number as SessionId
      return { session, block, bytes: index === null ? null : encode(session, index) }
    })
    this.changed.clear()
    return rows
  }

  load(row: Uint8Array): string | null {
    const reader = new ByteReader(row, sessionKeyBytes)
    if (reader.u8() !== rowVersion) reader.reject("another version")
    const index = reader.u64() as LogIndex
    if (index <= (this.starts.at(-1)?.index ?? 0)) reader.reject("a term that begins before an earlier one")
    this.starts.push({ term: numberIn(row, 0) as Term, index })
    reader.end()
    return reader.flaw
  }

  loaded(): void {}
}

const encode = (term: SessionId, index: LogIndex): Uint8Array => {
  const bytes = allocate(sessionKeyBytes + 9)
  bytes[putSessionKey(bytes, term, block)] = rowVersion
  putU64(bytes, sessionKeyBytes + 1, index)
  return bytes
}
