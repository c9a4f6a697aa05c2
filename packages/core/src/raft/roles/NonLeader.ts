/** Handles the messages that every role but the leader's handles alike. */
import { keepForLeader } from "../writes/ForwardedRequests.ts"
import { refuseShed } from "../writes/Forwarding.ts"
import { takeBackgroundEvent } from "./BackgroundEvents.ts"
import type { NodeMessage } from "./NodeMessage.ts"
import type { NodeState } from "./NodeState.ts"
import { sweep } from "./Sweeping.ts"

/** Messages that each role handles in its own way. */
type RoleMessage = Extract<NodeMessage, { readonly _tag: "Peer" | "ElectionDue" | "Welcomed" | "Adopted" | "Close" }>

export const stepAsNonLeader = (node: NodeState, message: Exclude<NodeMessage, RoleMessage>): void => {
  switch (message._tag) {
    case "Shed":
      return refuseShed(node, message.envelope)
    case "Persisted":
      node.persisted(message)
      return node.receiving.tryInstall()
    case "Propose":
    case "Read":
    case "Administer":
      return keepForLeader(node, message)
    case "EntriesRead":
      if (message.to === null) node.applying.take(message.entries)
      return
    case "SweepDue":
      return sweep(node)
    case "HeartbeatDue":
    case "QuorumLate":
    case "Enter":
      return
    default:
      return takeBackgroundEvent(node, message)
  }
}
