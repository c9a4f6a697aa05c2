/** All invariants that are checked at every step of a simulated cluster. */
import { boundedSlowdown } from "./BoundedSlowdown.ts"
import { commitKnown } from "./CommitKnown.ts"
import { commitOnDurableQuorum } from "./CommitOnDurableQuorum.ts"
import { committedImmutable } from "./CommittedImmutable.ts"
import { discardedState } from "./DiscardedState.ts"
import { durableBeforeSend } from "./DurableBeforeSend.ts"
import { electionSafety } from "./ElectionSafety.ts"
import { exactlyOnce } from "./ExactlyOnce.ts"
import { freshReadIndex } from "./FreshReadIndex.ts"
import type { GlobalView } from "./GlobalView.ts"
import { identity } from "./Identity.ts"
import { indexedExpiry } from "./IndexedExpiry.ts"
import type { Invariant } from "./Invariant.ts"
import { keptPast } from "./KeptPast.ts"
import { leaderAppendOnly } from "./LeaderAppendOnly.ts"
import { leaderCompleteness } from "./LeaderCompleteness.ts"
import { leasesEnd } from "./LeasesEnd.ts"
import { leaseTimes } from "./LeaseTimes.ts"
import { loggedOnce } from "./LoggedOnce.ts"
import { logMatching } from "./LogMatching.ts"
import { measuredTxns } from "./MeasuredTxns.ts"
import { membershipChange } from "./MembershipChange.ts"
import { monotonic } from "./Monotonic.ts"
import { oneVote } from "./OneVote.ts"
import { ordering } from "./Ordering.ts"
import { ownTermCommit } from "./OwnTermCommit.ts"
import { pastReads } from "./PastReads.ts"
import { promptQuorum } from "./PromptQuorum.ts"
import { bounded } from "./Quiescence.ts"
import { quorumOfVoters } from "./QuorumOfVoters.ts"
import { refusedIsSilent } from "./RefusedIsSilent.ts"
import { shortTurns } from "./ShortTurns.ts"
import { slowMinority } from "./SlowMinority.ts"
import { stability } from "./Stability.ts"
import { stateDigests } from "./StateDigests.ts"
import { stateMachineSafety } from "./StateMachineSafety.ts"
import { wholeRevisions } from "./WholeRevisions.ts"

export const allInvariants: ReadonlyArray<(view: GlobalView) => Invariant> = [
  electionSafety,
  leaderAppendOnly,
  logMatching,
  leaderCompleteness,
  stateMachineSafety,
  stateDigests,
  exactlyOnce,
  loggedOnce,
  committedImmutable,
  // Before I7, because it reports the cause more exactly if an entry of an old term is counted.
  ownTermCommit,
  commitOnDurableQuorum,
  monotonic,
  ordering,
  oneVote,
  durableBeforeSend,
  quorumOfVoters,
  membershipChange,
  identity,
  refusedIsSilent,
  bounded,
  stability,
  slowMinority,
  boundedSlowdown,
  commitKnown,
  promptQuorum,
  freshReadIndex,
  shortTurns,
  keptPast,
  discardedState,
  pastReads,
  leaseTimes,
  leasesEnd,
  indexedExpiry,
  wholeRevisions,
  measuredTxns
]
