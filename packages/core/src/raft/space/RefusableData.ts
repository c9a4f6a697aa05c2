/** Recognises the writes that are refused before the store is full, by what they store. */
import type { TxnOperation } from "../../domain/Txn.ts"
import { hasCacheMark } from "../../formats/CacheMark.ts"
import { splitReadyKey } from "../../formats/JobKeys.ts"
import { makeQueueKeys } from "../../formats/JobRecord.ts"
import { decodeCommand } from "../../store/Commands.ts"

export type RefusableData = "cache entries" | "new jobs"

/** A new job has a payload and a `ready` entry. The run of a schedule is due at the time 0, and does not count. */
const addsJob = (setKeys: ReadonlyArray<string>): boolean =>
  setKeys.some((key) => {
    const ready = splitReadyKey(key)
    return ready !== undefined && Number(ready.due) > 0 &&
      setKeys.includes(makeQueueKeys(ready.base).element + ready.id)
  })

/** Such a txn settles or postpones a job. It must pass even if it adds jobs too, or the backlog could not drain. */
const removesReadyEntry = (operation: TxnOperation): boolean =>
  operation._tag === "Delete" && splitReadyKey(operation.key) !== undefined

/** Returns null for all other writes. The record must be valid. */
export const findRefusableData = (record: Uint8Array): RefusableData | null => {
  const command = decodeCommand(record)
  if (command._tag === "Put") return hasCacheMark(command.value) ? "cache entries" : null
  if (command._tag !== "GuardedTxn") return null
  const operations = [...command.whenHeld, ...command.otherwise]
  if (operations.some(removesReadyEntry)) return null
  const sets = operations.filter((operation) => operation._tag === "Set")
  if (sets.some(({ value }) => hasCacheMark(value))) return "cache entries"
  return addsJob(sets.map(({ key }) => key)) ? "new jobs" : null
}
