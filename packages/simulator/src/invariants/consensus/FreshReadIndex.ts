/**
 * A follower's read index covers all that was committed anywhere when it asked (thesis §6.4). The check of the clients'
 * history notices a lower one only if the read concerns a changed key.
 */
import type { NodeId } from "@distkv/core"
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

export const freshReadIndex = (world: GlobalView): Invariant => {
  const asked = new Map<NodeId, { readonly id: number; readonly committed: number }>()
  return {
    id: "I170",
    title: "read indexes are fresh",
    sent: (node, to, message) => {
      if (message._tag === "ReadIndexRequest") asked.set(node.id, { id: message.id, committed: world.committed.length })
      if (message._tag !== "ReadIndexReply" || message.index === null) return
      const request = asked.get(to)
      if (request?.id !== message.id || message.index >= request.committed) return
      world.violate("I170", `${node.id} gives ${to} the index ${message.index}, but ${request.committed} was committed`)
    }
  }
}
