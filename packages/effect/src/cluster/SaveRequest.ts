/** Saves a request, unless its primary key or its id is known. */
import { Effect, Option } from "effect"
import type * as Envelope from "effect/cluster/Envelope"
import { type SaveResult, SaveResultEncoded } from "effect/cluster/MessageStorage"
import type * as Reply from "effect/cluster/Reply"
import * as Snowflake from "effect/cluster/Snowflake"
import { segment } from "../internal/Keys.ts"
import { commit } from "./Commit.ts"
import { textOf } from "./Failures.ts"
import { decodeReply, decodeState, type Records } from "./Records.ts"
import { conflict, create, initialState, type RequestState } from "./RequestState.ts"
import { collectedId, useTransaction } from "./Transaction.ts"

const duplicateOf = (id: string, lastReply?: Reply.Encoded | null) =>
  SaveResultEncoded.Duplicate({
    originalId: Snowflake.Snowflake(id),
    lastReceivedReply: Option.fromNullishOr(lastReply)
  })

/** The stored request that a new one repeats, or null. */
const findOriginal = Effect.fnUntraced(function*(records: Records, newId: string, wanted: RequestState) {
  const { keys } = records
  const unique = [keys.state(newId), ...(wanted.primary === null ? [] : [keys.primary(wanted.primary)])]
  const { entries: [byId, byPrimary], revision } = yield* records.get(unique, "linearizable")
  if (byId == null && byPrimary == null) return null
  const id = byPrimary == null ? newId : textOf(byPrimary)
  const { values: [state] } = yield* records.read([keys.state(id)], revision, decodeState)
  if (state == null) {
    const refused = conflict(`${JSON.stringify(unique[1])} names a request that is missing: delete it`)
    return yield* Effect.andThen(Effect.logWarning(refused.message), Effect.fail(refused))
  }
  if (byPrimary == null && (state.primary !== wanted.primary || keys.address(state) !== keys.address(wanted))) {
    return yield* conflict(`a different request has the id ${id}: send this one again`)
  }
  const last = state.next > state.first ? [keys.reply(id, state.next - 1)] : []
  return duplicateOf(id, (yield* records.read(last, revision, decodeReply)).values[0])
})

export const saveRequest = Effect.fnUntraced(function*(
  records: Records,
  request: Envelope.PartialRequestEncoded,
  primaryKey: string | null,
  deliverAt: number | null
) {
  const { requestId } = request
  const state = initialState(request, primaryKey === null ? null : segment(primaryKey), deliverAt)
  const step = create(request, state)
  const key = state.primary === null ? records.keys.state(requestId) : records.keys.primary(state.primary)

  /** Null if another request came first. */
  const save = useTransaction(records, (transaction) => {
    if (transaction === null) {
      return commit(records, null, { steps: [step] }).pipe(
        Effect.map((): SaveResult.Encoded => SaveResultEncoded.Success()),
        Effect.catchTag(
          "ClusterRefused",
          (error) => error.reason === "Unreadable" ? Effect.fail(error) : Effect.succeed(null)
        )
      )
    }
    const collected = collectedId(transaction, key)
    if (collected !== undefined) return Effect.succeed(duplicateOf(collected))
    transaction.requests.set(key, requestId)
    transaction.steps.push(step)
    return Effect.succeed(SaveResultEncoded.Success())
  })

  // A workflow repeats all its requests when it resumes. A look at this node's copy saves the refused commits.
  let mayExist = (yield* useTransaction(records, Effect.succeed)) !== null ||
    (primaryKey !== null && (yield* records.get([key], "stale")).entries[0] !== null)
  while (true) {
    const result = (mayExist ? yield* findOriginal(records, requestId, state) : null) ?? (yield* save)
    if (result !== null) return result
    mayExist = true
  }
})
