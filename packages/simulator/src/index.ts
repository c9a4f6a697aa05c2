/**
 * `distkv/testing`: a cluster of production nodes in a simulated world, for tests of distkv and of services on
 * it.
 *
 * `explore` looks for the few calls and faults that break your own service. `simulate` keeps it under load during
 * random faults. `SimCluster` is the simulated world, driven step by step. `testStorage` and `testTransport` run the
 * contract tests of your own Layers. The other exports are their parts.
 */
export { checkLinearizable, type Model, type Operation } from "./clients/Linearizability.ts"
export type { MissingPart, RegisterTest } from "./contracts/ContractTest.ts"
export { type StorageUnderTest, testStorage } from "./contracts/testStorage.ts"
export { testTransport, type TransportUnderTest } from "./contracts/testTransport.ts"
export * from "./explore/Contract.ts"
export { explore, type ServiceTest } from "./explore/explore.ts"
export { distKvLaws } from "./laws/DistKvLaws.ts"
export { laterStateLaws } from "./laws/LaterStateLaws.ts"
export type { LogStoreHarness, LogStoreLaw } from "./laws/LogSamples.ts"
export { logStoreLaws } from "./laws/LogStoreLaws.ts"
export { statePastLaws } from "./laws/StatePastLaws.ts"
export type { StateStoreHarness, StateStoreLaw } from "./laws/StateSamples.ts"
export { stateStoreLaws } from "./laws/StateStoreLaws.ts"
export { type TransportLaw, transportLaws } from "./laws/TransportLaws.ts"
export type { TransportHarness } from "./laws/TransportStation.ts"
export { type FaultClass, faultClasses } from "./SimPlan.ts"
export { commonFaults, type Property, simulate, type SimulateOptions } from "./simulate.ts"
export { SimulationFailed } from "./SimulationFailed.ts"
export { addressOf } from "./world/Founding.ts"
export {
  calmNetwork,
  type NetworkCounts,
  type NetworkFaults,
  type Packet,
  type PacketFate
} from "./world/NetworkFaults.ts"
export { makePrng, type Prng } from "./world/Prng.ts"
export { defaultSimSettings, SimCluster, type SimClusterOptions } from "./world/SimCluster.ts"
