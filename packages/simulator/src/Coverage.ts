/**
 * Counts events of simulated runs: transitions between roles, and which messages nodes received in which role. A run
 * proves nothing about events that did not occur, so the totals are asserted.
 */
import type { PeerMessage } from "@distkv/core"
import type { Role } from "@distkv/core/internal/simulator"
import { leaseHappenings } from "./clients/LeaseClient.ts"
import { lockHappenings } from "./clients/LockClient.ts"
import { modifyHappenings } from "./clients/ModifyCalls.ts"
import { pastHappenings } from "./clients/PastHappenings.ts"
import { txnHappenings } from "./clients/TxnCalls.ts"
import { watchHappenings } from "./clients/WatchPlaces.ts"
import { memberFaults } from "./faults/MemberFault.ts"
import { type FaultClass, faultClasses } from "./SimPlan.ts"
import { crashPoints, rareCrashPoints } from "./world/CrashPoint.ts"

export class Coverage {
  /** Number of each transition, such as `Follower>Candidate`. A node starts each run as `start`. */
  readonly transitions = new Map<string, number>()
  /** Number of each received message with the receiver's role, such as `VoteRequest@Leader`. */
  readonly meetings = new Map<string, number>()
  /** Number of other events, by name. */
  readonly happenings = new Map<string, number>()

  transition(from: Role | "start", to: Role): void {
    count(this.transitions, `${from}>${to}`)
  }

  meeting(message: PeerMessage["_tag"], role: Role): void {
    count(this.meetings, `${message}@${role}`)
  }

  happened(name: string): void {
    count(this.happenings, name)
  }
}

const count = (counts: Map<string, number>, name: string): void => void counts.set(name, (counts.get(name) ?? 0) + 1)

/** The totals of many runs. */
export interface CoverageTotals {
  readonly faults: ReadonlyMap<string, number>
  readonly transitions: ReadonlyMap<string, number>
  readonly meetings: ReadonlyMap<string, number>
  readonly happenings: ReadonlyMap<string, number>
}

/**
 * The names under which the effects of fault classes are counted, among the faults or the events, if they differ from
 * the class. A command to the cluster is counted only when it takes effect.
 */
const countedAs: Partial<Record<FaultClass, string>> = {
  drop: "dropped",
  dropType: "droppedByType",
  delay: "spiked",
  clog: "clogged",
  duplicate: "duplicated",
  replay: "replayed",
  reorder: "reordered",
  narrow: "overflowed",
  bandwidth: "queued",
  join: "joined",
  remove: "removed",
  standing: "voter>learner",
  address: "address changed",
  transfer: "leadership handed over",
  rotSnapshot: "damaged snapshot judged",
  replace: "came for a lost one"
}

/** Classes that affect a whole run, counted once for each run with them. */
export const wholeRunClasses: ReadonlyArray<FaultClass> = ["clockRate", "clockFar", "tight", "fuzz", "slowNode"]

/**
 * At most one of these affects one node per run, so each is rare: each must occur a few times, and all together often.
 */
const losses: ReadonlyArray<FaultClass> = ["wipe", "rot", "rollback", "rotRow", "rotStart"]

const roles: ReadonlyArray<Role> = ["Follower", "Candidate", "Leader"]

/** The transitions of figure 4 in the Raft paper, and the start. */
const expectedTransitions: ReadonlyArray<string> = [
  "start>Follower",
  "Follower>Candidate",
  "Candidate>Follower",
  "Candidate>Leader",
  "Leader>Follower"
]

/** Messages that reach nodes in every role: through delays, duplicates, or a change of role in the meantime. */
const expectedMessages: ReadonlyArray<PeerMessage["_tag"]> = [
  "AppendRequest",
  "AppendReply",
  "VoteRequest",
  "VoteReply",
  "ForwardRequest",
  "ForwardReply",
  "ReadIndexRequest",
  "ReadIndexReply",
  "TimeoutNow",
  "LinkReport",
  "StateDigest",
  "AdminRequest"
]

/** Messages that are sent only to followers or only to leaders. */
const expectedMeetings: ReadonlyArray<string> = [
  "AdminReply@Follower",
  "AdminReply@Leader",
  "ForwardInquiry@Leader",
  "SnapshotPiece@Follower",
  "SnapshotReply@Leader",
  "Refused@Follower"
]

/** These occur only if the receiver's role changes while the message is in flight. */
const rareMeetings: ReadonlyArray<string> = [
  "AdminReply@Candidate",
  "ForwardInquiry@Candidate",
  "ForwardInquiry@Follower",
  "SnapshotPiece@Candidate",
  "SnapshotPiece@Leader",
  "SnapshotReply@Candidate",
  "SnapshotReply@Follower"
]

/** Events of snapshots, members and leaders, reads of the past, and modified entries. */
const expectedHappenings: ReadonlyArray<string> = [
  "install",
  "install of a later generation",
  "install given up for another",
  "joining>voter",
  "voter>gone",
  ...pastHappenings,
  ...modifyHappenings,
  ...leaseHappenings,
  "token revoked",
  "starved leader awaited",
  ...lockHappenings,
  ...txnHappenings,
  ...watchHappenings
]

/** Much rarer than others: one of many that are chosen once in some runs. */
const rareFaults: ReadonlyArray<string> = [
  ...[...crashPoints, ...rareCrashPoints].map((point) => `crash at ${point}`),
  "told that it was rolled back",
  "came where a removed one was"
]
const rareHappenings: ReadonlyArray<string> = [
  "install ended with its process",
  "state discarded",
  "damaged row read",
  "start refused",
  "voter>learner",
  "learner>voter",
  "learner>gone",
  ...memberFaults.map((fault) => `calm, ${fault}`)
]

/** The events that occurred fewer than `times` times, or a tenth of that for rare ones, as text. */
export const missingFrom = (totals: CoverageTotals, times: number): ReadonlyArray<string> => {
  const missing = (counts: ReadonlyMap<string, number>, names: ReadonlyArray<string>, least = times) =>
    names.filter((name) => (counts.get(name) ?? 0) < least).map((name) => `${name} (${counts.get(name) ?? 0})`)
  const lost = losses.reduce((sum, name) => sum + (totals.faults.get(name) ?? 0), 0)
  return [
    ...missing(
      new Map([...totals.happenings, ...totals.faults]),
      faultClasses.filter((name) => !losses.includes(name)).map((name) => countedAs[name] ?? name)
    ),
    ...missing(totals.faults, losses, Math.floor(times / 4)),
    ...missing(new Map([["losses", lost]]), ["losses"]),
    ...missing(totals.faults, rareFaults, Math.floor(times / 10)),
    ...missing(totals.transitions, expectedTransitions),
    ...missing(totals.happenings, expectedHappenings),
    ...missing(totals.happenings, rareHappenings, Math.floor(times / 10)),
    ...missing(totals.meetings, expectedMessages.flatMap((message) => roles.map((role) => `${message}@${role}`))),
    ...missing(totals.meetings, expectedMeetings),
    ...missing(totals.meetings, rareMeetings, Math.floor(times / 10))
  ]
}

/** Adds the counts of one run. */
export const addCounts = (totals: Map<string, number>, counts: Readonly<Record<string, number>>): void => {
  for (const [name, times] of Object.entries(counts)) totals.set(name, (totals.get(name) ?? 0) + times)
}
