/**
 * `KV.Compact`. etcd names the first revision that stays, and the store the last one that goes.
 *
 * `physical` changes nothing: the space is reused after the next checkpoint, and no call can see the difference.
 */
import { Effect } from "effect"
import { actions, audit } from "../../access/Audit.ts"
import type { EtcdNode } from "../calls/EtcdNode.ts"
import { type Call, type Method, unary } from "../calls/Method.ts"
import { statuses } from "../calls/Status.ts"
import { readPresent } from "./ranges/Sources.ts"

/** `Compact(0)` and `Compact(1)` drop nothing, so the store has no record of them. A node refuses its repeats. */
const lastEmpty = new WeakMap<EtcdNode, number>()

const compactBefore = Effect.fnUntraced(function*(call: Call<"HeaderResponse">, revision: number) {
  const { kv } = call.backend
  const present = yield* readPresent(call, "linearizable")
  if (revision > present.revision) return yield* Effect.fail(statuses.futureRevision)
  if (revision <= (lastEmpty.get(call.node) ?? -1)) return yield* Effect.fail(statuses.compacted)
  // Nothing is before revision 1. The store is still asked, because it checks the caller's rights.
  const last = Math.max(0, revision - 1)
  yield* audit(call.caller, actions.compact(last), kv.compact(last, { timeout: call.timeout })).pipe(
    Effect.catchTag("Compacted", (error) => error.compactRevision === 0 ? Effect.void : Effect.fail(error))
  )
  if (revision <= 1) lastEmpty.set(call.node, revision)
  return { header: call.node.header() }
})

export const compact: Method = unary({
  path: "/etcdserverpb.KV/Compact",
  json: ["/kv/compaction"],
  request: "CompactionRequest",
  response: "HeaderResponse",
  role: "write",
  pool: "otherCalls",
  serve: (call, { revision }) => call.fork(compactBefore(call, revision))
})
