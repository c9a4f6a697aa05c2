/** Deleting a range of any size. */
import type { ClientError, DistKvClient } from "@distkv/client"
import type { DeleteRangeOptions, DeleteRangeResult } from "@distkv/core"
import { retryStep, type StepRetry } from "@distkv/core/internal"
import { Effect } from "effect"
import { PartlyDone } from "../ExitStatus.ts"

/** The number of entries per log command. The nodes can do other work between two commands. */
const stepEntries = 2000

type Store = DistKvClient["Service"]
type Range = DeleteRangeOptions & Pick<StepRetry, "timeout">
/** Gets the number of deleted entries, and whether the next step waits because of `Overloaded`. */
type Progress = (deleted: number, isWaiting: boolean) => void

/**
 * Deletes all entries of a range: at one revision if one command suffices, otherwise in steps from the first key on.
 * The timeout applies to each step.
 */
export const deleteAll = (
  store: Store,
  range: Range,
  progress: Progress
): Effect.Effect<DeleteRangeResult, ClientError | PartlyDone> =>
  Effect.catchTag(
    retryStep(store.deleteRange(range), { timeout: range.timeout, onWait: () => progress(0, true) }),
    "InvalidRequest",
    () => deleteInSteps(store, range, progress)
  )

const deleteInSteps = Effect.fnUntraced(function*(
  store: Store,
  range: Range,
  progress: Progress
): Effect.fn.Return<DeleteRangeResult, ClientError | PartlyDone> {
  let deleted = 0
  const retry = { timeout: range.timeout, onWait: () => progress(deleted, true) }
  while (true) {
    const step = yield* Effect.mapError(
      retryStep(store.deleteRange({ ...range, limit: stepEntries }), retry),
      (failure) =>
        deleted === 0 ? failure : new PartlyDone({
          failure,
          progress: `${deleted} keys were already deleted; run the same command again to delete the rest`,
          counts: { deleted },
          earlier: "stored"
        })
    )
    deleted += step.deleted
    if (step.more !== true) return { revision: step.revision, deleted }
    progress(deleted, false)
  }
})
