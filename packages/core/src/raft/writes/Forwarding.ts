/**
 * Forwarded writes, on both sides: how a node sends its callers' writes to the leader, and how a leader takes them.
 *
 * Each forwarded write gets a number in the sender's own session (thesis §6.3), by which the sender recognizes the
 * entry when it applies it. The write is sent again, within its deadline, only if no log can hold it: either the leader
 * says that it did not take the write, or a new leader leads and the entries that it inherited are applied. Without a
 * session (none is open yet), only the first case allows that.
 *
 * No more bytes are in flight than fit into an append window. The other writes wait on this node, and are refused if
 * they would wait too long (`LateAnswers.ts`). So a slow leader slows down its followers' callers, and they do not slow
 * down the leader.
 */
import { InvalidRequest, OutcomeUnknown, Overloaded, type WriteError } from "../../DistKvError.ts"
import { commandKind } from "../../domain/Command.ts"
import type { NodeId } from "../../domain/Identity.ts"
import { type Envelope, maxCallMs, type PeerMessageOf } from "../../domain/PeerMessage.ts"
import { isMemberSession, type SessionId } from "../../domain/Position.ts"
import { sessionOf, unstamped } from "../../formats/RecordCodec.ts"
import { kindOf, putSession } from "../../formats/RecordHeader.ts"
import { encodeCommand, forwardedCommand } from "../../store/Commands.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { mayListen } from "../roles/PeerRules.ts"
import { type PendingWrite, pendingWrite } from "./PendingWrite.ts"
import type { CallTrace, WriteTraces } from "./WriteTraces.ts"

/** A request is forwarded at most this many times. */
export const maxHops = 2

/** Forwards writes in order until one has to wait for another turn. No later write passes it, however small. */
export const forwardParked = (node: NodeState, leader: NodeId): void => {
  const waits = !findSession(node) && openSession(node)
  let blocked = false
  for (const write of node.writes.takeParked()) {
    // The next sweep fails expired writes, and can still say that nothing was written.
    if (write.phase !== "Parked" || write.deadline <= node.now) continue
    // Writes that wait for this node's session must not hold up its opening.
    const stays = (blocked && !isOpening(write)) || (waits && wantsNumber(write)) ||
      !node.writes.forwarded.takes(write.record.length) || !forward(node, leader, write)
    if (!stays) continue
    blocked = true
    node.writes.park(write)
  }
}

/**
 * True if this node has to number the write: it comes from a caller here, is in no client's session, and has no number
 * yet.
 */
const wantsNumber = (write: PendingWrite): boolean =>
  write.origin === null && write.sequence === 0 && !isOpening(write) && sessionOf(write.record) === 0

/** True if the write opens this node's own session, not a client's. */
const isOpening = (write: PendingWrite): boolean => kindOf(write.record) === commandKind.OpenSession && write.retryable

/** Returns false if the link did not take the write. */
const forward = (node: NodeState, leader: NodeId, write: PendingWrite): boolean => {
  if (write.hops >= maxHops) {
    node.writes.turnBack(write)
    return true
  }
  if (node.session.id !== 0 && wantsNumber(write)) number(node, write)
  if (!write.retryable) write.retryable = sessionOf(write.record) !== 0
  const id = node.nextRequestId()
  const request: PeerMessageOf<"ForwardRequest"> = {
    _tag: "ForwardRequest",
    run: node.session.run,
    id,
    leaderTerm: node.term,
    hops: write.hops + 1,
    remainingMs: Math.max(1, Math.ceil(write.deadline - node.now)),
    record: write.record
  }
  const trace = write.trace?.forward(leader, write.attempts + 1)
  const sent = node.send(leader, trace === undefined ? request : { ...request, trace })
  if (!sent) return false
  node.counters.forwarded++
  if (write.attempts > 0) node.counters.retried++
  node.writes.forward(write, id, node.term, node.now, node.parts.electionTimeout)
  return true
}

const number = ({ session }: NodeState, write: PendingWrite): void => {
  // The transport may still hold the bytes of an earlier attempt.
  if (write.attempts > 0) write.record = unstamped(write.record)
  write.sequence = session.assign()
  putSession(write.record, session.id, write.sequence, session.lowest)
}

