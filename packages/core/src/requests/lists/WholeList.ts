/** A list without `limit` and `after` has the whole range at one revision, or fails. It is put together from pages. */
import { Effect, Predicate } from "effect"
import type { AtRevision, DistKv, ListOptions, ListResult } from "../../DistKv.ts"
import { type Compacted, DeadlineExceeded, InvalidRequest, type ReadError } from "../../DistKvError.ts"
import { maxListed } from "../../domain/Txn.ts"
import { now } from "../now.ts"
import { deadlineOf } from "../Requests.ts"

export const maxWholeBytes: number = 32 * 1024 * 1024

/** A loop over pages begins with an `after` that is undefined, so its name counts. */
export const asksForAll = (options: { readonly limit?: number | undefined } | undefined): boolean =>
  options === undefined || (Predicate.isObject(options) && options.limit === undefined && !("after" in options))

/** For a protocol, whose lists are always pages. */
export const askForPage = <Options extends object>(options: Options | undefined): Options =>
  ({ after: undefined, ...options }) as Options

export const tooLongToList = (): InvalidRequest =>
  new InvalidRequest({
    message: `a list without a limit returns all of at most ${maxListed} entries and ${maxWholeBytes} bytes, and ` +
      "this one has more. Pass limit and after to read pages, or read keys or records with entries"
  })

/** Returns all pages. `readNext` must read at the revision of the first. */
export const readRest = Effect.fnUntraced(function*<Page extends Pick<ListResult, "entries" | "more">, E>(
  first: Page,
  readNext: (last: Page) => Effect.Effect<Page, E>
): Effect.fn.Return<ReadonlyArray<Page>, E | InvalidRequest> {
  const pages = [first]
  for (let [page, entries, bytes] = [first, 0, 0];; pages.push(page = yield* readNext(page))) {
    entries += page.entries.length
    for (const { key, value } of page.entries) bytes += key.length + value.length
    if (entries + Number(page.more) > maxListed || bytes > maxWholeBytes) return yield* tooLongToList()
    if (!page.more) return pages
  }
})

/** The same as one page. `readAfter` gets the last key. */
export const completePage = <Page extends Pick<ListResult, "entries" | "more">, E>(
  first: Page,
  readAfter: (after: string) => Effect.Effect<Pick<ListResult, "entries" | "more">, E>
): Effect.Effect<Page, E | InvalidRequest> =>
  !first.more ? Effect.succeed(first) : Effect.map(
    readRest<Pick<ListResult, "entries" | "more">, E>(first, ({ entries }) => readAfter(entries.at(-1)!.key)),
    (pages) => ({ ...first, entries: pages.flatMap(({ entries }) => entries), more: false })
  )

/** Unless the caller has chosen the revision, a read starts over if that leaves the history. Its timeout ends that. */
export const retryCompacted = <A, E extends { readonly _tag: string }>(
  read: Effect.Effect<A, E>,
  { atRevision }: AtRevision
): Effect.Effect<A, E> =>
  atRevision === undefined ? Effect.retry(read, { while: ({ _tag }) => _tag === "Compacted" }) : read

type List = (options: ListOptions & AtRevision) => Effect.Effect<ListResult, ReadError | Compacted>

/** Reads the pages of a range at `atRevision`, which the node that answers may have to wait for. */
export const listAt =
  (list: List, range: ListOptions, atRevision: number, deadline: number) =>
  (after: string | undefined): Effect.Effect<ListResult, ReadError | Compacted> =>
    Effect.flatMap(
      timeLeft(deadline),
      (timeout) =>
        list({ ...range, count: false, after, limit: maxListed, atRevision, minRevision: atRevision, timeout })
    )

const timeLeft = (deadline: number): Effect.Effect<number, DeadlineExceeded> =>
  Effect.flatMap(now, (at) =>
    at < deadline
      ? Effect.succeed(Math.max(1, Math.floor(deadline - at)))
      : new DeadlineExceeded({ message: "until its timeout, the list could not read its range at one revision" }))

/** The later pages are read at a revision, which shows the keys whose time has passed. */
const hideEnded = (page: ListResult): ListResult => ({
  ...page,
  entries: page.entries.filter(({ expiresInMs }) => expiresInMs !== 0)
})

export const withWholeLists = (list: List): DistKv["Service"]["list"] =>
  ((options: ListOptions & AtRevision = {}) => {
    if (!asksForAll(options)) return list(options)
    const total = deadlineOf("list", options)
    if (total instanceof InvalidRequest) return Effect.fail(total)
    return Effect.flatMap(now, (start) => {
      const read = timeLeft(start + total).pipe(
        Effect.flatMap((timeout) => list({ ...options, limit: maxListed, timeout })),
        Effect.flatMap((page) => completePage(page, listAt(list, options, page.revision, start + total)))
      )
      const isStale = options.consistency === "stale" && options.atRevision === undefined
      return retryCompacted(isStale ? Effect.map(read, hideEnded) : read, options)
    })
  }) as DistKv["Service"]["list"]
