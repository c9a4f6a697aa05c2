/** Removes a token. Payload: length of its name u16, name. */
import type { CommandOf } from "../../domain/Command.ts"
import { recordHeaderBytes } from "../../domain/LogEntry.ts"
import { isTokenName } from "../../domain/Token.ts"
import { newRecord } from "../../formats/RecordHeader.ts"
import { putSized, readSized, sizedBytes } from "../../formats/TokenCodec.ts"
import { type Definition, ordinary } from "./Definition.ts"
import { nothing } from "./KeyValue.ts"

export const revokeToken: Definition<CommandOf<"RevokeToken">> = {
  ...ordinary,

  encode: ({ name }) => {
    const record = newRecord(sizedBytes(name))
    putSized(record, recordHeaderBytes, name)
    return record
  },

  read: (reader) => {
    const name = readSized(reader)
    if (!isTokenName(name)) reader.reject("not the name of a token")
    return { _tag: "RevokeToken", name }
  },

  apply: (_view, { revision }, { name }, { tables: { tokens }, tokenChanges }) => {
    if (!tokens.revoke(name)) return nothing({ _tag: "Deleted", revision, deleted: 0 })
    tokenChanges.applied()
    return nothing({ _tag: "Deleted", revision, deleted: 1 })
  },

  // The token may be the one that has filled the disk.
  freesSpace: true
}
