/** `/v1/locks`: locks and semaphores on the caller's lease. */
import { LockQueueJson } from "@distkv/client/internal"
import { Effect, Schema } from "effect"
import { jsonAnswer } from "../protocol/Answer.ts"
import type { Rows } from "../serving/Route.ts"
import { defaultWaitMs, leave, whenGranted } from "./Queueing.ts"

const queueText = Schema.encodeSync(Schema.fromJsonString(LockQueueJson))

export const locks: Rows<"locks"> = {
  acquireLock: {
    rights: "write",
    operation: "lock_wait",
    call: ({ caller }, { params: { name }, payload: { lease, permits, wait = defaultWaitMs }, query }, exchange) =>
      whenGranted(exchange, caller.queues.lock(name, lease, { ...query, permits, wait }))
  },
  getLock: {
    rights: "read",
    operation: "lock",
    call: (serving, { params: { name }, query: { timeout } }) =>
      Effect.map(
        serving.caller.queues.queueOf(name, timeout),
        (queue) => jsonAnswer(queueText(queue), serving.view.headers(queue.revision))
      )
  },
  releaseLock: {
    rights: "write",
    operation: "lock",
    call: (serving, { params: { name }, query }) => leave(serving, "lock", name, query)
  }
}
