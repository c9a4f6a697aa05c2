/** `KV.Put` and `KV.DeleteRange`. */
import { maxDeleteRange } from "@distkv/core"
import { Cause, Effect, Exit, Option } from "effect"
import { auditDeleteRange } from "../../access/Audit.ts"
import { type Call, type Method, unary } from "../calls/Method.ts"
import { beyondLimit, type Failure, Status, statuses } from "../calls/Status.ts"
import { encode } from "../wire/Encode.ts"
import type { Sent } from "../wire/MessageTypes.ts"
import { join, sendEncoded } from "./Encoded.ts"
import { toKeyValue, toOptionalKeyValue } from "./KeyValues.ts"
import { readPresent } from "./ranges/Sources.ts"
import { listSeen } from "./txns/Answers.ts"
import { execute } from "./txns/Paths.ts"
import { type DeleteStep, parseDelete, parsePut } from "./txns/Steps.ts"

export const put: Method = unary({
  path: "/etcdserverpb.KV/Put",
  json: ["/kv/put"],
  request: "PutRequest",
  response: "PutResponse",
  role: "write",
  pool: "lightCalls",
  serve: (call, request) => {
    const step = parsePut(request, call.node.limits.maxValueBytes)
    if (step instanceof Status) return call.fail(step)
    const { attachment, keys: { key }, previous, value } = step
    if (attachment === null) return call.fail(statuses.leaseNotFound)
    const options = { timeout: call.timeout, previous }
    call.onEnd(
      call.backend.set(key, value, attachment === undefined ? options : { ...options, ...attachment }, (exit) => {
        if (Exit.isSuccess(exit)) {
          call.reply({
            header: call.node.header(exit.value.revision),
            prev_kv: toOptionalKeyValue(exit.value.previous)
          })
        } else if (Option.getOrUndefined(Cause.findErrorOption(exit.cause))?._tag === "CompareFailed") {
          call.fail(statuses.keyNotFound)
        } else call.failCause(exit.cause)
      })
    )
  }
})

type DeleteCall = Call<"DeleteRangeResponse">

const deleteKey = (call: DeleteCall, key: string, previous: boolean): void =>
  call.onEnd(call.backend.delete(key, { timeout: call.timeout, previous }, (exit) => {
    if (Exit.isFailure(exit)) return call.failCause(exit.cause)
    const { deleted, previous: entry, revision } = exit.value
    call.reply({
      header: call.node.header(revision),
      deleted: Number(deleted),
      prev_kvs: entry ? [toKeyValue(entry)] : []
    })
  }))

/** Only a txn returns the entries of a range that it deletes. */
const deleteAndReturn = (call: DeleteCall, step: DeleteStep): Effect.Effect<void, Failure> => {
  const tree = { _tag: "Txn", conditions: [], success: [step], failure: [] } as const
  const response = execute(call, tree, { consistency: "stale", returnsEntries: true }, ({ lister, outcome }) => {
    const { lacksEntries, response: { response_delete_range } } = outcome.answers[0]!
    const message = { ...response_delete_range as Sent<"DeleteRangeResponse">, header: call.node.header(outcome.after) }
    const known = encode("DeleteRangeResponse", message)
    return lacksEntries
      ? Effect.map(listSeen(call, lister, outcome, 0), ({ fields }) => join([known, fields]))
      : Effect.succeed(join([known]))
  })
  return Effect.flatMap(response, (encoded) => sendEncoded(call, encoded))
}

const tooManyEntries = beyondLimit(
  `a range delete takes at most ${maxDeleteRange} entries, so nothing was deleted; delete smaller ranges`
)

/** The store's message names an option that etcd's protocol does not have. */
const explainRefusal = (failure: Failure): Failure =>
  failure._tag === "InvalidRequest" && failure.message.includes(`${maxDeleteRange} entries`) ? tooManyEntries : failure

export const deleteRange: Method = unary({
  path: "/etcdserverpb.KV/DeleteRange",
  json: ["/kv/deleterange"],
  request: "DeleteRangeRequest",
  response: "DeleteRangeResponse",
  role: "write",
  pool: "lightCalls",
  serve: (call, request) => {
    const step = parseDelete(request)
    if (step instanceof Status) return call.fail(step)
    const { keys, previous } = step
    if (keys?.key !== undefined) return deleteKey(call, keys.key, previous)
    if (keys !== null && previous) return call.fork(Effect.mapError(deleteAndReturn(call, step), explainRefusal))
    const done: Effect.Effect<{ readonly revision: number; readonly deleted?: number }, Failure> = keys === null
      ? readPresent(call, "linearizable")
      : Effect.mapError(
        auditDeleteRange(call.caller, keys, call.backend.kv.deleteRange({ ...keys, timeout: call.timeout })),
        explainRefusal
      )
    call.fork(Effect.map(done, ({ deleted, revision }) => ({ header: call.node.header(revision), deleted })))
  }
})
