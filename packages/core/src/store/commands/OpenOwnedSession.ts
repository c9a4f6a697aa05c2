/** Opens a client's session that belongs to a credential. Payload: length of the owner u16, owner. */
import { Schema } from "effect"
import type { CommandOf } from "../../domain/Command.ts"
import { LeaseOwner } from "../../domain/Lease.ts"
import { recordHeaderBytes } from "../../domain/LogEntry.ts"
import { after } from "../../domain/Position.ts"
import { newRecord } from "../../formats/RecordHeader.ts"
import { putSized, readSized, sizedBytes } from "../../formats/TokenCodec.ts"
import { type Definition, ordinary } from "./Definition.ts"
import { nothing } from "./KeyValue.ts"

const isOwner = Schema.is(LeaseOwner)

export const openOwnedSession: Definition<CommandOf<"OpenOwnedSession">> = {
  ...ordinary,

  encode: ({ owner }) => {
    const record = newRecord(sizedBytes(owner))
    putSized(record, recordHeaderBytes, owner)
    return record
  },

  read: (reader) => {
    const owner = readSized(reader)
    if (!isOwner(owner)) reader.reject("not an owner")
    return { _tag: "OpenOwnedSession", owner }
  },

  apply: (_view, { revision }, { owner }, { applied, sessions, tables }) => {
    const session = sessions.open(after(applied), null)
    tables.sessionOwners.add(session, owner)
    return nothing({ _tag: "SessionOpened", revision, session })
  },

  featureOf: () => "tokens"
}
