/**
 * The fiber that finds a replica's cluster. It meets the discovered addresses again and again, and then founds a
 * cluster, joins one, or tells the transport where the members are now. Raft's state changes only by its messages.
 */
import { Cause, Duration, Effect, Latch, Option, type Scope } from "effect"
import type { ReplicaStatus } from "../DistKvStatus.ts"
import { isWildcardAddress } from "../domain/HostPort.ts"
import type { Address, ClusterId, PublicKey } from "../domain/Identity.ts"
import { findMember, needsLink } from "../domain/Membership.ts"
import type { BucketFounder } from "../node/BackupHook.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { Discovery } from "../ports/Discovery.ts"
import type { LogStore } from "../ports/LogStore.ts"
import type { Meetings } from "../ports/Transport.ts"
import { noteDisk } from "../raft/membership/Disks.ts"
import type { ReplicaState } from "../raft/membership/ReplicaState.ts"
import { listConnected } from "../raft/membership/Upkeep.ts"
import { Answering } from "./Answering.ts"
import { Founding } from "./Founding.ts"
import { Joining } from "./Joining.ts"
import { leave } from "./Leaving.ts"
import { type Presence, replyText, requestText } from "./Meeting.ts"
import { NonVoter } from "./NonVoter.ts"
import { Outdated, SetsAside } from "./Outdated.ts"
import { chooseOwnAddress } from "./OwnAddress.ts"
import { hasPlace } from "./Place.ts"
import { hasLeader, isIgnoredByFounders, readClusterId, readPresence } from "./Presence.ts"
import { describeLack, describeNeededVoters, readReplicaStatus } from "./Report.ts"
import { makeReportLog } from "./ReportLog.ts"
import { SoleVoter } from "./SoleVoter.ts"
import { findSuccessor, stopForSuccessor } from "./Successor.ts"
import { type Answer, Survey } from "./Survey.ts"

/** How long results last, in election timeouts. */
const lasts = {
  /** While this replica lacks a cluster, a leader or a voter. */
  searching: 1,
  settled: 5,
  /** A round of a settled replica. */
  unchanged: 3,
  /** The answer of this replica itself, or of a member that it is connected to. */
  known: 60,
  /** Such an answer from the member's own address, while there is a leader. The link shows who listens there. */
  linked: 600,
  /** A learner's answer from another learner. A new replica at that address finds the voters by itself. */
  unlinked: 600,
  /** An empty replica founds nothing for this long after it has met a member, even if discovery drops its address. */
  member: 10,
  /** A member of another cluster that has come to this replica. It comes again after `settled`. */
  visitor: 15,
  /** After the loss of a leader, answers may still say that there is one. */
  leader: 3,
  /** A new member has no links yet. That is no lost quorum for this long, or until it has had a leader. */
  connecting: 10
}

const describeVisitor = ({ address, from }: Answer): string =>
  `${from.id} at ${address}, of cluster ${from.clusterId}, has this replica among its peers, but is not among this ` +
  "replica's. This replica neither joins that cluster nor founds one while that lasts: correct the peers, or give " +
  "each cluster its own secret or name"

/** True if this node has a leader, and is connected to all voters. */
const isWhole = (state: RaftNode["state"]): boolean => {
  const connected = listConnected(state)
  return hasLeader(state) &&
    state.membership.members.every(({ id, standing }) => standing !== "voter" || connected.has(id))
}

class Replica {
  private readonly node: RaftNode
  private readonly replica: ReplicaState
  private readonly meetings: Meetings
  private readonly answering: Answering
  private readonly wake = Latch.makeUnsafe(false)
  private readonly visitors = new Map<ClusterId, { readonly address: string; readonly until: number }>()
  /** The clusters that this replica has found through its own peers while it was empty. It joins no other (I88). */
  private readonly found = new Set<ClusterId>()
  /** The end of `lasts.connecting`. It is infinitely far while this replica has no cluster. */
  private connectingUntil = Number.NEGATIVE_INFINITY

  constructor(node: RaftNode, replica: ReplicaState, meetings: Meetings) {
    this.node = node
    this.replica = replica
    this.meetings = meetings
    this.answering = new Answering(node)
  }

