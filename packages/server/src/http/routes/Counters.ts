/** `/v1/increment`: atomic counters. */
import { idempotencyHeader, parseIdempotencyKey } from "@distkv/client/internal"
import { Counter, DistKv } from "@distkv/core"
import { Effect } from "effect"
import { jsonAnswer } from "../protocol/Answer.ts"
import type { Rows } from "../serving/Route.ts"

export const counters: Rows<"counters"> = {
  increment: {
    // That is what the increments of clients are counted as.
    operation: "txn",
    rights: "write",
    idempotent: true,
    call: Effect.fnUntraced(function*({ kv, view }, { headers, payload: { key, ...options }, query }) {
      const idempotencyKey = yield* Effect.fromResult(parseIdempotencyKey(headers[idempotencyHeader]))
      const call = Counter.increment(key, { ...options, ...query, idempotencyKey })
      const result = yield* Effect.provideService(call, DistKv, kv)
      return jsonAnswer(JSON.stringify({ ...result, revision: String(result.revision) }), view.headers(result.revision))
    })
  }
}
