/** Deleting a range of any size. */
import type { ClientError, DistKvClient } from "@distkv/client"
import { type DeleteRangeOptions, type DeleteRangeResult, InvalidRequest } from "@distkv/core"
import { Effect } from "effect"
import { PartlyDone } from "../ExitStatus.ts"

/** The number of entries per log command. The nodes can do other work between two commands. */
const stepEntries = 2000

type Store = DistKvClient["Service"]

/**
 * Deletes all entries of a range: at one revision if one command suffices, otherwise in steps from the first key on.
 * `progress` gets the number of deleted entries.
 */
export const deleteAll = (
  store: Store,
  range: DeleteRangeOptions,
  progress: (deleted: number) => void
): Effect.Effect<DeleteRangeResult, ClientError | PartlyDone> =>
  Effect.catchTag(
    store.deleteRange(range),
    "InvalidRequest",
    (refusal) =>
      Effect.mapError(deleteInSteps(store, range, progress), (failure) =>
        // Older members cannot delete a part of a range.
        failure._tag === "InvalidRequest"
          ? new InvalidRequest({ message: `${refusal.message}. Deleting them in steps failed too: ${failure.message}` })
          : failure)
  )

const deleteInSteps = Effect.fnUntraced(function*(
  store: Store,
  range: DeleteRangeOptions,
  progress: (deleted: number) => void
): Effect.fn.Return<DeleteRangeResult, ClientError | PartlyDone> {
  let deleted = 0
  while (true) {
    const step = yield* Effect.mapError(
      store.deleteRange({ ...range, limit: stepEntries }),
      (failure) => deleted === 0 ? failure : new PartlyDone({ deleted, failure })
    )
    deleted += step.deleted
    if (step.more !== true) return { revision: step.revision, deleted }
    progress(deleted)
  }
})
