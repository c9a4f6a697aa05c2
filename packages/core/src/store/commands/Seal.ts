/**
 * Settles the outcome of the session and sequence in its record. It has no payload and is never executed:
 * `store/ExactlyOnce.ts` answers it from the session.
 */
import type { CommandOf } from "../../domain/Command.ts"
import { newRecord } from "../../formats/RecordHeader.ts"
import { type Definition, ordinary } from "./Definition.ts"
import { nothing } from "./KeyValue.ts"

const command: CommandOf<"Seal"> = { _tag: "Seal" }

export const seal: Definition<CommandOf<"Seal">> = {
  ...ordinary,
  encode: () => newRecord(0),
  read: () => command,
  apply: (_view, counters) => nothing({ _tag: "Done", revision: counters.revision }),
  isForwardable: (_command, _maxValueBytes, session) => session !== 0
}