  readonly start = Effect.fnUntraced(
    { self: this },
    function*(this: Replica, bucket: BucketFounder | null): Effect.fn.Return<void, never, LogStore | Scope.Scope> {
      const { answering, meetings, node, replica, wake } = this
      const { state } = node
      const soleVoter = new SoleVoter(node, replica)
      const nonVoter = new NonVoter(node, replica)
      replica.setsAside = yield* SetsAside
      const outdated = new Outdated(node, replica.setsAside)
      const met = (from: Presence, address: Address | null): void => {
        if (soleVoter.meet(from, address)) wake.openUnsafe()
      }
      const survey: Survey = yield* Survey.make({
        node: state,
        meetings,
        discovery: Option.getOrUndefined(yield* Effect.serviceOption(Discovery)),
        met,
        changed: (answer) => {
          if (answer !== null) this.meet(survey, answer.publicKey, answer.from, answer.address, true)
          wake.openUnsafe()
        }
      })
      meetings.answer((publicKey, text, reply) => {
        const request = requestText.decode(text)
        if (request === null || node.refusal() !== null) return
        this.meet(survey, publicKey, request.from, request.from.address, false)
        answering.answer(publicKey, request, (answer) => reply(replyText.encode(answer)))
        met(request.from, request.from.address)
      })
      const founding = new Founding(state, survey, answering, bucket)
      const steps = { founding, joining: new Joining(node, survey, founding) }
      const log = makeReportLog(state)
      const round = Effect.gen({ self: this }, function*() {
        wake.closeUnsafe()
        replica.recentPeers.noteConnected(listConnected(state), state.parts.clock())
        yield* nonVoter.step()
        yield* this.refresh(survey)
        this.findOwnAddress(survey)
        yield* stopForSuccessor(node, survey)
        yield* outdated.step(survey)
        const waiting = (yield* soleVoter.step(survey)) ?? (yield* this.step(survey, steps))
        replica.report = { waiting, missing: survey.missing(false), otherClusters: this.listOtherClusters(survey) }
        hasPlace(state, replica)
        yield* log(readReplicaStatus(state, replica))
        yield* this.pause(replica.hasPlace && waiting === null)
      })
      const rounds = Effect.forever(Effect.catchDefect(round, (defect) =>
        Effect.andThen(
          Effect.logError("looking after the other replicas has failed, trying again", Cause.die(defect)),
          Effect.sleep(Duration.millis(lasts.settled * state.parts.electionTimeout))
        )))
      yield* Effect.forkScoped(Effect.raceFirst(rounds, Effect.exit(node.stopped)))
      const leaving = Effect.suspend(() => leave(node, replica, state.parts.permit !== undefined))
      const beginClose = replica.beginClose = yield* Effect.cached(Effect.annotateLogs(leaving, "node", state.id))
      yield* Effect.addFinalizer(() => Effect.andThen(beginClose, () => log(readReplicaStatus(state, replica))))
    }
  )

  /** Waits for the next round. Some are left out while the leader, the members and their links stay the same. */
  private readonly pause = Effect.fnUntraced({ self: this }, function*(this: Replica, isSettled: boolean) {
    const { state } = this.node
    const { membership, term } = state
    const pause = Duration.millis(state.parts.electionTimeout / (isSettled ? 1 : 4))
    for (let i = 0; i < lasts.unchanged; i++) {
      if (Option.isSome(yield* Effect.timeoutOption(this.wake.await, pause))) return
      if (!isSettled || state.membership !== membership || state.term !== term || !isWhole(state)) return
    }
  })

  /** Notes a replica that this one has asked, or that has come to it. */
  private meet(survey: Survey, key: PublicKey, from: Presence, address: Address | null, wasAsked: boolean): void {
    const { state } = this.node
    const { clock, electionTimeout } = state.parts
    if (address === null || from.id === state.id) return
    const own = readClusterId(state)
    // A recovered copy of a member has its id and key, and must not draw that member's links away.
    const isMember = findMember(state.membership, from.id)?.publicKey === key && (from.clusterId ?? own) === own
    if (isMember) this.meetings.locate(from.id, address)
    if ((from.clusterId ?? own) === (own ?? from.clusterId)) noteDisk(state, from.id, from.disk)
    if (from.clusterId === null || (from.clusterId !== own && isIgnoredByFounders(state, from))) return
    if (own === null && wasAsked && survey.isDiscovered(address)) this.found.add(from.clusterId)
    if (own !== null && own !== from.clusterId) {
      if (wasAsked) return
      this.visitors.set(from.clusterId, { address, until: clock() + lasts.visitor * electionTimeout })
      if (!from.predecessors.some(({ clusterId }) => clusterId === own)) return
      // A successor counts only once it has answered at a discovered address, so that is asked at once.
      survey.outdateNames()
      if (findSuccessor(survey, own) === undefined) survey.outdate(address)
      this.wake.openUnsafe()
    } else if (own === null || (!wasAsked && !hasLeader(state))) {
      survey.include(address, lasts.member * electionTimeout)
      this.wake.openUnsafe()
    }
  }

