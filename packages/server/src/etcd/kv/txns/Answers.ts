/**
 * Reads the entries that the responses of a txn lack.
 *
 * A txn changes each key at most once. So a step sees a key as it is after the txn if an earlier step has changed it,
 * and otherwise as it was before the txn. Both revisions are in the history.
 */
import { compareKeys } from "@distkv/core"
import { intersect, type KeyInterval } from "@distkv/core/internal"
import { Effect } from "effect"
import { type Failure, Status, statuses } from "../../calls/Status.ts"
import { encode } from "../../wire/Encode.ts"
import type { Sent } from "../../wire/MessageTypes.ts"
import { type Encoded, join, nest } from "../Encoded.ts"
import { roundUp, type Selection, toInterval } from "../Keys.ts"
import type { Field, Lister, Listing } from "../ranges/Lister.ts"
import { type Query, queryAll } from "../ranges/Query.ts"
import { type KvCall, openPages, type Part } from "../ranges/Sources.ts"
import type { Outcome } from "./Program.ts"
import type { Step } from "./Steps.ts"

/** The keys that these steps change, as far as they are in `within`, ordered by their starts. */
const findChanged = (steps: ReadonlyArray<Step>, within: KeyInterval): ReadonlyArray<KeyInterval> =>
  steps.flatMap(({ _tag, keys }) => _tag === "Range" || keys === null ? [] : intersect(toInterval(keys), within) ?? [])
    .toSorted((a, b) => compareKeys(a.from, b.from))

/** Cuts keys into consecutive parts, each with the revision at which a step sees it. */
const splitKeys = (keys: Selection, { after, before, steps }: Outcome, place: number): ReadonlyArray<Part> => {
  const whole = toInterval(keys)
  const changed = findChanged(steps.slice(0, place), whole)
  if (changed.length === 0) return [{ keys, at: before }]
  if (keys.key !== undefined) return [{ keys, at: after }]
  const parts: Array<Part> = []
  let from: string | null = keys.from
  const addUpTo = (end: string | null, at: number): void => {
    const to = end === null ? null : roundUp(Buffer.from(end))
    if (from === null || (to !== null && compareKeys(from, to) >= 0)) return
    parts.push({ keys: to === null ? { from } : { from, to }, at })
    from = to
  }
  for (const interval of changed) {
    addUpTo(interval.from, before)
    addUpTo(interval.to, after)
  }
  addUpTo(whole.to, before)
  return parts
}

export const listParts = (
  call: KvCall,
  lister: Lister,
  query: Query,
  parts: ReadonlyArray<Part>,
  field: Field
): Effect.Effect<Listing, Failure> => {
  const ordered = query.reverse ? parts.toReversed() : parts
  return lister.list(query, ordered.map((part) => Effect.suspend(() => openPages(call, part, query, "stale"))), field)
}

/** The entries that the step at `place` saw. */
export const listSeen = (
  call: KvCall,
  lister: Lister,
  outcome: Outcome,
  place: number
): Effect.Effect<Listing, Failure> => {
  const step = outcome.steps[place]!
  const query = step._tag === "Range" ? step.query : queryAll(step.keys)
  const parts = step.keys === null ? [] : splitKeys(step.keys, outcome, place)
  return listParts(call, lister, query, parts, step._tag === "Delete" ? "prev_kvs" : "kvs")
}

/** A `ResponseOp` with the entries that it lacks. */
export const addEntries = (response: Sent<"ResponseOp">, { count, fields, more }: Listing): Encoded => {
  const { response_delete_range, response_put } = response
  if (response_put !== undefined) {
    return nest(2, join([encode("PutResponse", response_put as Sent<"PutResponse">), fields]))
  }
  if (response_delete_range !== undefined) {
    return nest(3, join([encode("DeleteRangeResponse", response_delete_range as Sent<"DeleteRangeResponse">), fields]))
  }
  return nest(
    1,
    join([encode("RangeResponse", { ...response.response_range as Sent<"RangeResponse">, count, more }), fields])
  )
}

/** Once a txn has changed something, no error may say that it was refused. */
export const explainLoss = ({ after, before }: Outcome) => (failure: Failure): Failure => {
  if (after === before) return failure
  return failure instanceof Status
    ? new Status(
      "Unknown",
      `distkv: the txn was executed at revision ${after}, but its response is lost: ${failure.message}`
    )
    : statuses.timedOut
}
