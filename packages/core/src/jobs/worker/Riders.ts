/** The settlements that wait to share the txn of their queue's next claim. */
import { Deferred, Effect } from "effect"
import type { Op } from "../../Txn.ts"
import { countValueBytes, isSummable, maxSharedBytes, type Write } from "../SharedTxns.ts"

export interface Rider {
  readonly write: Write
  /** False if the write has to be sent without a claim. */
  readonly isDone: Deferred.Deferred<boolean>
}

/** Only the first answer to a rider counts. */
export const answerRiders = (riders: ReadonlyArray<Rider>, isDone: boolean): void => {
  for (const rider of riders) Deferred.doneUnsafe(rider.isDone, Effect.succeed(isDone))
}

/** Null for a range. */
const findKey = (op: Op): string | null => "set" in op ? op.set.key : "delete" in op ? op.delete.key : null

/** Returns the riders that fit into so many operations and cannot conflict, and sends the others away. */
export const boardRiders = (riders: ReadonlyArray<Rider>, room: number): ReadonlyArray<Rider> => {
  const left = { operations: room, bytes: maxSharedBytes }
  const changes = new Map<string | null, Op>()
  const mayJoin = (op: Op): boolean => {
    const key = findKey(op)
    const other = changes.get(key)
    return key !== null && (other === undefined || (isSummable(op) && isSummable(other)))
  }
  return riders.filter((rider) => {
    const { then } = rider.write
    const bytes = countValueBytes(rider.write)
    if (then.length > left.operations || bytes > left.bytes || !then.every(mayJoin)) {
      answerRiders([rider], false)
      return false
    }
    left.operations -= then.length
    left.bytes -= bytes
    for (const op of then) changes.set(findKey(op), op)
    return true
  })
}
