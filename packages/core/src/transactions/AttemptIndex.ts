/**
 * Lookups within one run of a transaction. The guard of the entries' range prevents phantoms, and each record and the
 * copy of the definition take one guard.
 */
import { Effect } from "effect"
import { type PageReads, readAllPages, readPage, type RecordPage } from "../collections/indexes/IndexPages.ts"
import type { IndexQuery, Lookup } from "../collections/indexes/IndexQuery.ts"
import type { OwnIndex } from "../collections/indexes/IndexSet.ts"
import { makePageReader } from "../collections/indexes/Lookups.ts"
import { readRightPage } from "../collections/indexes/Sampling.ts"
import type { Compacted, ReadError } from "../DistKvError.ts"
import { maxWideTxnOperations } from "../domain/Command.ts"
import { toIndexShape } from "../domain/indexes/Definition.ts"
import { keysWith } from "../domain/KeyInterval.ts"
import { refuse } from "../recipes/Arguments.ts"
import { now } from "../recipes/Store.ts"
import { outsideOfRun } from "../requests/slips/FiberCalls.ts"
import type { Attempt } from "./Attempt.ts"

type Page = Effect.Effect<RecordPage, ReadError | Compacted>

/** A page leaves room for the guards of its range, of the entry behind it, and of the copy. */
const maxRecords = maxWideTxnOperations - 3

const read = Effect.fnUntraced(function*(
  attempt: Attempt,
  index: OwnIndex,
  query: IndexQuery
): Effect.fn.Return<RecordPage, ReadError | Compacted> {
  const { deadline, reader } = attempt
  const { declaration, spec } = index
  const { id } = declaration.ready ?? (yield* declaration.awaitReady(index, deadline.timeout()))
  const shape = toIndexShape(spec, id)
  attempt.reads.indexes.set(shape.base, shape)
  const reads: PageReads = { list: (range) => attempt.list(range), getMany: (keys) => attempt.getStored(keys) }
  const page = yield* readPage(reads, spec, id, { ...query, limit: Math.min(query.limit, maxRecords) })
  if (!("readyId" in page)) return page
  // The index has become ready after the revision of this run, unless it is gone.
  return yield* reader.startOver((yield* declaration.awaitReady(index, deadline.timeout())).revision)
})

export const lookUpWithin = (attempt: Attempt, index: OwnIndex, lookup: Lookup): Page => {
  const { prefix } = index.spec
  if (attempt.hasWritten(keysWith(prefix))) {
    return refuse(
      `the transaction has written to ${JSON.stringify(prefix)}, and an index shows its writes only after the ` +
        "commit: look up first, and then write"
    )
  }
  const readSample = (query: IndexQuery): Page =>
    Effect.flatMap(now, (at) => outsideOfRun(makePageReader(index, {}, at + attempt.deadline.timeout())(query)))
  return readRightPage(index, lookup, (query) => readAllPages(query, (page) => read(attempt, index, page)), readSample)
}
