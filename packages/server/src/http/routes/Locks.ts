/** `/v1/locks`: locks and semaphores on the caller's lease. */
import { LockQueueJson } from "@distkv/client/internal"
import { LockHolder } from "@distkv/core"
import { Effect, Schema } from "effect"
import { jsonAnswer } from "../protocol/Answer.ts"
import type { Rows } from "../serving/Route.ts"
import { defaultWaitMs, leave, whenGranted } from "./Queueing.ts"

const queueText = Schema.encodeSync(Schema.fromJsonString(LockQueueJson))

export const locks: Rows<"locks"> = {
  acquireLock: {
    rights: "write",
    operation: "lock_wait",
    call: (
      { caller },
      { params: { name }, payload: { holder, lease, permits, wait = defaultWaitMs }, query },
      exchange
    ) => {
      // The default would name this server. A tunnel through SSH has no address.
      const host = holder?.host ?? exchange.request.socket.remoteAddress?.replace(/^::ffff:/, "")
      const granted = caller.queues.lock(name, lease, { ...query, permits, wait, isDescribed: holder !== undefined })
      return whenGranted(exchange, Effect.provideService(granted, LockHolder, { host, pid: holder?.pid }))
    }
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
    hasReserve: true,
    rights: "write",
    operation: "lock",
    call: (serving, { params: { name }, query }) => leave(serving, "lock", name, query)
  }
}
