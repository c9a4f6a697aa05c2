/**
 * Each meeting costs an SSH handshake. If all replicas of a large cluster asked all others as soon as they lack a leader,
 * the handshakes would take the CPU time that an election needs. So each keeps up with two members, and asks the others
 * so rarely that these meetings do not grow with the cluster (I89).
 */
import type { NodeState } from "../raft/roles/NodeState.ts"
import { readClusterId } from "./Presence.ts"
import type { Answer, Survey } from "./Survey.ts"

/** Up to this many replicas all ask each other at the usual rate. */
const fewReplicas = 8
const informantCount = 2

/** Returns the factor by which the result from an address lasts longer than usual. It is 1 until a cluster is found. */
export const planSlowdown = (node: NodeState, survey: Survey): (answer: Answer | null) => number => {
  const factor = (survey.addresses.length / fewReplicas) ** 2
  if (factor <= 1) return () => 1
  const own = readClusterId(node)
  const ids = survey.answers.map(({ from }) => from)
    .filter(({ clusterId }) => clusterId !== null && clusterId === (own ?? clusterId)).map(({ id }) => id).sort()
  // The next ones in a ring, so that no member is asked by all.
  const informants = [...ids.filter((id) => id > node.id), ...ids.filter((id) => id < node.id)].slice(0, informantCount)
  return (answer) => informants.length === 0 || (answer !== null && informants.includes(answer.from.id)) ? 1 : factor
}
