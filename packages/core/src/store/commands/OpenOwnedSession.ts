/** Opens a client's session that belongs to a credential. Payload: length of the owner u16, owner. */
import { Schema } from "effect"
import type { CommandOf } from "../../domain/Command.ts"
import { LeaseOwner } from "../../domain/Lease.ts"
import { recordHeaderBytes } from "../../domain/LogEntry.ts"
import { newRecord } from "../../formats/RecordHeader.ts"
import { putSized, readSized, sizedBytes } from "../../formats/TokenCodec.ts"
import { type Definition, ordinary } from "./Definition.ts"
import { nothing } from "./KeyValue.ts"
import { openClientSession } from "./OpenSession.ts"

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

  apply: (_view, { revision }, { owner }, cluster) => {
    const session = openClientSession(cluster, owner)
    cluster.tables.sessionOwners.add(session, owner)
    return nothing({ _tag: "SessionOpened", revision, session })
  }
}