  private refresh(survey: Survey): Effect.Effect<void> {
    const { state } = this.node
    const { electionTimeout, publicKey } = state.parts
    const connected = listConnected(state)
    const isLed = hasLeader(state)
    // The peers may all be gone, while the members still run.
    for (const { address, id } of isLed ? [] : state.membership.members) {
      if (id !== state.id && connected.has(id)) survey.include(address, lasts.searching * electionTimeout)
    }
    const usual = electionTimeout * (isWhole(state) ? lasts.settled : lasts.searching)
    const isKnown = (answer: Answer) =>
      answer.publicKey === publicKey || (isLed && answer.from.id !== state.id && connected.has(answer.from.id))
    return survey.refresh(usual, (answer) => {
      if (answer === null) return usual
      const isLinked = isLed && findMember(state.membership, answer.from.id)?.address === answer.address
      if (isKnown(answer)) return (isLinked ? lasts.linked : lasts.known) * electionTimeout
      return isLed && !needsLink(state.membership, state.id, answer.from.id) ? lasts.unlinked * electionTimeout : usual
    })
  }

  private findOwnAddress(survey: Survey): void {
    const { state, transport } = this.node
    const { address: listening, http, publicKey } = state.parts
    if (!isWildcardAddress(listening)) return
    const address = chooseOwnAddress(survey.answers, publicKey, state.introduction?.address ?? null)
    if (address === null || address === state.address) return
    state.introduction = { address, http }
    transport.introduce(state.introduction)
  }

  /** Founds or joins a cluster if that is needed and possible. Returns what this replica waits for. */
  private step(
    survey: Survey,
    { founding, joining }: { readonly founding: Founding; readonly joining: Joining }
  ): Effect.Effect<string | null> {
    const { replica } = this
    const { state } = this.node
    const own = readClusterId(state)
    const members = survey.answers.filter(({ from }) =>
      from.id !== state.id && from.clusterId !== null && findSuccessor(survey, from.clusterId) === undefined &&
      (own !== null || !isIgnoredByFounders(state, from))
    )
    const [member, ...more] = members.filter(({ from, standing }) =>
      own === null ? standing !== null || this.found.has(from.clusterId!) : from.clusterId === own && from.hasLeader
    )
    if (own !== null) {
      const silentMs = state.parts.clock() - state.election.leaderContactAt
      const isLost = member !== undefined && !hasLeader(state) && state.ownMembership.refused === null &&
        silentMs >= lasts.leader * state.parts.electionTimeout
      const present = [readPresence(state), ...members.map(({ from }) => from).filter((one) => one.clusterId === own)]
      return isLost && !replica.isLeaving
        ? joining.step([member, ...more])
        : Effect.succeed(
          this.describeConnecting() ?? describeNeededVoters(state, present) ?? describeLack(state, replica)
        )
    }
    this.connectingUntil = Number.POSITIVE_INFINITY
    if (replica.peers.length === 0) return Effect.succeed("this node has neither peers nor an address to join")
    if (member !== undefined) return joining.step([member, ...more])
    if (members[0] !== undefined) return Effect.succeed(describeVisitor(members[0]))
    if (replica.mayFound && replica.expect !== null) return founding.step(replica.expect)
    const missing = survey.missing(false).map(({ address, reason }) => `; ${address}: ${reason}`).join("")
    const hint = replica.voter ? "" : ". With voter: false, it never founds or restores one: start the other replicas"
    return Effect.succeed(`no member of a cluster has answered at ${replica.peers.join(", ")}${missing}${hint}`)
  }

  private describeConnecting(): string | null {
    const { state } = this.node
    const now = state.parts.clock()
    const isOver = hasLeader(state) || state.ownMembership.refused !== null
    const latest = isOver ? now : now + lasts.connecting * state.parts.electionTimeout
    this.connectingUntil = Math.min(this.connectingUntil, latest)
    return now < this.connectingUntil ? "this replica is connecting to its new cluster" : null
  }

  private listOtherClusters(survey: Survey): ReplicaStatus["otherClusters"] {
    const { state } = this.node
    const own = readClusterId(state)
    for (const [id, { until }] of this.visitors) if (until <= state.parts.clock()) this.visitors.delete(id)
    const others = new Map([...this.visitors].map(([id, { address }]) => [id, address]))
    for (const { address, from } of own === null ? [] : survey.answers) {
      const { clusterId } = from
      if (clusterId !== null && clusterId !== own && !isIgnoredByFounders(state, from)) others.set(clusterId, address)
    }
    return [...others].map(([clusterId, address]) => ({ clusterId, address }))
  }
}

/** Runs the replica until the scope closes. It then gives up its vote, before its node closes. */
export const start = (
  node: RaftNode,
  replica: ReplicaState,
  bucket: BucketFounder | null
): Effect.Effect<void, never, LogStore | Scope.Scope> => {
  const { meetings } = node.transport
  return meetings === undefined
    ? Effect.die("a replica was started on a transport without meetings")
    : new Replica(node, replica, meetings).start(bucket).pipe(Effect.annotateLogs("node", node.state.id))
}
