/** `distkv/promises/testing`: property tests of your own service, with simulated partitions and crashes. */
export {
  type Activity,
  type App,
  type CallStep,
  type Checks,
  ExplorationFailed,
  explore,
  type ExploreOptions,
  type ExploreReport,
  type Fault,
  type FaultStep,
  type Moment,
  program,
  type ProgramOptions,
  type ServiceModel,
  type ServiceTest,
  type Step
} from "@distkv/promises/testing"