/** Looks up this node's own session in the replicated state. */
const findSession = (node: NodeState): boolean => {
  const { machine, now, session } = node
  const found = machine.sessions.ofMember(node.id)
  session.id = found !== undefined && found.owner?.run === node.session.run ? found.id : 0 as SessionId
  session.release(now)
  return session.id !== 0
}

/** Asks for a session for this node. Returns true if writes should wait for it, for at most an election timeout. */
const openSession = (node: NodeState): boolean => {
  const { now, parts, session } = node
  if (!session.isOpening && now >= session.askAgainAt) {
    session.isOpening = true
    session.waitUntil = now + parts.electionTimeout
    session.askAgainAt = now + 4 * parts.electionTimeout
    const write = pendingWrite({
      record: encodeCommand({ _tag: "OpenSession", owner: { member: node.id, run: node.session.run } }),
      deadline: now + 4 * parts.electionTimeout,
      origin: null,
      hops: 0,
      settle: () => {
        session.isOpening = false
        session.waitUntil = Number.NEGATIVE_INFINITY
        // Begins a turn, which sends the writes that waited.
        parts.offer({ _tag: "SweepDue" })
      }
    })
    // Repeating it opens no second session, since it names this run of the process.
    write.retryable = true
    node.writes.admit(write)
    node.writes.park(write)
  }
  return session.isOpening && now < session.waitUntil
}

/** Handles the leader's reply to a forwarded write. */
export const takeForwardReply = (
  node: NodeState,
  from: NodeId,
  { id, result }: PeerMessageOf<"ForwardReply">
): void => {
  const write = node.writes.forwarded.take(id, node.now)
  if (write === undefined || write.phase === "Settled") return
  write.trace?.replied(result._tag)
  switch (result._tag) {
    case "Applied":
      return node.writes.answer(write, result.index, result.outcome, node.machine.applied)
    case "NotLeader":
      distrust(node, from)
      return node.writes.park(write)
    case "Absent":
      return node.writes.park(write)
    case "Refused":
      // An earlier copy was accepted, and only the session knows its outcome. The leader is asked again later.
      if (write.isInDoubt && write.retryable) return node.writes.forwarded.keep(write)
      return node.writes.refuse(write, asWriteError(result.error))
    case "Unknown":
      // If the write is in a log, its entry will settle it; otherwise the next leader's first entry will.
      if (write.retryable) return node.writes.forwarded.keep(write)
      return node.writes.loseTrack(write, "the leader does not know whether the write took effect")
  }
}

/** Forgets a leader that denies leading, until it is heard from as leader again. */
export const distrust = (node: NodeState, from: NodeId): void => {
  if (node.leader === from) node.setLeader(null)
}

const asWriteError = (
  error: Extract<PeerMessageOf<"ForwardReply">["result"], { _tag: "Refused" }>["error"]
): WriteError => {
  switch (error._tag) {
    case "InvalidRequest":
    case "Overloaded":
    case "StorageFull":
    case "Shutdown":
    case "DeadlineExceeded":
    case "NoLeader":
      return error
    default:
      // Other errors of a peer do not prove that the write had no effect.
      return new OutcomeUnknown({ message: error.message })
  }
}

/** Answers a forwarded write on a node that does not lead. */
export const refuseForward = (node: NodeState, from: NodeId, request: PeerMessageOf<"ForwardRequest">): void => {
  if (!node.forwardFilter.accept(from, request.run, request.id)) return
  node.forwardFilter.refuse(from, request.run, request.id)
  const isAbsent = node.forwardFilter.hasSeenAllOf(request.leaderTerm)
  const result = isAbsent ? { _tag: "NotLeader" as const } : { _tag: "Unknown" as const }
  node.send(from, { _tag: "ForwardReply", id: request.id, result })
}

