/**
 * Turns time into messages: a role's timer lives in the role's scope and posts to the inbox.
 *
 * A timer may fire late, after a pause of the process or with a blocked event loop. Then it yields once before it
 * posts, so that messages already in the sockets are read first. The leader's heartbeat may be among them.
 */
import { Clock, Duration, Effect } from "effect"
import { checkMs } from "../rules/Deferral.ts"
import type { NodeState } from "./NodeState.ts"

/** Posts `ElectionDue` when the deadline has passed. Every contact with the leader moves the deadline. */
export const electionTimer = Effect.fnUntraced(function*(node: NodeState): Effect.fn.Return<never> {
  const clock = yield* Clock.Clock
  while (true) {
    const left = node.election.deadline - node.parts.clock()
    if (left > 0) {
      yield* clock.sleep(Duration.millis(left))
      continue
    }
    if (-left > node.parts.heartbeat) {
      yield* Effect.yieldNow
      if (node.election.deadline > node.parts.clock()) continue
    }
    // A replica first looks for rivals among its peers.
    if (node.replica?.hasSurveyed !== false) node.parts.offer({ _tag: "ElectionDue" })
    yield* clock.sleep(Duration.millis(node.parts.heartbeat))
  }
})

/** Posts `HeartbeatDue` once per heartbeat interval, and only once after a pause. */
export const heartbeatTimer = Effect.fnUntraced(function*(node: NodeState): Effect.fn.Return<never> {
  const clock = yield* Clock.Clock
  const { heartbeat } = node.parts
  let due = node.parts.clock() + heartbeat
  while (true) {
    yield* clock.sleep(Duration.millis(Math.max(0, due - node.parts.clock())))
    const late = node.parts.clock() - due
    if (late > heartbeat) yield* Effect.yieldNow
    node.parts.offer({ _tag: "HeartbeatDue" })
    due = Math.max(due + heartbeat, node.parts.clock())
  }
})

/** A leader's deferred appends. */
export interface Batches {
  readonly isDeferring: boolean
  isBatchDue(now: number): boolean
}

/** Posts `BatchDue` when deferred appends must be sent. It runs only while there are some. */
export const batchTimer = Effect.fnUntraced(function*(node: NodeState, batches: Batches): Effect.fn.Return<never> {
  const clock = yield* Clock.Clock
  const pause = clock.sleep(Duration.millis(checkMs))
  while (true) {
    if (!batches.isDeferring) yield* node.conditions.until(() => batches.isDeferring)
    yield* pause
    if (batches.isBatchDue(node.parts.clock())) node.parts.offer({ _tag: "BatchDue" })
  }
})
