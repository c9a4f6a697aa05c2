/** Adds a token, unless its name is taken or there are too many. The payload is the token. */
import type { CommandOf } from "../../domain/Command.ts"
import { recordHeaderBytes } from "../../domain/LogEntry.ts"
import { isSeal, maxTokens } from "../../domain/Token.ts"
import { newRecord } from "../../formats/RecordHeader.ts"
import { putToken, readToken, tokenBytes } from "../../formats/TokenCodec.ts"
import { type Definition, ordinary } from "./Definition.ts"
import { nothing } from "./KeyValue.ts"

export const createToken: Definition<CommandOf<"CreateToken">> = {
  ...ordinary,

  encode: ({ token }) => {
    const record = newRecord(tokenBytes(token))
    putToken(record, recordHeaderBytes, token)
    return record
  },

  read: (reader) => ({ _tag: "CreateToken", token: readToken(reader) }),

  apply: (_view, { revision }, { token }, { applied, tables: { tokens }, tokenChanges }) => {
    if (tokens.count >= maxTokens) return nothing({ _tag: "TooManyEntries", revision, limit: maxTokens })
    if (!tokens.create(applied + 1, token)) return nothing({ _tag: "CompareFailed", revision, current: null })
    tokenChanges.applied()
    return nothing({ _tag: "Done", revision })
  },

  // A revocation needs the seal, and must work on a full disk.
  freesSpaceWith: ({ token }) => isSeal(token)
}