/** Answers a forwarded write that did not fit into the inbox. No copy of it will be accepted later. */
export const refuseShed = (node: NodeState, envelope: Envelope): void => {
  const { from, message } = envelope
  if (message._tag !== "ForwardRequest" || !mayListen(node, envelope)) return
  if (!node.forwardFilter.hasSeenAllOf(message.leaderTerm)) return refuseForward(node, from, message)
  if (!node.forwardFilter.accept(from, message.run, message.id)) return
  node.forwardFilter.refuse(from, message.run, message.id)
  const text = `${node.id} has too many unprocessed writes from ${from}; try again later, or write less at once`
  const error = new Overloaded({ message: text, reason: "limit", retryAfterMs: 100 })
  node.send(from, { _tag: "ForwardReply", id: message.id, result: { _tag: "Refused", error } })
}

/**
 * The deadline of a peer's request. The remaining time may be forwarded again, so it must stay within the range of the
 * format.
 */
export const deadlineOfPeer = (node: NodeState, remainingMs: number): number =>
  node.now + Math.min(remainingMs, maxCallMs)

/** Admits a peer's write on the leader. Returns null if it is refused, or a copy of an earlier one. */
export const admitForwarded = (
  node: NodeState,
  traces: WriteTraces,
  from: NodeId,
  request: PeerMessageOf<"ForwardRequest">
): PendingWrite | null => {
  if (request.leaderTerm !== node.term) {
    refuseForward(node, from, request)
    return null
  }
  if (!node.forwardFilter.accept(from, request.run, request.id)) return null
  const write = forwardedWrite(node, from, request, traces.resume(request.trace))
  node.writes.admit(write)
  const flaw = flawOfForwarded(node, from, request)
  if (flaw === null) return write
  node.writes.refuse(write, flaw)
  return null
}

/** Makes a forwarded write a pending one, whose outcome goes back to the sender. */
export const forwardedWrite = (
  node: NodeState,
  from: NodeId,
  request: PeerMessageOf<"ForwardRequest">,
  trace: CallTrace | null = null
): PendingWrite => {
  const { id, run } = request
  const write: PendingWrite = pendingWrite({
    record: request.record,
    deadline: deadlineOfPeer(node, request.remainingMs),
    origin: { from, id },
    hops: request.hops,
    settle: (settlement) => {
      const result = settlement._tag === "Failed"
        ? settlement.error._tag === "OutcomeUnknown"
          ? { _tag: "Unknown" as const }
          : { _tag: "Refused" as const, error: settlement.error }
        : settlement
      // Without an entry, as for an empty claim, the sender can only repeat the write if this reply is lost.
      const isUnlogged = result._tag === "Applied" && !write.hasEntry && write.attempts === 0
      if (result._tag === "NotLeader" || result._tag === "Refused" || isUnlogged) {
        node.forwardFilter.refuse(from, run, id)
      }
      const isKnown = result._tag === "Applied" && findsOutcome(node, from, write)
      if (!isKnown) node.send(from, { _tag: "ForwardReply", id, result })
      trace?.end(result._tag === "Applied" ? "ok" : settlement._tag === "Failed" ? settlement.error._tag : result._tag)
    }
  }, trace)
  return write
}

/** True if the sender needs no reply, because it recognizes the write when it applies its entry. */
const findsOutcome = (node: NodeState, from: NodeId, { hasEntry, index, record, trace }: PendingWrite): boolean =>
  hasEntry && trace === null && sessionOf(record) !== 0 && kindOf(record) !== commandKind.Seal &&
  node.leadership?.hasTold(from, index) === true

/**
 * Why a forwarded write must not enter the log; null if it may. It has to be valid, and must not use another member's
 * session. That can be checked only on the first link, since members also forward for others.
 */
const flawOfForwarded = (
  node: NodeState,
  from: NodeId,
  { hops, record }: PeerMessageOf<"ForwardRequest">
): InvalidRequest | null => {
  const command = forwardedCommand(record, node.parts.limits.valueBytes)
  if (command === null) return new InvalidRequest({ message: "the forwarded record is not a valid command" })
  const session = sessionOf(record)
  const isOpening = command._tag === "OpenSession" && session === 0
  if (hops > 1 || command._tag === "Seal" || (session === 0 && !isOpening)) return null
  const isForeign = isOpening
    ? command.owner !== null && command.owner.member !== from
    : isMemberSession(session) && (node.machine.sessions.find(session)?.owner?.member ?? from) !== from
  return isForeign ? new InvalidRequest({ message: "the session belongs to another member" }) : null
}
