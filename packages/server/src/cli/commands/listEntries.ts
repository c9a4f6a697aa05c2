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
  const entries: Entries = limit === undefined
    ? readRange(options, range)
    : readPages(yield* DistKvClient.make(options), range, limit)
  return entries
})

interface Position {
  readonly after?: string
  /** The revision of the first page. */
  readonly atRevision?: number
  readonly left: number
}

/** All pages have the revision of the first one. */
const readPages = (store: Store, range: Range, limit: number): Entries =>
  Stream.paginate({ left: limit }, ({ left, ...position }: Position) =>
    Effect.gen(function*() {
      const page = store.list({ ...range, ...position, limit: Math.min(left, pageEntries) })
      const { entries, more, revision } = yield* retryStep(page, range)
      const after = entries.at(-1)?.key
      const goesOn = more && after !== undefined && left > entries.length
      const rest = goesOn ? Option.some({ after, atRevision: revision, left: left - entries.length }) : Option.none()
      return [entries, rest] as const
    }))
