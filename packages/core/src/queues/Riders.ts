/** The settlements that wait to share the txn of their queue's next claim. */
import { Deferred, Effect } from "effect"
import { countValueBytes, maxSharedBytes, type Write } from "./SharedTxns.ts"

export interface Rider {
  readonly write: Write
  /** False if the write has to be sent without a claim. */
  readonly isDone: Deferred.Deferred<boolean>
}

/** Only the first answer to a rider counts. */
export const answerRiders = (riders: ReadonlyArray<Rider>, isDone: boolean): void => {
  for (const rider of riders) Deferred.doneUnsafe(rider.isDone, Effect.succeed(isDone))
}

/** Returns the first riders that fit into so many operations, and sends the others away. */
export const boardRiders = (riders: ReadonlyArray<Rider>, room: number): ReadonlyArray<Rider> => {
  let operations = 0
  let bytes = 0
  const fitting = riders.filter(({ write }) =>
    (operations += write.then.length) <= room && (bytes += countValueBytes(write)) <= maxSharedBytes
  )
  answerRiders(riders.slice(fitting.length), false)
  return fitting
}
