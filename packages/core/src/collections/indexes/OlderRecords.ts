/** Reads a collection through its schema before a new index is declared, and refuses one that would miss a record. */
import { Effect } from "effect"
import type { DistKv, ListResult } from "../../DistKv.ts"
import type { ServiceError } from "../../DistKvError.ts"
import { type Entry, isKey, maxKeyBytes } from "../../domain/Entry.ts"
import { describeIndex, toIndexShape } from "../../domain/indexes/Definition.ts"
import { type IndexShape, isTooDeep, maxDepth, parseRecord, toIndexKey } from "../../domain/indexes/IndexKeys.ts"
import { now, retryUntil } from "../../recipes/Store.ts"
import { invalid } from "../../requests/Checks.ts"
import { runDecoder } from "../Codec.ts"
import { explainDisagreement, explainNull, findDisagreement, type Reader, type Reading } from "./Agreement.ts"
import type { Definition } from "./Definitions.ts"

/** An index as one collection knows it. */
export interface IndexSource<A = unknown> extends Definition {
  readonly kv: DistKv["Service"]
  readonly codec: Reader<A>
}

const recordsPerPage = 500
/** The time in which a page must be read. It outlasts a failover. */
const pageMs = 10_000

export const tooDeep: string = `nests more than ${maxDepth} deep, which no index can hold; store that part as a string`

/** Why the store would leave out a record that belongs into the index. */
const explainAbsence = (shape: IndexShape, { key, leaseId }: Entry, stored: unknown): string | null => {
  const entry = toIndexKey(shape, key, stored)
  if (entry === null) return null
  if (leaseId !== null) return "is on a lease, and would be in no index; write it without one, or with a ttl"
  return isKey(entry) ? null : `would have an entry of more than ${maxKeyBytes} bytes; shorten its fields or its key`
}

/** A record that the schema cannot read passes. No call returns it, and each reports it. */
const findFlaw = <A>(source: IndexSource<A>, shape: IndexShape, entry: Entry): Effect.Effect<string | null> => {
  const { codec, refusesNulls } = source
  const judge = (reading: Reading<A>): Effect.Effect<string | null, string> => {
    const { bytes, stored } = reading
    if (stored === undefined && isTooDeep(bytes)) return Effect.succeed(tooDeep)
    return Effect.mapEager(findDisagreement(codec, shape.fields, reading), (found) =>
      found !== null
        ? explainDisagreement(found)
        : (refusesNulls ? explainNull(shape.fields, stored) : null) ?? explainAbsence(shape, entry, stored))
  }
  const judged = Effect.flatMapEager(
    runDecoder(codec.decode, entry.value),
    (value) => judge({ bytes: entry.value, stored: parseRecord(entry.value), value })
  )
  return Effect.catchEager(judged, () => Effect.succeed(null))
}

export class OlderRecords {
  /** The records that the running pass has read; null while none runs. */
  passed: number | null = null
  /** The record that stopped the last pass. While it is still flawed, the others need not be read again. */
  private suspect: string | null = null

  readonly check = Effect.fnUntraced({ self: this }, function*(
    this: OlderRecords,
    source: IndexSource
  ): Effect.fn.Return<void, ServiceError> {
    const { kv, spec: { prefix } } = source
    const read = (range: object): Effect.Effect<ListResult, ServiceError> =>
      Effect.flatMap(now, (at) => retryUntil(kv, at + pageMs, (timeout) => kv.list({ ...range, timeout })))
    if (this.suspect !== null) yield* this.checkPage(source, yield* read({ prefix: this.suspect, limit: 1 }))
    this.suspect = null
    for (let [after, passed]: [string | undefined, number] = [undefined, 0];;) {
      this.passed = passed
      const page: ListResult = yield* read({ prefix, after, limit: recordsPerPage })
      yield* this.checkPage(source, page)
      if (!page.more) return
      passed += page.entries.length
      after = page.entries.at(-1)?.key ?? after
    }
  }, Effect.ensuring(Effect.sync(() => void (this.passed = null))))

  private checkPage(source: IndexSource, { entries, revision }: ListResult): Effect.Effect<void, ServiceError> {
    const shape = toIndexShape(source.spec, revision + 1)
    return Effect.forEach(entries, (entry) =>
      Effect.flatMapEager(findFlaw(source, shape, entry), (flaw) => {
        if (flaw === null) return Effect.void
        this.suspect = entry.key
        const record = `the record ${JSON.stringify(entry.key)}`
        return Effect.fail(invalid(`${describeIndex(source.spec)} cannot be declared, because ${record} ${flaw}`))
      }), { discard: true })
  }
}
