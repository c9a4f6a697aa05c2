/**
 * The credentials that have opened write sessions: table 4. Ids of sessions can be guessed, so without it one caller
 * could use up the numbers of another. Each has a row under the session's id: version u8, length u16, owner.
 */
import { allocate } from "../../domain/Bytes.ts"
import type { SessionId } from "../../domain/Position.ts"
import { putSessionKey, sessionKeyBytes, type SessionRow } from "../../domain/SessionRow.ts"
import { ByteReader } from "../../formats/ByteReader.ts"
import { putSized, readSized, sizedBytes } from "../../formats/TokenCodec.ts"
import type { Fingerprint } from "./Fingerprint.ts"
import { numberIn, type RowTable, tableSpan } from "./TableRow.ts"
import { clientSessions, type WriteSessions } from "./WriteSessions.ts"

const rowVersion = 1
const block = 4 * tableSpan

/** At this size, the owners of sessions that have ended are dropped. */
const ownersMost = clientSessions + 512

export class SessionOwners implements RowTable {
  private readonly all = new Map<SessionId, string>()
  private readonly changed = new Set<SessionId>()
  private readonly sessions: WriteSessions
  private readonly fingerprint: Fingerprint

  constructor(sessions: WriteSessions, fingerprint: Fingerprint) {
    this.sessions = sessions
    this.fingerprint = fingerprint
  }

  find(session: SessionId): string | undefined {
    return this.all.get(session)
  }

  add(session: SessionId, owner: string): void {
    if (this.all.size >= ownersMost) this.dropEnded()
    this.all.set(session, owner)
    this.changed.add(session)
    this.fingerprint.add(session, this.all.size)
  }

  takeRows(): ReadonlyArray<SessionRow> {
    const rows = Array.from(this.changed, (session) => {
      const owner = this.all.get(session)
      return { session, block, bytes: owner === undefined ? null : encode(session, owner) }
    })
    this.changed.clear()
    return rows
  }

  load(row: Uint8Array): string | null {
    const reader = new ByteReader(row, sessionKeyBytes)
    if (reader.u8() !== rowVersion) reader.reject("another version")
    const session = numberIn(row, 0) as SessionId
    const owner = readSized(reader)
    this.all.set(session, owner)
    this.sessions.loadCredential(session, owner)
    reader.end()
    return reader.flaw
  }

  loaded(): void {}

  private dropEnded(): void {
    for (const session of this.all.keys()) {
      if (this.sessions.find(session) !== undefined) continue
      this.all.delete(session)
      this.changed.add(session)
    }
  }
}

const encode = (session: SessionId, owner: string): Uint8Array => {
  const bytes = allocate(sessionKeyBytes + 1 + sizedBytes(owner))
  bytes[putSessionKey(bytes, session, block)] = rowVersion
  putSized(bytes, sessionKeyBytes + 1, owner)
  return bytes
}
