/**
 * The next change with which a leader keeps the expected number of voters, and the membership small (the changes
 * are those of thesis §4.1; §4.4 discusses making them without an operator).
 *
 * A voter that is gone loses its vote before its successor gets one: the other way round, the quorum would depend on
 * the newcomer too. A voter that still runs loses its vote afterwards, so that the cluster tolerates as many failures
 * as before.
 *
 * Invariant: a vote is taken only if a learner is ready to get it, or if there are too many voters. A learner that
 * joined as one on purpose is never promoted.
 */
import type { NodeId } from "../../domain/Identity.ts"
import type { MemberChange, Membership } from "../../domain/Membership.ts"

/** A leader's knowledge of a member. */
export interface Condition {
  /** The time without an answer, as far as the leader has led and run. */
  readonly silentMs: number
  readonly isConnected: boolean
  /** It has said that it closes. */
  readonly isLeaving: boolean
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

type Known = Condition & { readonly id: NodeId }

const seconds = (ms: number): string => `${Math.round(ms / 100) / 10} s`

const bySilence = (a: Known, b: Known): number => b.silentMs - a.silentMs

/** Null if nothing is to be done. `leader` is never demoted: it must hand over leadership first. */
export const planUpkeep = (
  membership: Membership,
  leader: NodeId,
  conditionOf: (id: NodeId) => Condition,
  limits: UpkeepLimits
): Step | null => {
  const members = membership.members.map(({ id, standing }) => ({ id, standing, ...conditionOf(id) }))
  const voters = members.filter(({ standing }) => standing === "voter")
  const ready = members.filter(({ isFit, isLeaving, standing }) => standing === "joining" && isFit && !isLeaving)
  const step = voters.length > limits.expect
    ? dropSurplus(voters, leader, limits)
    : fillPlace(membership, voters, ready, limits)
  return step ?? forgetLearner(members.filter(({ standing }) => standing !== "voter"), limits)
}

const dropSurplus = (voters: ReadonlyArray<Known>, leader: NodeId, { expect, lateMs }: UpkeepLimits): Step | null => {
  const others = voters.filter(({ id }) => id !== leader).sort(bySilence)
  const demote = ({ id }: Known, reason: string): Step => ({ action: "demoted", member: id, reason })
  const silent = others.find(({ isConnected, silentMs }) => silentMs >= lateMs || !isConnected)
  if (silent !== undefined) return demote(silent, `it cannot be reached, and ${expect} voters are expected`)
  const leaving = others.find(({ isLeaving }) => isLeaving)
  if (leaving !== undefined) return demote(leaving, "it is closing")
  if (voters.some(({ isLeaving }) => isLeaving)) return null
  // The choice must not change from one heartbeat to the next.
  const last = voters.findLast(({ id }) => id !== leader)
  return last === undefined ? null : demote(last, `there are ${voters.length} voters, but ${expect} are expected`)
}

const fillPlace = (
  { upkeep }: Membership,
  voters: ReadonlyArray<Known>,
  ready: ReadonlyArray<Known>,
  { expect, replaceAfterMs }: UpkeepLimits
): Step | null => {
  const [successor] = ready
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
      last?.action === "demoted"
        ? `it takes the place of ${last.member}`
        : `the cluster had ${voters.length} of ${expect} voters`
    )
  }
  const leaving = voters.find(({ isLeaving }) => isLeaving)
  return leaving === undefined ? null : promote(`it takes the place of ${leaving.id}, which is closing`)
}

const forgetLearner = (learners: ReadonlyArray<Known>, { forgetAfterMs, lateMs }: UpkeepLimits): Step | null => {
  const silent = learners.filter(({ silentMs }) => silentMs >= lateMs).sort(bySilence)
  const [longest] = silent
  if (longest === undefined) return null
  const forget = (reason: string): Step => ({ action: "forgotten", member: longest.id, reason })
  if (longest.silentMs >= forgetAfterMs) return forget(`it has been silent for ${seconds(longest.silentMs)}`)
  return silent.length > mostSilentLearners ? forget(`more than ${mostSilentLearners} learners are silent`) : null
}
