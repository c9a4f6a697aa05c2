/** Deleting any number of entries. */
import { type DistKv, maxDeleteRange, type WriteError } from "@distkv/core"
import { retryStep, withSeveralCommits } from "@distkv/core/internal"
import { Effect } from "effect"

/** Deletes all entries below a prefix. Each commit deletes up to 10,000 of them. */
export const deletePrefix = (kv: DistKv["Service"], prefix: string): Effect.Effect<void, WriteError> =>
  withSeveralCommits(kv, (noting) =>
    retryStep(noting.deleteRange({ prefix, limit: maxDeleteRange })).pipe(
      Effect.repeat({ while: ({ more }) => more === true }),
      Effect.asVoid
    ))
