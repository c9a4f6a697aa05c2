/**
 * The wait of the calls that need to know their cluster before they begin, such as a grant or a read of the past. It
 * ends when the node has joined a cluster with a supported level (`raft/membership/LevelFloor.ts`).
 */
import { Duration, Effect } from "effect"
import { InvalidRequest, NoLeader, type ReadError } from "../DistKvError.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import type { Checked } from "../requests/Checks.ts"
import { awaitsJoin } from "./NotJoined.ts"

const pollInterval = Duration.millis(50)

/** Returns the rest of the timeout. */
export const awaitFloor = (node: RaftNode, timeout: Checked<number>): Effect.Effect<number, ReadError> =>
  Effect.suspend(() => {
    if (timeout instanceof InvalidRequest) return Effect.fail(timeout)
    return node.state.floor.isReached ? Effect.succeed(timeout) : waitFor(node, timeout)
  })

const waitFor = Effect.fnUntraced(function*(node: RaftNode, timeout: number): Effect.fn.Return<number, ReadError> {
  const { state } = node
  const { clock } = state.parts
  const deadline = clock() + timeout
  while (true) {
    const refusal = node.refusal()
    if (refusal !== null) return yield* refusal
    const left = deadline - clock()
    if (state.floor.isReached) return Math.max(1, left)
    if (left <= 0 || state.floor.obstacle !== null) return yield* explainFloorWait(state)
    yield* node.clock.sleep(Duration.min(pollInterval, Duration.millis(left)))
  }
})

/** The same for a call that looks at the state machine without a read, so that membership must be applied too. */
export const awaitAppliedFloor = (node: RaftNode, timeout: number): Effect.Effect<number, ReadError> =>
  Effect.flatMap(awaitFloor(node, timeout), (left) => {
    const { conditions, floor, parts: { clock } } = node.state
    if (floor.isApplied) return Effect.succeed(left)
    const deadline = clock() + left
    return Effect.raceFirst(
      Effect.map(conditions.until(() => floor.isApplied), () => Math.max(1, deadline - clock())),
      Effect.flatMap(
        node.clock.sleep(Duration.millis(left)),
        () => Effect.fail(node.refusal() ?? explainFloorWait(node.state))
      )
    )
  })

/** The error of a call that cannot wait any longer. A client then tries another member. */
export const explainFloorWait = (state: NodeState): NoLeader =>
  new NoLeader({
    message: state.clusterId === null
      ? awaitsJoin(state)
      : state.floor.obstacle ?? `${state.id} has not caught up with a leader yet; try again, or try another member`
  })
