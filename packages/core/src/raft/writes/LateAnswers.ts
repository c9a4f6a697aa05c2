/**
 * Handles slow replies to forwarded writes. The leader is asked about writes in flight, and waiting writes are refused
 * if their answers would come too late. Sending a write twice would only slow down the leader, or the link to it, even
 * more.
 */
import { NoLeader, Overloaded } from "../../DistKvError.ts"
import type { NodeId } from "../../domain/Identity.ts"
import type { PeerMessageOf } from "../../domain/PeerMessage.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { PendingWrite } from "./PendingWrite.ts"

/** The most writes that one inquiry names. */
const askedAtOnce = 4096

/** Asks the leader about the unanswered writes whose `askAt` is at most `dueBy`. */
const ask = (node: NodeState, leader: NodeId, dueBy: number): void => {
  const { now, parts, term, writes } = node
  const due: Array<PendingWrite> = []
  for (const write of writes.forwarded.all()) if (write.askAt <= dueBy && write.term === term) due.push(write)
  while (due.length > 0) {
    const asked = due.splice(0, askedAtOnce)
    const ids = asked.map(({ requestId }) => requestId)
    const isSent = node.send(leader, { _tag: "ForwardInquiry", run: node.session.run, leaderTerm: term, ids })
    for (const write of asked) write.askAt = isSent ? now + Math.max(parts.electionTimeout, now - write.sentAt) : now
  }
}

/** Asks the leader about writes that have had no reply for one election timeout, then for two, four, and so on. */
export const askLate = (node: NodeState, leader: NodeId): void => ask(node, leader, node.now)

/** Asks the leader about all unanswered writes, because the link that carried them may have been replaced. */
export const askAfterLoss = (node: NodeState, leader: NodeId): void => {
  node.writes.forwarded.mayBeLost = false
  node.writes.repeatSeals(node.term)
  ask(node, leader, Number.POSITIVE_INFINITY)
}

/** Answers for the writes that this leader never accepted, or refused. No copy of them will be accepted later. */
export const answerInquiry = (
  node: NodeState,
  from: NodeId,
  { ids, leaderTerm, run }: PeerMessageOf<"ForwardInquiry">
): void => {
  if (leaderTerm !== node.term) return
  for (const id of ids) {
    if (!node.forwardFilter.isAbsent(from, run, id)) continue
    node.send(from, { _tag: "ForwardReply", id, result: { _tag: "Absent" } })
  }
}

/** Refuses all waiting writes with the error on which a client tries another member. */
const refuseWaiting = ({ writes }: NodeState, message: string): void => {
  for (const write of writes.waiting) if (!write.isInDoubt) writes.refuse(write, new NoLeader({ message }))
}

/** Refuses waiting writes that could not be answered before their deadlines. */
export const refuseLate = (node: NodeState): void => {
  const { floor: { obstacle }, now, parts, receiving, writes } = node
  if (obstacle !== null) return refuseWaiting(node, `${obstacle}. Nothing was written; try another member`)
  if (receiving.isAwaited) {
    // A small snapshot is installed in a moment.
    if (now - receiving.incoming!.since < parts.electionTimeout) return
    return refuseWaiting(
      node,
      `${node.id} is receiving a snapshot and cannot follow the leader yet; try another member`
    )
  }
  const answerMs = writes.forwarded.answerTime(now)
  if (answerMs === 0) return
  let ahead = 0
  for (const write of writes.waiting) {
    if (write.phase !== "Parked") continue
    // There is room in flight, so these writes wait for something else.
    if (ahead === 0 && writes.forwarded.takes(write.record.length)) return
    // The time until there is room, plus the time for a reply, plus the same again as a reserve.
    const wait = answerMs * (ahead / parts.limits.inflightBytes + 2)
    if (write.isInDoubt || wait <= write.deadline - now) ahead += write.record.length
    else {
      const message = "the leader, or the connection to it, is too slow for the writes that are waiting here; " +
        "try again later, or write less"
      writes.refuse(write, new Overloaded({ message, reason: "follower", retryAfterMs: Math.ceil(wait) }))
    }
  }
}
