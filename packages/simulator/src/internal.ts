/** `@distkv/core/internal/testing`: the parts of the simulator, for distkv's own tests. It is not published. */
export { StateMachine } from "../store/StateMachine.ts"
export { simulateBucket } from "./bucket/BucketStorm.ts"
export { objectStoreLaws } from "./bucket/ObjectStoreLaws.ts"
export { type AppendInput, appendModel, type AppendOutput } from "./clients/AppendModel.ts"
export {
  type EntryInput,
  entryModel,
  type EntryOutput,
  type EntryState,
  type ShownEntry
} from "./clients/EntryModel.ts"
export { addCounts, Coverage, type CoverageTotals, missingFrom, wholeRunClasses } from "./Coverage.ts"
export { Adversary } from "./faults/Adversary.ts"
export { PastScript } from "./laws/PastScript.ts"
export * as TransportStation from "./laws/TransportStation.ts"
export { simulateDeployments } from "./replicas/Deployments.ts"
export { simulateReplacements } from "./replicas/Rolling.ts"
export { simulateReplicas } from "./replicas/Storm.ts"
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
export { noCounts } from "./world/NetworkFaults.ts"
