/** Requests the remaining times of leases, which only the leader has. */
import { Duration, Effect } from "effect"
import type { RaftNode } from "../node/RaftNode.ts"
import { KeepAliveBatch, unanswered } from "../recipes/leases/KeepAliveBatch.ts"
import { ask } from "./Administration.ts"

/** With `renews`, each request is a keep-alive. With `uploaded`, it waits until the bucket has all earlier writes. */
export const makeLeaseQuestions = (node: RaftNode, renews: boolean, uploaded?: true): KeepAliveBatch =>
  new KeepAliveBatch({
    sleep: (ms) => node.clock.sleep(Duration.millis(ms)),
    now: node.state.parts.clock,
    patience: node.state.parts.electionTimeout,
    ask: (leases, timeoutMs) =>
      ask(node, { _tag: "LeaseTimes", leases, renews, ...(uploaded && { uploaded }) }, timeoutMs).pipe(
        Effect.mapError((error) => node.refusal() ?? (error._tag === "NoLeader" ? error : unanswered())),
        Effect.flatMap((result) =>
          result._tag === "LeaseTimes"
            ? Effect.succeed(result.times)
            : Effect.fail(result._tag === "Failed" && result.error._tag === "NoLeader" ? result.error : unanswered())
        )
      )
  })
