import { Effect } from "effect"
import type { RunnerFailed } from "../execution/CallRunner.ts"
import type { Batch } from "../execution/Runner.ts"
import { joinBytes } from "../protocol/joinBytes.ts"
import type { Parts } from "./Parts.ts"
import type { ServedReplicas } from "./ServedReplicas.ts"

/** A replica that delays only its own clients gets this long for its receipt. */
const longestWaitMs = 250

/**
 * Sends the replies that replicas are to hold, and returns the record to commit. The `effects` only refer to those
 * replies, so the record gets a copy of them for each replica whose receipt does not come in time (I214).
 */
export const sendHolds = Effect.fnUntraced(function*(
  { now, run }: Pick<Parts, "now" | "run">,
  replicas: ServedReplicas,
  { holds, packets }: Batch,
  effects: Uint8Array
): Effect.fn.Return<Uint8Array, RunnerFailed> {
  const began = now()
  for (const [channel, packet] of holds) replicas.receiptsOf(channel)?.expect(packet.length, began)
  replicas.send({ packets: holds })
  const findDeadline = (channel: number): number => {
    const receipts = replicas.receiptsOf(channel)
    if (receipts === undefined) return -Infinity
    const delaysOthers = packets.some(([other]) => other !== channel) || replicas.hasOtherInput(channel, began)
    return Math.min(began + longestWaitMs, delaysOthers ? receipts.deadline : Infinity)
  }
  let missing = holds.map(([channel]) => channel)
  while (true) {
    replicas.hasNews.closeUnsafe()
    missing = missing.filter((channel) => replicas.receiptsOf(channel)?.isComplete !== true)
    if (missing.length === 0) return effects
    const waitMs = Math.max(...missing.map(findDeadline)) - now()
    if (waitMs <= 0) return joinBytes([effects, yield* run("storeHeldReplies", missing)])
    yield* Effect.timeoutOption(replicas.hasNews.await, Math.ceil(waitMs))
  }
})
