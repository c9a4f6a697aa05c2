/**
 * Turns the entries of ranges into the fields of a response, in bounded memory.
 *
 * gRPC needs the length of a message first. So a first pass measures the entries, and keeps their bytes as long as they
 * are few. Otherwise a second pass reads them again, as fast as the client takes them.
 */
import type { Entry } from "@distkv/core"
import { type Array as Arr, Effect, Stream } from "effect"
import { pieceBytes } from "../../calls/Outbox.ts"
import type { Failure } from "../../calls/Status.ts"
import { encode, measure } from "../../wire/Encode.ts"
import { type Encoded, join, smallBytes } from "../Encoded.ts"
import { hasMore, isPage, type Order, type Query, toKeyValues } from "./Query.ts"
import { maxSortedBytes, Sorter, tooMuchToSort } from "./Sorter.ts"
import type { Entries, KvCall, Source } from "./Sources.ts"

const MiB = 1024 * 1024
/** A call keeps this much of its response. */
const keptBytes = 5 * MiB
/** The same for pages. Kubernetes asks for up to 10,000 entries, and a second pass would slow it down. */
const keptPageBytes = 32 * MiB

export interface Listing {
  readonly count: number
  readonly more: boolean
  readonly fields: Encoded
}

/** The field of the entries. A put's `prev_kv` has the number of `kvs`. */
export type Field = "kvs" | "prev_kvs"

const encodeEntries = (field: Field, query: Query, entries: ReadonlyArray<Entry>): Uint8Array => {
  const kvs = toKeyValues(query, entries)
  return field === "kvs" ? encode("RangeResponse", { kvs }) : encode("DeleteRangeResponse", { prev_kvs: kvs })
}

/** Cuts entries into groups of about one piece of the connection. */
const group = (entries: Arr.NonEmptyReadonlyArray<Entry>): Arr.NonEmptyArray<Array<Entry>> => {
  const groups: Arr.NonEmptyArray<Array<Entry>> = [[]]
  let bytes = 0
  for (const entry of entries) {
    if (bytes >= pieceBytes) {
      groups.push([])
      bytes = 0
    }
    groups.at(-1)!.push(entry)
    bytes += entry.key.length + entry.value.length
  }
  return groups
}

const encodeStream = (field: Field, query: Query, entries: Entries): Stream.Stream<Uint8Array, Failure> =>
  Stream.map(Stream.rechunk(Stream.mapArray(entries, group), 1), (some) => encodeEntries(field, query, some))

let zeros = new Uint8Array(0)

/** Gives an entry whose value was not read one of the same length. */
const withLength = (entry: Entry & { readonly valueBytes?: number }): Entry => {
  const { valueBytes } = entry
  if (valueBytes === undefined) return entry
  if (zeros.length < valueBytes) zeros = new Uint8Array(2 * valueBytes)
  return { ...entry, value: zeros.subarray(0, valueBytes) }
}

/** Both fields have tags of one byte. */
const measureEntries = (query: Query, entries: ReadonlyArray<Entry>): number =>
  measure("RangeResponse", { kvs: toKeyValues(query, entries.map(withLength)) })

type Opening = Effect.Effect<Source, Failure>

/** The listings of one call, which share its memory. */
export class Lister {
  readonly #call: KvCall
  #keptBytes = 0
  #sortedBytes = 0
  #isStreaming = false

  constructor(call: KvCall) {
    this.#call = call
  }

  /** The sources have consecutive parts of the query's range, in the order of its scan. */
  list(query: Query, sources: ReadonlyArray<Opening>, field: Field): Effect.Effect<Listing, Failure> {
    return query.order === null
      ? this.#listInKeyOrder(query, sources, field)
      : this.#listSorted(query, query.order, sources, field)
  }

