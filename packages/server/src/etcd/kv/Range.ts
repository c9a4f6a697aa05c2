/** `KV.Range`. */
import type { Consistency } from "@distkv/core"
import { Cause, Effect, Exit, Option } from "effect"
import { type Call, type Method, unary } from "../calls/Method.ts"
import { Status } from "../calls/Status.ts"
import { encode } from "../wire/Encode.ts"
import { type Encoded, join, sendEncoded } from "./Encoded.ts"
import { Lister } from "./ranges/Lister.ts"
import { answerQuery, parseQuery, type Query } from "./ranges/Query.ts"
import { checkRevision, chooseConsistency, openRange, readPresent, retryIfCompacted } from "./ranges/Sources.ts"

type RangeCall = Call<"RangeResponse">

/** The present entry of one key needs no fiber. */
const getKey = (call: RangeCall, query: Query, key: string, consistency: Consistency): void =>
  call.onEnd(call.backend.get(key, { consistency, timeout: call.timeout }, (exit) => {
    if (Exit.isSuccess(exit)) return call.reply(answerQuery(query, call.node.header(exit.value.revision), [exit.value]))
    const error = Cause.findErrorOption(exit.cause)
    if (Option.isSome(error) && error.value._tag === "KeyNotFound") {
      call.reply({ header: call.node.header(error.value.revision) })
    } else call.failCause(exit.cause)
  }))

const readRange = Effect.fnUntraced(function*(call: RangeCall, query: Query, consistency: Consistency) {
  const { at, keys } = query
  const toHeader = (revision: number) => encode("RangeResponse", { header: call.node.header(revision) })
  // The header has the present revision, and a compaction that another node has acknowledged must count.
  const present = at === undefined && keys !== null ? null : yield* readPresent(call, consistency)
  if (present !== null) yield* checkRevision(present, at)
  if (keys === null) return join([toHeader(present!.revision)])
  const source = yield* openRange(call, { keys, at }, query, consistency)
  const { count, fields, more } = yield* new Lister(call).list(query, [Effect.succeed(source)], "kvs")
  return join([toHeader((present ?? source).revision), fields, encode("RangeResponse", { more, count })])
})

export const range: Method = unary({
  path: "/etcdserverpb.KV/Range",
  json: ["/kv/range"],
  request: "RangeRequest",
  response: "RangeResponse",
  role: "read",
  pool: "lightCalls",
  need: ({ revision, serializable }) => serializable ? { revision: Math.max(0, revision) } : "leader",
  serve: (call, request) => {
    const query = parseQuery(request)
    if (query instanceof Status) return call.fail(query)
    const consistency = chooseConsistency(request.serializable)
    const key = query.keys?.key
    if (key !== undefined && query.at === undefined) return getKey(call, query, key, consistency)
    const read = retryIfCompacted(readRange(call, query, consistency))
    call.fork(Effect.flatMap(read, (response: Encoded) => sendEncoded(call, response)))
  }
})
