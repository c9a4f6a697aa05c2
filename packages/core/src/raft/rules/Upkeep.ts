/**
 * The next change with which a leader keeps the expected number of voters, and the membership small (the changes
 * are those of thesis §4.1; §4.4 discusses making them without an operator).
 *
 * A voter that is gone loses its vote before its successor gets one: the other way round, the quorum would depend on
 * the newcomer too. A voter that still runs loses its vote afterwards, so that the cluster tolerates as many failures
 * as before.
 *
 * Invariant: a vote is taken only if a learner is ready to get it, if there are too many voters, or if a voter closes
 * that does not come back. A learner that closes, or joined as one on purpose, is never promoted.
 * A learner on a fleeting disk never gets the vote of a member on a lasting one (I231).
 * `Shrinking.ts` has the rule for voters that close and keep their disks.
 */
import type { NodeId } from "../../domain/Identity.ts"
import type { Member, MemberChange, Membership } from "../../domain/Membership.ts"
import type { DiskKind } from "../../domain/PeerMessage.ts"
import { chooseNext, chooseSurplus, improvesSpread, type Located } from "./Spread.ts"

/** A leader's knowledge of a member. */
export interface Condition {
  /** The time without an answer, as far as the leader has led and run. */
  readonly silentMs: number
  readonly isConnected: boolean
  /** It has said that it closes. */
  readonly isLeaving: boolean
  /** The time since it has said that it closes and does not come back; null if it has not. */
  readonly goingMs: number | null
  readonly zone: string | null
  readonly disk: DiskKind | undefined
  /** It has said that it runs with `voter: false`. */
  readonly neverVotes: boolean
  /** For a learner: it has caught up, has disk space, and every live voter reaches it. */
  readonly isFit: boolean
}

export interface UpkeepLimits {
  readonly expect: number
  /** After this much silence, a member is not just late. */
  readonly lateMs: number
  readonly replaceAfterMs: number
  readonly forgetAfterMs: number
}

export type Step = Omit<MemberChange, "at">

/**
 * The most silent learners that are kept. Each leader counts silence anew, so if replicas are replaced often, no
 * learner ever reaches `forgetAfterMs`.
 */
export const mostSilentLearners = 8

/** In units of `lateMs`: a voter that does not come back keeps its vote this long for a learner that catches up. */
const holdsFor = 2

type Known = Condition & Located & Pick<Member, "id" | "standing">

const seconds = (ms: number): string => `${Math.round(ms / 100) / 10} s`

const bySilence = (a: Known, b: Known): number => b.silentMs - a.silentMs

const isAway = ({ isConnected, silentMs }: Known, { lateMs }: UpkeepLimits): boolean =>
  silentMs >= lateMs || !isConnected

const isFleeting = ({ disk }: Known): boolean => disk === "fleeting"

const isLasting = ({ disk }: Known): boolean => disk === "lasting"

const demote = ({ id }: Known, reason: string): Step => ({ action: "demoted", member: id, reason })

/** Null if nothing is to be done. `leader` is never demoted: it must hand over leadership first. */
export const planUpkeep = (
  membership: Membership,
  leader: NodeId,
  conditionOf: (id: NodeId) => Condition,
  limits: UpkeepLimits
): Step | null => {
  const members = membership.members.map((member) => ({ ...member, ...conditionOf(member.id) }))
  const voters = members.filter(({ standing }) => standing === "voter")
  const learners = members.filter(({ standing }) => standing !== "voter")
  const ready = members.filter(({ isFit, isLeaving, standing }) => standing === "joining" && isFit && !isLeaving)
  const eligible = [...voters, ...ready].some(isLasting) ? ready.filter((one) => !isFleeting(one)) : ready
  const step = voters.length > limits.expect
    ? dropSurplus(voters, leader, limits)
    : fillPlace(membership, voters, eligible, limits) ?? replaceFleeting(voters, ready, limits) ??
      shrink(voters, learners, leader, limits)
  return step ?? planForgetting(learners, limits)
}

const dropSurplus = (voters: ReadonlyArray<Known>, leader: NodeId, limits: UpkeepLimits): Step | null => {
  const { expect } = limits
  const others = voters.filter(({ id }) => id !== leader).sort(bySilence)
  const silent = others.find((voter) => isAway(voter, limits))
  if (silent !== undefined) return demote(silent, `it cannot be reached, and ${expect} voters are expected`)
  const leaving = others.find(({ isLeaving }) => isLeaving)
  if (leaving !== undefined) return demote(leaving, "it is closing")
  if (voters.some(({ isLeaving }) => isLeaving)) return null
  const last = chooseSurplus(voters.some(isLasting) ? others.filter(isFleeting) : [], voters) ??
    chooseSurplus(others, voters)
  return last === undefined ? null : demote(last, `there are ${voters.length} voters, but ${expect} are expected`)
}

