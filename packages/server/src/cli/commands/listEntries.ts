/** Reading a range of any size, or its beginning. */
import type { ClientError, DistKvClient } from "@distkv/client"
import type { EntriesOptions, Entry, ServiceError } from "@distkv/core"
import { retryStep, type StepRetry } from "@distkv/core/internal"
import { Effect, Option, Stream } from "effect"
import { clientOptions } from "../Connection.ts"
import type { EndpointFlags } from "../Flags.ts"

/** The number of entries per request. */
const pageEntries = 1000

type Store = typeof DistKvClient.Service
type Range = EntriesOptions & Pick<StepRetry, "timeout">
type Entries = Stream.Stream<Entry, ClientError | ServiceError>

/** The first entries of a range, or all of them, at one revision. */
export const listEntries = Effect.fnUntraced(function*(
  endpoints: EndpointFlags,
  range: Range,
  limit: number | undefined
) {
  const { DistKvClient, readRange } = yield* Effect.promise(() => import("@distkv/client"))
  const options = yield* clientOptions(endpoints)
  const store = yield* DistKvClient.make(options)
  if (limit !== undefined) return readPages(store, range, limit)
  let hasBegun = false
  return readRange(options, range).pipe(
    Stream.map((entry) => {
      hasBegun = true
      return entry
    }),
    // Nodes of the first release only send pages. The pages begin at the first entry, so it must not be printed yet.
    Stream.catchTag(
      "InvalidRequest",
      (refusal): Entries => hasBegun ? Stream.fail(refusal) : readPages(store, range, Number.POSITIVE_INFINITY)
    )
  )
})

interface Position {
  readonly after?: string | undefined
  /** The revision of the first page; null if the cluster cannot read the past. */
  readonly atRevision?: number | null | undefined
  readonly left: number
}

/**
 * All pages have the revision of the first one. As long as a member runs the first release, each page shows the entries
 * as they are when it is read.
 */
const readPages = (store: Store, range: Range, limit: number): Entries =>
  Stream.paginate({ left: limit }, ({ after, atRevision, left }: Position) =>
    Effect.gen(function*() {
      const options = { ...range, ...(after === undefined ? {} : { after }), limit: Math.min(left, pageEntries) }
      const same = typeof atRevision === "number"
        ? yield* retryStep(store.list({ ...options, atRevision }), range).pipe(
          Effect.catchTags({ InvalidRequest: () => Effect.succeed(null), DeadlineExceeded: () => Effect.succeed(null) })
        )
        : null
      const { entries, more, revision } = same ?? (yield* retryStep(store.list(options), range))
      const rest = {
        after: entries.at(-1)?.key,
        atRevision: same !== null || atRevision === undefined ? revision : null,
        left: left - entries.length
      }
      return [entries, more && rest.left > 0 ? Option.some(rest) : Option.none()] as const
    }))
