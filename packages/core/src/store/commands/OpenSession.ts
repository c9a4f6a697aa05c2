/**
 * Opens a session (thesis §6.3): a client's, or the one session of a member. Opening a member's session again for the
 * same start of its process returns the present one.
 *
 * Payload: form u8 (0 a client's, 1 a member's), u8 0, [length of the member's id u16, run u64, id].
 */
import { Schema } from "effect"
import { putText, putU16, putU64, utf8Length } from "../../domain/Bytes.ts"
import type { CommandOf, SessionOwner } from "../../domain/Command.ts"
import { NodeId } from "../../domain/Identity.ts"
import { recordHeaderBytes } from "../../domain/LogEntry.ts"
import { sharesSessions } from "../../domain/LogRules.ts"
import { findMember, sessionNumber } from "../../domain/Membership.ts"
import { after, type SessionId } from "../../domain/Position.ts"
import type { ByteReader } from "../../formats/ByteReader.ts"
import { newRecord } from "../../formats/RecordHeader.ts"
import { type ClusterState, type Definition, ordinary } from "./Definition.ts"
import { nothing } from "./KeyValue.ts"

const clientForm = 0
const memberForm = 1

const isNodeId = Schema.is(NodeId)

const readOwner = (reader: ByteReader): SessionOwner | null => {
  const form = reader.u8()
  reader.flags(0)
  if (form === clientForm) return null
  if (form !== memberForm) reader.reject("an unknown form of session")
  const length = reader.u16()
  const run = reader.u64()
  const member = reader.text(length)
  if (!isNodeId(member)) reader.reject("not a node id")
  return { member: member as NodeId, run }
}

/** Opens a client's session by the entry that is being applied. */
export const openClientSession = (
  { applied, membership, sessions, tables }: ClusterState,
  credential: string | null
): SessionId =>
  sessions.openClient(
    after(applied),
    credential,
    sharesSessions(membership) ? tables.tokens.isRevoked : null,
    sessionNumber(membership, after(applied))
  )

export const openSession: Definition<CommandOf<"OpenSession">> = {
  ...ordinary,

  encode: ({ owner }) => {
    const idLength = owner === null ? 0 : utf8Length(owner.member)
    const record = newRecord(owner === null ? 2 : 12 + idLength)
    record[recordHeaderBytes] = owner === null ? clientForm : memberForm
    record[recordHeaderBytes + 1] = 0
    if (owner === null) return record
    let at = putU16(record, recordHeaderBytes + 2, idLength)
    at = putU64(record, at, owner.run)
    putText(record, at, owner.member, idLength)
    return record
  },

  read: (reader) => ({ _tag: "OpenSession", owner: readOwner(reader) }),

  apply: (_view, { revision }, { owner }, cluster) => {
    const { applied, membership, sessions } = cluster
    if (owner !== null && findMember(membership, owner.member) === undefined) {
      return nothing({ _tag: "SessionExpired", revision })
    }
    const session = owner === null
      ? openClientSession(cluster, null)
      : sessions.openMember(after(applied), owner, sessionNumber(membership, after(applied)))
    return nothing({ _tag: "SessionOpened", revision, session })
  }
}
