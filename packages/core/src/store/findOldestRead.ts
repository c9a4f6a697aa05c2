import { commandKind } from "../domain/Command.ts"
import { kindOf } from "../formats/RecordHeader.ts"
import { decodeCommand } from "./Commands.ts"

/** The oldest revision on which the changes of a record depend; infinite if they depend on none. */
export const findOldestRead = (record: Uint8Array): number => {
  const command = kindOf(record) === commandKind.GuardedTxn ? decodeCommand(record) : null
  if (command?._tag !== "GuardedTxn") return Infinity
  const operations = [...command.whenHeld, ...command.otherwise]
  const isRead = operations.every((one) => "at" in one) && command.grant === undefined && command.claim === undefined
  return isRead ? Infinity : Math.min(...operations.map((one) => "at" in one ? one.at ?? Infinity : Infinity))
}
