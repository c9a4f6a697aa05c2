/**
 * A node that belongs to no cluster yet. It waits for a leader to send the cluster's id, makes the first one durable,
 * and then becomes a follower. Until then it accepts nothing else from a leader. A replica that is one of the first
 * voters cannot wait for a leader: it is told to enter (`replicas/Founding.ts`).
 */
import { NoLeader } from "../../DistKvError.ts"
import type { ClusterId } from "../../domain/Identity.ts"
import type { LogEntry } from "../../domain/LogEntry.ts"
import { foundedClusterId } from "../../domain/Membership.ts"
import type { Envelope } from "../../domain/PeerMessage.ts"
import { takeAnswer } from "../writes/ForwardedRequests.ts"
import type { NodeMessage } from "./NodeMessage.ts"
import type { NodeState } from "./NodeState.ts"
import { stepAsNonLeader } from "./NonLeader.ts"
import { mayListen } from "./PeerRules.ts"
import type { RoleBehaviour } from "./Turn.ts"

export class Outsider implements RoleBehaviour {
  private readonly node: NodeState
  private state: "Waiting" | "Adopting" = "Waiting"

  constructor(node: NodeState) {
    this.node = node
    // The last run ended between the first entry and the cluster's id.
    if (node.log.last > 0) this.enter(foundedClusterId(node.membership), null)
  }

  step(message: NodeMessage): void {
    const { node } = this
    switch (message._tag) {
      case "Peer":
        if (mayListen(node, message.envelope)) this.receive(message.envelope)
        return
      case "Adopted":
        node.clusterId = message.clusterId
        if (node.ownMembership.isSoleVoter) node.election.deadline = node.now
        return node.turn.become("Follower")
      case "Enter":
        return this.enter(message.clusterId, message.founding)
      case "Welcomed":
        return node.ownMembership.welcome(message.members)
      case "ElectionDue":
        // Without a cluster there is no election.
        if (node.election.isOver) node.election.restart()
        return
      case "Close":
        node.closing = true
        return message.done()
      default:
        return stepAsNonLeader(node, message)
    }
  }

  endTurn(): void {
    this.node.dispatch()
    this.node.apply()
    this.node.answerCallers()
  }

  private enter(clusterId: ClusterId, founding: LogEntry | null): void {
    const { node } = this
    if (this.state === "Adopting") return
    this.state = "Adopting"
    if (founding !== null) {
      node.raiseTerm(founding.term)
      node.append(founding)
      node.observeAppended([founding])
    }
    // A state that was restored from a bucket has the term of the cluster before.
    if (node.log.lastId.term > node.term) node.raiseTerm(node.log.lastId.term)
    node.whenDurable(() => node.parts.adopt(clusterId))
  }

  private receive({ clusterId, from, message }: Envelope): void {
    const { node } = this
    switch (message._tag) {
      case "AppendRequest":
        return clusterId === null ? undefined : this.enter(clusterId, null)
      case "AdminRequest": {
        const error = new NoLeader({ message: `${node.id} does not belong to a cluster yet` })
        node.send(from, { _tag: "AdminReply", id: message.id, result: { _tag: "Failed", error } })
        return
      }
      case "ForwardReply":
      case "ReadIndexReply":
      case "AdminReply":
        return takeAnswer(node, from, message)
      default:
        return
    }
  }
}
