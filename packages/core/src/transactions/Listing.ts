/** A transaction's `list`: a page of the store at the transaction's revision, with its own writes laid over it. */
import { Effect } from "effect"
import type { ListResult } from "../DistKv.ts"
import { type Compacted, InvalidRequest, type ReadError } from "../DistKvError.ts"
import { compareKeys, type Entry, withoutValue } from "../domain/Entry.ts"
import { intersect, isWithin, type KeyInterval, keysWith } from "../domain/KeyInterval.ts"
import { maxListed } from "../domain/Txn.ts"
import { checkOptions } from "../recipes/Arguments.ts"
import { ticketsPrefix } from "../recipes/Tickets.ts"
import { pageOf } from "../requests/Requests.ts"
import type { ReadSet } from "./ReadSet.ts"
import type { RevisionReader } from "./RevisionReader.ts"
import type { TransactionListOptions } from "./TransactionCalls.ts"
import { readThrough, type Write } from "./Write.ts"

const optionNames = ["prefix", "from", "to", "after", "limit", "keysOnly", "reverse"]

/** The part of a range behind `after` and up to `last`, in the direction of reading. Null if it can have no keys. */
const cut = (
  range: KeyInterval,
  reverse: boolean,
  after: string | null,
  last: string | undefined
): KeyInterval | null =>
  intersect(
    range,
    reverse
      ? { from: last ?? "", to: after }
      : { from: after === null ? "" : `${after}\0`, to: last === undefined ? null : `${last}\0` }
  )

const toAsked = ({ from, prefix, to }: Record<"from" | "prefix" | "to", string | null>): KeyInterval =>
  prefix === null ? { from: from ?? "", to } : keysWith(prefix)

/** The range of a `list`. Null if its options are invalid. */
export const findAsked = (options: TransactionListOptions | undefined): KeyInterval | null => {
  const checked = pageOf(options)
  return checked instanceof InvalidRequest ? null : toAsked(checked.scan)
}

const overlay = Effect.fnUntracedEager(function*(
  stored: ReadonlyArray<Entry>,
  writes: ReadonlyArray<readonly [string, Write]>,
  reverse: boolean
): Effect.fn.Return<ReadonlyArray<Entry>, InvalidRequest> {
  if (writes.length === 0) return stored
  const entries = new Map<string, Entry | null>(stored.map((entry) => [entry.key, entry]))
  for (const [key, write] of writes) entries.set(key, yield* readThrough(key, entries.get(key) ?? null, write))
  return [...entries.values()].filter((entry) => entry !== null)
    .sort((a, b) => compareKeys(a.key, b.key) * (reverse ? -1 : 1))
})

/** It reads one entry beyond the page. That entry is the reason for `more`, which must be guarded like any answer. */
export const listWithWrites = Effect.fnUntraced(function*(
  reader: RevisionReader,
  reads: ReadSet,
  writes: ReadonlyArray<readonly [string, Write]>,
  options: TransactionListOptions | undefined
): Effect.fn.Return<ListResult, ReadError | Compacted> {
  yield* checkOptions(options, optionNames)
  const checked = pageOf(options)
  if (checked instanceof InvalidRequest) return yield* checked
  const { after, limit, scan: { keysOnly, reverse } } = checked
  const asked = toAsked(checked.scan)
  const wanted = limit + 1 + writes.filter(([key, write]) => write === "delete" && isWithin(asked, key)).length
  let stored: ReadonlyArray<Entry> = []
  /** Without tickets, which only the guard counts. */
  let shown = stored
  while (true) {
    const size = Math.min(maxListed, wanted - shown.length)
    const page = yield* reader.list({ ...options, after: stored.at(-1)?.key ?? options?.after, limit: size })
    stored = [...stored, ...page.entries]
    shown = stored.filter(({ key }) => !key.startsWith(ticketsPrefix))
    const fetched = cut(asked, reverse, after, page.more ? stored.at(-1)?.key : undefined)
    const visible = yield* overlay(
      shown,
      writes.filter(([key]) => fetched !== null && isWithin(fetched, key)),
      reverse
    )
    // If the store has cut its page because of the bytes, this one may be short too.
    const least = page.entries.length < size ? 1 : limit
    if (page.more && visible.length <= least) continue
    const entries = visible.slice(0, Math.min(limit, page.more ? visible.length - 1 : Infinity))
    const following = visible[entries.length]
    const more = following !== undefined
    const part = cut(asked, reverse, after, more ? entries.at(-1)?.key : undefined)
    const isOwn = writes.some(([key]) => key === following?.key)
    if (part !== null) {
      const sought = cut(asked, reverse, after, undefined)!
      reads.addPage({ asked, sought, part }, stored.map(({ key }) => key), isOwn ? undefined : following?.key)
    }
    return { ...page, entries: keysOnly ? entries.map(withoutValue) : entries, more }
  }
})
