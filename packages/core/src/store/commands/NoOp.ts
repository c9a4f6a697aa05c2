/** Does nothing. A new leader commits one first, to learn which entries are committed (thesis §6.4). No payload. */
import type { CommandOf } from "../../domain/Command.ts"
import { newRecord } from "../../formats/RecordHeader.ts"
import { type Definition, internal } from "./Definition.ts"
import { nothing } from "./KeyValue.ts"

const command: CommandOf<"NoOp"> = { _tag: "NoOp" }

export const noOp: Definition<CommandOf<"NoOp">> = {
  ...internal,
  encode: () => newRecord(0),
  read: () => command,
  apply: (_view, counters) => nothing({ _tag: "Done", revision: counters.revision })
}
