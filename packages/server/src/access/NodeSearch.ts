/** Finds the node whose tokens guard a service. The service may be any wrapper, so only its status can tell. */
import type { DistKv } from "@distkv/core"
import { accessOf, type RunningNode, RunningNodes } from "@distkv/core/internal"
import { Effect } from "effect"

type Service = DistKv["Service"]

const pauseMs = 100

/** Null if the service's node does not run here. Undefined if that cannot be told now. */
const searchOnce = Effect.fnUntraced(function*(kv: Service) {
  const running = yield* RunningNodes
  const before = [...running]
  // A spread names its node even if it replaces `status`.
  const named = before.find(({ access }) => access === accessOf(kv))
  if (named !== undefined) return named
  const { clusterId, nodeId } = yield* kv.status
  const matches: Array<RunningNode> = []
  // The node that has answered may have closed since.
  for (const node of new Set([...before, ...running])) {
    if (node.nodeId !== nodeId) continue
    const own = yield* node.status
    if (clusterId === null || own.clusterId === clusterId) matches.push(node)
  }
  if (matches.length === 0) return null
  // Nodes of different clusters may have the same id, and have no cluster's id before they join.
  return matches.length === 1 && running.has(matches[0]!) ? matches[0] : undefined
})

/** Searches until it knows. Null means that no node of this process is behind the service. */
export const findNode = (kv: Service): Effect.Effect<RunningNode | null> =>
  Effect.flatMap(
    Effect.exit(searchOnce(kv)),
    (exit) =>
      exit._tag === "Success" && exit.value !== undefined
        ? Effect.succeed(exit.value)
        : Effect.andThen(Effect.sleep(pauseMs), () => findNode(kv))
  )

/** The node that takes the place of a closed one. A service that has had a node never counts as one without. */
export const findNextNode = (kv: Service): Effect.Effect<RunningNode> =>
  Effect.flatMap(
    findNode(kv),
    (node) => node === null ? Effect.andThen(Effect.sleep(pauseMs), () => findNextNode(kv)) : Effect.succeed(node)
  )
