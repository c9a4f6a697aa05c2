/** `@distkv/simulator/internal`: the parts of the simulator, for distkv's own tests. It is closed to users. */
export { StateMachine } from "@distkv/core/internal/simulator"
export { simulateBucket } from "./bucket/BucketStorm.ts"
export { BucketWorld } from "./bucket/BucketWorld.ts"
export { objectStoreLaws } from "./bucket/ObjectStoreLaws.ts"
export { type AppendInput, appendModel, type AppendOutput } from "./clients/AppendModel.ts"
export {
  type EntryInput,
  entryModel,
  type EntryOutput,
  type EntryState,
  type ShownEntry
} from "./clients/EntryModel.ts"
export { History } from "./clients/History.ts"
export { SequentialStore } from "./clients/SequentialStore.ts"
export { executeTxn } from "./clients/SequentialTxn.ts"
export { StoreMoments } from "./clients/StoreMoments.ts"
export { drawTxn, responseText } from "./clients/TxnCalls.ts"
export { runWatcher } from "./clients/WatchCalls.ts"
export { addCounts, Coverage, type CoverageTotals, missingFrom, wholeRunClasses } from "./Coverage.ts"
export { Adversary } from "./faults/Adversary.ts"
export { auditIndexes, findNewDuplicates } from "./indexes/IndexAudit.ts"
export { compareValueLists, compareValues, type Value as IndexValue } from "./indexes/IndexModel.ts"
export { drawRecord, specs as indexSpecs } from "./indexes/IndexWrites.ts"
export { exclusiveReadLease } from "./invariants/consensus/ExclusiveReadLease.ts"
export { leftovers } from "./invariants/progress/Quiescence.ts"
export { auditMachine } from "./invariants/state/ExactIndexes.ts"
export { PastScript } from "./laws/PastScript.ts"
export { checkpoint, membership, previous, row } from "./laws/StateSamples.ts"
export * as TransportStation from "./laws/TransportStation.ts"
export { clusterA, connect, identityOf, joinOf, say, start, until, vote } from "./laws/TransportStation.ts"
export { simulateDeployments } from "./replicas/Deployments.ts"
export { simulateNonVoters } from "./replicas/NonVoters.ts"
export { Platform } from "./replicas/Platform.ts"
export { clustersOf, ReplicaWorld, type ReplicaWorldOptions, T } from "./replicas/ReplicaWorld.ts"
export { replaceOldest, simulateReplacements } from "./replicas/Rolling.ts"
export { simulateReplicas } from "./replicas/Storm.ts"
export { Writer } from "./replicas/Writer.ts"
export { MemberLanes } from "./service/MemberLanes.ts"
export {
  clockRates,
  drawPlan,
  isQuiet,
  isSlow,
  type Pace,
  planOf,
  type PlanOverrides,
  type SimPlan,
  tokenOf
} from "./SimPlan.ts"
export { replayCommand, type SimReport, simulatePlan } from "./Simulation.ts"
export { sampleToken } from "./TokenLoad.ts"
export { ClosedLinks } from "./world/ClosedLinks.ts"
export { crashPoints } from "./world/CrashPoint.ts"
export { membershipOf } from "./world/Founding.ts"
export { atLevel, finishUpgrade, readProgramLevel, setLevel } from "./world/Levels.ts"
export { messageText } from "./world/MessageText.ts"
export { noCounts } from "./world/NetworkFaults.ts"
export { SilentLinks } from "./world/SilentLinks.ts"
export { publicKeyOf } from "./world/SimEndpoint.ts"
export { makeExpiryIndex } from "./world/SimExpiryIndex.ts"
export type { SimHostOptions } from "./world/SimHost.ts"
export { SimNode } from "./world/SimNode.ts"
export { SimWorld } from "./world/SimWorld.ts"
