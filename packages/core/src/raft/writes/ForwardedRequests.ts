/**
 * Forwards callers' requests to the leader, handles its replies, and handles the requests that peers forward. Writes
 * have rules of their own, in `Forwarding.ts`.
 */
import { NoLeader, Overloaded } from "../../DistKvError.ts"
import type { NodeId } from "../../domain/Identity.ts"
import { isBelowFloor } from "../../domain/Membership.ts"
import type { AdminResult, Envelope, PeerMessageOf } from "../../domain/PeerMessage.ts"
import { refuseOlderJoiner } from "../membership/OlderPeers.ts"
import type { Administer, NodeMessage } from "../roles/NodeMessage.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { deadlineOfPeer, distrust, forwardParked, maxHops, refuseForward, takeForwardReply } from "./Forwarding.ts"
import { askAfterLoss } from "./LateAnswers.ts"

/**
 * Sends waiting requests to the leader, if there is one. A removed node sends none: each attempt would only tell it
 * again that it was removed, and so begin its next turn.
 */
export const passOn = (node: NodeState): void => {
  const { leader } = node
  if (leader === null || leader === node.id || node.ownMembership.refused === "removed") return
  if (node.reads.wantsQuestion) askReadIndex(node, leader)
  if (node.writes.forwarded.mayBeLost) askAfterLoss(node, leader)
  if (isBelowFloor(node.membership)) node.floor.ask()
  // Before a snapshot is installed, this node does not see its writes in the log and cannot answer for them.
  else if (node.writes.parkedCount > 0 && !node.receiving.isAwaited) forwardParked(node, leader)
  if (node.changes.waitingCount > 0) {
    for (const request of node.changes.takeWaiting()) passOnAdmin(node, leader, request)
  }
}

const askReadIndex = (node: NodeState, leader: NodeId): void => {
  const id = node.nextRequestId()
  const remainingMs = Math.ceil(node.parts.electionTimeout)
  const sent = node.send(leader, { _tag: "ReadIndexRequest", id, term: node.term, remainingMs })
  if (sent) node.reads.ask(id, node.now)
}

/**
 * A node without room may stay stalled for days. A process that waits there for a lock would not see its turn, and keep
 * everybody behind it waiting for as long as its lease is renewed.
 */
const refusesRenewals = ({ diskSpace, isStalled, receiving }: NodeState): boolean =>
  isStalled && (diskSpace.isFull || receiving.room.lacksRoom)

const passOnAdmin = (node: NodeState, leader: NodeId, request: Administer): void => {
  if (request.hops >= maxHops) return request.done({ _tag: "NotLeader" })
  if (request.command._tag === "LeaseTimes" && request.command.renews && refusesRenewals(node)) {
    const message = `${node.id} cannot follow the leader, because its disk is full; free space, or use another member`
    return request.done({ _tag: "Failed", error: new NoLeader({ message }) })
  }
  const id = node.nextRequestId()
  const sent = node.send(leader, {
    _tag: "AdminRequest",
    id,
    hops: request.hops + 1,
    remainingMs: Math.max(1, Math.ceil(request.deadline - node.now)),
    command: request.command
  })
  if (sent) node.changes.forward(id, request)
  else node.changes.wait(request)
}

/** Keeps a caller's request until there is a leader to forward it to, or this node leads. */
export const keepForLeader = (
  node: NodeState,
  message: Extract<NodeMessage, { readonly _tag: "Propose" | "Read" | "Administer" }>
): void => {
  switch (message._tag) {
    case "Propose":
      node.writes.admit(message.write)
      return node.writes.park(message.write)
    case "Read":
      node.reads.admit(message.read)
      if (message.read.minRevision > node.machine.revision) node.reads.lacksRevision = true
      return node.reads.wait(message.read)
    case "Administer":
      return node.changes.wait(message)
  }
}

/** Answers a request that only a leader could serve. Cluster changes wait for one. */
export const answerUnled = (
  node: NodeState,
  envelope: Envelope,
  message: PeerMessageOf<"ForwardRequest"> | PeerMessageOf<"ReadIndexRequest"> | PeerMessageOf<"AdminRequest">
): void => {
  const { from } = envelope
  switch (message._tag) {
    case "ForwardRequest":
      return refuseForward(node, from, message)
    case "ReadIndexRequest":
      node.send(from, { _tag: "ReadIndexReply", id: message.id, index: null })
      return
    case "AdminRequest": {
      const request = peerRequest(node, envelope, message)
      if (request !== null) node.changes.wait(request)
    }
  }
}

/** Handles the leader's reply to a forwarded request. */
export const takeAnswer = (
  node: NodeState,
  from: NodeId,
  message: PeerMessageOf<"ForwardReply"> | PeerMessageOf<"ReadIndexReply"> | PeerMessageOf<"AdminReply">
): void => {
  switch (message._tag) {
    case "ForwardReply":
      return takeForwardReply(node, from, message)
    case "ReadIndexReply":
      if (message.index === null) distrust(node, from)
      return node.reads.answered(message.id, message.index)
    case "AdminReply": {
      const request = node.changes.takeForwarded(message.id)
      if (request === undefined) return
      if (message.result._tag !== "NotLeader") return request.done(message.result)
      distrust(node, from)
      node.changes.wait(request)
    }
  }
}

/**
 * Turns a peer's cluster change into a request whose result goes back to the peer. Returns null if it is answered
 * already: a node that asks to join, but is too old for the cluster, gets its refusal from any member.
 */
export const peerRequest = (
  node: NodeState,
  envelope: Envelope,
  request: PeerMessageOf<"AdminRequest">
): Administer | null => {
  const { from } = envelope
  const done = (result: AdminResult) => {
    node.send(from, { _tag: "AdminReply", id: request.id, result })
    node.parts.transport.flush()
  }
  const { command } = request
  const error = command._tag === "Join" && command.id === from ? refuseOlderJoiner(node, envelope) : null
  if (error !== null) {
    done({ _tag: "Failed", error })
    return null
  }
  return counted(node, {
    _tag: "Administer",
    command,
    deadline: deadlineOfPeer(node, request.remainingMs),
    hops: request.hops,
    done
  })
}

/** Counts a cluster change until it is answered. Refuses it and returns null if there are too many. */
export const counted = ({ parts: { admission } }: NodeState, request: Administer): Administer | null => {
  if (!admission.takesChange) {
    const error = new Overloaded({
      message: "too many membership changes are in progress; try again later",
      reason: "limit",
      retryAfterMs: 1000
    })
    admission.refusals.limit++
    request.done({ _tag: "Failed", error })
    return null
  }
  admission.changes++
  let isAnswered = false
  const done = (result: AdminResult) => {
    if (!isAnswered) admission.changes--
    isAnswered = true
    request.done(result)
  }
  return { ...request, done }
}