const fillPlace = (
  { upkeep }: Membership,
  voters: ReadonlyArray<Known>,
  ready: ReadonlyArray<Known>,
  limits: UpkeepLimits
): Step | null => {
  const { expect, replaceAfterMs } = limits
  const successor = chooseNext(ready, voters.filter(({ isLeaving }) => !isLeaving))
  if (successor === undefined) return null
  const vacant = expect - voters.length
  const hasClosed = ({ isConnected, isLeaving }: Known) => isLeaving && !isConnected
  const gone = voters.find((voter) => voter.silentMs >= replaceAfterMs || hasClosed(voter))
  if (gone !== undefined && ready.length > vacant) {
    const reason = hasClosed(gone) ? "it has closed" : `it has been silent for ${seconds(gone.silentMs)}`
    return { action: "demoted", member: gone.id, reason }
  }
  const promote = (reason: string): Step => ({ action: "promoted", member: successor.id, reason })
  if (vacant > 0) {
    const last = upkeep?.changes.at(-1)
    return promote(
      last?.action === "demoted" && last.member !== successor.id
        ? `it takes the place of ${last.member}`
        : `the cluster had ${voters.length} of ${expect} voters`
    )
  }
  const leaving = voters.find(({ isLeaving }) => isLeaving)
  if (leaving !== undefined) return promote(`it takes the place of ${leaving.id}, which is closing`)
  // The vote that is then too many is taken from the zone that has the most.
  return improvesSpread(successor, voters) && !voters.some((voter) => isAway(voter, limits))
    ? promote("it spreads the voters better over the zones")
    : null
}

/**
 * Among lasting disks, a learner on a fleeting one can still replace a voter of its own kind. It is promoted first even
 * if that voter is gone, because nothing tells whose vote a vacant one was.
 */
const replaceFleeting = (
  voters: ReadonlyArray<Known>,
  ready: ReadonlyArray<Known>,
  limits: UpkeepLimits
): Step | null => {
  const unsteady = voters.filter((voter) => voter.isLeaving || isAway(voter, limits))
  const replaced = unsteady.find(({ isLeaving, silentMs }) => isLeaving || silentMs >= limits.replaceAfterMs)
  if (replaced === undefined || voters.length < limits.expect || !unsteady.every(isFleeting)) return null
  const successor = chooseNext(ready, voters.filter((voter) => voter !== replaced))
  return successor === undefined
    ? null
    : { action: "promoted", member: successor.id, reason: `it takes the place of ${replaced.id}` }
}

/** Takes the votes of those that do not come back, although no learner is ready. */
const shrink = (
  voters: ReadonlyArray<Known>,
  learners: ReadonlyArray<Known>,
  leader: NodeId,
  limits: UpkeepLimits
): Step | null => {
  const going = voters.filter(({ goingMs }) => goingMs !== null)
  const isComing = (one: Known) => one.standing === "joining" && !one.isLeaving && one.silentMs < limits.lateMs
  const holdsMs = learners.some(isComing) ? holdsFor * limits.lateMs : 0
  const due = going.find(({ goingMs }) => (goingMs ?? 0) >= holdsMs)
  if (due === undefined) return null
  // The voters that remain must be a quorum by themselves.
  const away = voters.find((voter) => voter.id !== leader && isAway(voter, limits))
  if (away !== undefined && away.goingMs === null) {
    return demote(away, `it cannot be reached, and ${due.id} is closing for good`)
  }
  const next = away ?? going.find(({ id }) => id !== leader)
  return next === undefined ? null : demote(next, "it is closing for good, and no learner is ready")
}

/** The next of these learners to drop, if any. */
export const planForgetting = (
  learners: ReadonlyArray<Known>,
  { forgetAfterMs, lateMs, replaceAfterMs }: Omit<UpkeepLimits, "expect">
): Step | null => {
  const silent = learners.filter(({ silentMs }) => silentMs >= lateMs).sort(bySilence)
  const [longest] = silent
  if (longest === undefined) return null
  const forget = (reason: string): Step => ({ action: "forgotten", member: longest.id, reason })
  const closed = silent.find(({ goingMs, isConnected }) => goingMs !== null && !isConnected)
  if (closed !== undefined) return { action: "forgotten", member: closed.id, reason: "it has closed for good" }
  const dead = silent.find(({ isConnected, neverVotes, silentMs }) =>
    neverVotes && !isConnected && silentMs >= replaceAfterMs
  )
  if (dead !== undefined) return { action: "forgotten", member: dead.id, reason: "it never votes, and is gone" }
  if (longest.silentMs >= forgetAfterMs) return forget(`it has been silent for ${seconds(longest.silentMs)}`)
  return silent.length > mostSilentLearners ? forget(`more than ${mostSilentLearners} learners are silent`) : null
}
