/** Checks the request of a txn about indexes, and explains the writes that an index has refused. */
import { Result, Schema } from "effect"
import { InvalidRequest } from "../DistKvError.ts"
import type { Outcome } from "../domain/Command.ts"
import { maxKeyBytes } from "../domain/Entry.ts"
import { describeIndex, findSpecFlaw, indexNumbers, type IndexStatus } from "../domain/indexes/Definition.ts"
import { maxDepth } from "../domain/indexes/IndexKeys.ts"
import { findIndexRequest, IndexRequest } from "../domain/indexes/IndexRequest.ts"
import { indexRoot } from "../domain/indexes/Layout.ts"
import { maxTxnBytes, maxTxnEntries } from "../domain/Txn.ts"
import type { Txn } from "../Txn.ts"
import { answered } from "./answered.ts"
import { invalid } from "./Checks.ts"

const decode = Schema.decodeUnknownResult(IndexRequest, { onExcessProperty: "error" })

/** For a txn that has such a request. */
export const checkIndexRequest = (txn: Txn): InvalidRequest | null => {
  if (Object.values(txn).filter((field) => field !== undefined).length > 1) {
    return invalid("a txn about indexes has no other fields")
  }
  const decoded = decode(findIndexRequest(txn))
  if (Result.isFailure(decoded)) return invalid(`index: ${decoded.failure.message}`)
  const { success: request } = decoded
  const flaw = request.action === "declare" ? findSpecFlaw(request) : null
  return flaw === null ? null : invalid(`index: ${flaw}`)
}

const split = "so nothing was changed. Change fewer records at once, or give deleteRange a limit"

/** `indexes` lacks the index if that has been dropped since. The message names no other record. */
export const explainIndexRefusal = (
  { flaw, index: number }: Extract<Outcome, { readonly _tag: "IndexRefused" }>,
  indexes: ReadonlyArray<IndexStatus>
): InvalidRequest => {
  const index = indexes.find(({ id }) => id % indexNumbers === number)
  const name = index === undefined ? "an index" : describeIndex(index)
  switch (flaw) {
    case "duplicate": {
      const message = `another record has the same value in ${name}`
      return answered(() => new InvalidRequest({ message, duplicate: [...index?.on ?? []] }))
    }
    case "overlong":
      return invalid(
        `the record's entry in ${name} would be longer than ${maxKeyBytes} bytes, so nothing was changed: ` +
          "shorten those fields or the key, or index a hash"
      )
    case "tooDeep":
      return invalid(`${name} cannot hold a record that nests more than ${maxDepth} deep; store that part as a string`)
    case "closed":
      return invalid(`only the store writes the keys below "${indexRoot}", so nothing was changed; use other keys`)
    case "tooMany":
      return invalid(`with those of its indexes, the write has more than ${maxTxnEntries} entries, ${split}`)
    case "tooLarge": {
      const message = `to maintain its indexes, the write would read more than ${maxTxnBytes} bytes, ${split}`
      return new InvalidRequest({ message, tooLarge: true })
    }
  }
}
