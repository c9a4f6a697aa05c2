/**
 * Lookups within one run of a transaction. The guard of the entries' range prevents phantoms, and each record and the
 * copy of the definition take one guard.
 */
import { Effect } from "effect"
import type { Declaration } from "../collections/indexes/Declaration.ts"
import { type PageReads, readPage, type RecordPage } from "../collections/indexes/IndexPages.ts"
import type { IndexQuery } from "../collections/indexes/IndexQuery.ts"
import type { IndexSet } from "../collections/indexes/IndexSet.ts"
import { type Compacted, InvalidRequest, type ReadError } from "../DistKvError.ts"
import { toIndexShape } from "../domain/indexes/Definition.ts"
import { keysWith } from "../domain/KeyInterval.ts"
import { refuse } from "../recipes/Arguments.ts"
import type { Checked } from "../requests/Checks.ts"
import type { Attempt } from "./Attempt.ts"

type Lookup = Effect.Effect<RecordPage, ReadError | Compacted>

const read = Effect.fnUntraced(function*(
  attempt: Attempt,
  { declare, kv }: IndexSet,
  declaration: Declaration,
  query: IndexQuery
): Effect.fn.Return<RecordPage, ReadError | Compacted> {
  const { deadline, reader } = attempt
  yield* declare
  const { id } = declaration.ready ?? (yield* declaration.awaitReady(kv, deadline.timeout()))
  const shape = toIndexShape(declaration.spec, id)
  attempt.reads.indexes.set(shape.base, shape)
  const reads: PageReads = { list: (range) => attempt.list(range), getMany: (keys) => attempt.getStored(keys) }
  const page = yield* readPage(reads, declaration.spec, id, query)
  if (!("readyId" in page)) return page
  // The index has become ready after the revision of this run, unless it is gone.
  return yield* reader.startOver((yield* declaration.awaitReady(kv, deadline.timeout())).revision)
})

export const lookUpWithin = (
  attempt: Attempt,
  set: IndexSet,
  declaration: Declaration,
  query: Checked<IndexQuery>
): Lookup => {
  if (query instanceof InvalidRequest) return Effect.fail(query)
  const { prefix } = declaration.spec
  return attempt.hasWritten(keysWith(prefix))
    ? refuse(
      `the transaction has written to ${
        JSON.stringify(prefix)
      }, and an index shows its writes only after the commit: ` +
        "look up first, and then write"
    )
    : read(attempt, set, declaration, query)
}
