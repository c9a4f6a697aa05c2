/**
 * Turns time into messages: a role's timer lives in the role's scope and posts to the inbox.
 *
 * A timer may fire late, after a pause of the process or with a blocked event loop. Then it yields once before it
 * posts, so that messages already in the sockets are read first. The leader's heartbeat may be among them.
 */
import { Clock, Duration, Effect } from "effect"
import type { NodeState } from "./NodeState.ts"
import { findSweepTime } from "./Sweeping.ts"

/** Posts `ElectionDue` when the deadline has passed. Every contact with the leader moves the deadline. */
export const electionTimer = Effect.fnUntraced(function*(node: NodeState): Effect.fn.Return<never> {
  const clock = yield* Clock.Clock
  while (true) {
    const due = node.election.deadline + node.parts.cpu.graceMs
    const left = due - node.parts.clock()
    if (left > 0) {
      // A starved node looks more often, so that it notices when it has recovered.
      const ms = node.parts.cpu.isStarved ? Math.min(left, node.parts.heartbeat) : left
      yield* clock.sleep(Duration.millis(ms))
      node.parts.cpu.noteDelay(node.parts.clock() - (due - left + ms))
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

/** Posts `EarlyElectionDue` once for each campaign that is planned after a closed link. */
export const earlyElectionTimer = Effect.fnUntraced(function*(node: NodeState): Effect.fn.Return<never> {
  const { conditions, earlyElection, parts } = node
  while (true) {
    const { dueAt } = earlyElection
    const changed = conditions.until(() => earlyElection.dueAt !== dueAt)
    const left = dueAt - parts.clock()
    if (left <= 0) parts.offer({ _tag: "EarlyElectionDue" })
    yield* left > 0 && Number.isFinite(left) ? Effect.timeoutOption(changed, Math.ceil(left)) : changed
  }
})

/** Posts `HeartbeatDue` once per heartbeat interval unless that may be skipped, and only once after a pause. */
export const heartbeatTimer = Effect.fnUntraced(function*(
  node: NodeState,
  maySkip: (now: number) => boolean
): Effect.fn.Return<never> {
  const clock = yield* Clock.Clock
  const { heartbeat, quietHeartbeat } = node.parts
  let due = node.parts.clock() + heartbeat
  let skippedMs = 0
  while (true) {
    yield* clock.sleep(Duration.millis(Math.max(0, due - node.parts.clock())))
    const late = node.parts.clock() - due
    node.parts.cpu.noteDelay(late)
    if (late > heartbeat) yield* Effect.yieldNow
    if (late <= heartbeat && skippedMs + 2 * heartbeat <= quietHeartbeat && maySkip(due + late)) skippedMs += heartbeat
    else {
      node.parts.offer({ _tag: "HeartbeatDue", skippedMs })
      skippedMs = 0
    }
    due = Math.max(due + heartbeat, node.parts.clock())
  }
})

/** Posts `QuorumLate` at the time that `lateAt` returns, unless that has moved on. */
export const quorumTimer = Effect.fnUntraced(function*(node: NodeState, lateAt: () => number): Effect.fn.Return<never> {
  const clock = yield* Clock.Clock
  while (true) {
    yield* node.conditions.until(() => lateAt() < Number.POSITIVE_INFINITY)
    yield* clock.sleep(Duration.millis(Math.max(1, Math.ceil(lateAt() - node.parts.clock()))))
    if (lateAt() <= node.parts.clock()) node.parts.offer({ _tag: "QuorumLate" })
  }
})

/** Posts `SweepDue` when pending requests need a check. It outlives the roles. */
export const sweepTimer = Effect.fnUntraced(function*(node: NodeState): Effect.fn.Return<never> {
  const { conditions, parts } = node
  while (true) {
    yield* conditions.until(() => !node.isIdle)
    const since = parts.clock()
    let at = findSweepTime(node, since)
    let planned = at
    while (parts.clock() < at) {
      planned = at
      const isSooner = (): boolean => (at = Math.min(at, findSweepTime(node, since))) < planned
      yield* Effect.timeoutOption(conditions.until(isSooner), Math.ceil(at - parts.clock()))
    }
    if (at === planned) parts.cpu.noteDelay(parts.clock() - at)
    if (!node.isIdle) parts.offer({ _tag: "SweepDue" })
  }
})
