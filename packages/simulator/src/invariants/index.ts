/** All invariants that are checked at every step of a simulated cluster. */
import { commitOnDurableQuorum } from "./consensus/CommitOnDurableQuorum.ts"
import { committedImmutable } from "./consensus/CommittedImmutable.ts"
import { durableBeforeSend } from "./consensus/DurableBeforeSend.ts"
import { electionSafety } from "./consensus/ElectionSafety.ts"
import { freshReadIndex } from "./consensus/FreshReadIndex.ts"
import { leaderAppendOnly } from "./consensus/LeaderAppendOnly.ts"
import { leaderCompleteness } from "./consensus/LeaderCompleteness.ts"
import { loggedOnce } from "./consensus/LoggedOnce.ts"
import { logMatching } from "./consensus/LogMatching.ts"
import { monotonic } from "./consensus/Monotonic.ts"
import { oneVote } from "./consensus/OneVote.ts"
import { ordering } from "./consensus/Ordering.ts"
import { ownTermCommit } from "./consensus/OwnTermCommit.ts"
import type { GlobalView } from "./GlobalView.ts"
import type { Invariant } from "./Invariant.ts"
import { identity } from "./membership/Identity.ts"
import { membershipChange } from "./membership/MembershipChange.ts"
import { quorumOfVoters } from "./membership/QuorumOfVoters.ts"
import { refusedIsSilent } from "./membership/RefusedIsSilent.ts"
import { supportedLevel } from "./membership/SupportedLevel.ts"
import { boundedSlowdown } from "./progress/BoundedSlowdown.ts"
import { commitKnown } from "./progress/CommitKnown.ts"
import { promptQuorum } from "./progress/PromptQuorum.ts"
import { bounded } from "./progress/Quiescence.ts"
import { shortTurns } from "./progress/ShortTurns.ts"
import { slowMinority } from "./progress/SlowMinority.ts"
import { stability } from "./progress/Stability.ts"
import { abandonedLeases } from "./state/AbandonedLeases.ts"
import { boundedCheckpoints } from "./state/BoundedCheckpoints.ts"
import { discardedState } from "./state/DiscardedState.ts"
import { exactIndexes } from "./state/ExactIndexes.ts"
import { exactlyOnce } from "./state/ExactlyOnce.ts"
import { indexedExpiry } from "./state/IndexedExpiry.ts"
import { keptPast } from "./state/KeptPast.ts"
import { leasesEnd } from "./state/LeasesEnd.ts"
import { leaseTimes } from "./state/LeaseTimes.ts"
import { measuredTxns } from "./state/MeasuredTxns.ts"
import { pastReads } from "./state/PastReads.ts"
import { stateDigests } from "./state/StateDigests.ts"
import { stateMachineSafety } from "./state/StateMachineSafety.ts"
import { wholeRevisions } from "./state/WholeRevisions.ts"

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
  supportedLevel,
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
  abandonedLeases,
  indexedExpiry,
  boundedCheckpoints,
  wholeRevisions,
  measuredTxns,
  exactIndexes
]