  #listInKeyOrder(query: Query, sources: ReadonlyArray<Opening>, field: Field): Effect.Effect<Listing, Failure> {
    const { filter, limit } = query
    const most = isPage(query) ? keptPageBytes : keptBytes
    return Effect.gen({ self: this }, function*() {
      let [length, taken] = [0, 0]
      let kept = [] as Array<Uint8Array> | null
      const { again, count, matching } = yield* scan(query, sources, (entries) => {
        const some = entries.slice(0, limit - taken)
        taken += some.length
        if (kept === null) {
          length += measureEntries(query, some)
          return null
        }
        const bytes = encodeEntries(field, query, some)
        length += bytes.length
        if (this.#keep(bytes.length, most)) {
          kept.push(bytes)
          return null
        }
        this.#release(length - bytes.length)
        kept = null
        return this.#beginStreaming()
      })
      const more = hasMore(query, count, matching)
      if (kept !== null) return { count, more, fields: join(kept) }
      const chosen = Stream.take(filter === null ? again : Stream.filter(again, filter), taken)
      return { count, more, fields: { length, parts: [encodeStream(field, query, chosen)] } }
    })
  }

  #listSorted(
    query: Query,
    order: Order,
    sources: ReadonlyArray<Opening>,
    field: Field
  ): Effect.Effect<Listing, Failure> {
    return Effect.gen({ self: this }, function*() {
      const sorter = new Sorter(order, query.limit)
      const before = this.#sortedBytes
      const account = (): Failure | null => {
        if (before + sorter.neededBytes > maxSortedBytes) return tooMuchToSort
        const more = before + sorter.bytes - this.#sortedBytes
        this.#sortedBytes += more
        if (more > 0) return this.#call.ticket.take("replyBytes", more)
        this.#call.ticket.give("replyBytes", -more)
        return null
      }
      const { count, matching } = yield* scan(query, sources, (entries) => {
        for (const entry of entries) sorter.add(entry)
        return account()
      })
      const sorted = sorter.trim()
      const refusal = account()
      if (refusal !== null) return yield* Effect.fail(refusal)
      const length = measureEntries(query, sorted)
      const fields = length <= smallBytes
        ? join([encodeEntries(field, query, sorted)])
        : { length, parts: [encodeStream(field, query, Stream.fromArray(sorted))] }
      return { count, more: hasMore(query, count, matching), fields }
    })
  }

  /** Keeping only saves time, so it must leave room for the caller's other replies. */
  #keep(bytes: number, most: number): boolean {
    const { ticket } = this.#call
    if (this.#keptBytes + bytes > most || ticket.take("replyBytes", bytes) !== null) return false
    this.#keptBytes += bytes
    if (this.#keptBytes <= smallBytes) return true
    const spare = Math.floor(ticket.account.pools.replyBytes.limit / 8)
    const hasRoom = ticket.take("replyBytes", spare) === null
    if (hasRoom) ticket.give("replyBytes", spare)
    else this.#release(bytes)
    return hasRoom
  }

  #release(bytes: number): void {
    this.#keptBytes -= bytes
    this.#call.ticket.give("replyBytes", bytes)
  }

  #beginStreaming(): Failure | null {
    if (this.#isStreaming) return null
    this.#isStreaming = true
    return this.#call.ticket.take("lists", 1)
  }
}

/** The first pass. `each` gets the entries that pass the filter, and returns the reason to give up, or null. */
const scan = Effect.fnUntraced(function*(
  { filter, order }: Query,
  sources: ReadonlyArray<Opening>,
  each: (entries: ReadonlyArray<Entry>) => Failure | null
) {
  let [count, matching] = [0, 0]
  let again: Entries = Stream.empty
  for (const opening of sources) {
    const source = yield* opening
    let seen = 0
    // If every value goes into the response, none after the first `keptBytes` is kept, and its length is enough.
    const measured = filter === null && order === null ? source.measure?.(keptBytes) : undefined
    yield* Stream.runForEachArray(measured ?? source.entries, (entries) => {
      const passed = filter === null ? entries : entries.filter(filter)
      seen += entries.length
      matching += passed.length
      const refusal = each(passed)
      return refusal === null ? Effect.void : Effect.fail(refusal)
    })
    count += source.count ?? seen
    again = Stream.concat(again, source.again)
  }
  return { count, matching, again }
})
