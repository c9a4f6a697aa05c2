/** The types that the seventh release added. If one is missing, or needs other arguments, it does not compile. */
import type * as Api from "@distkv/promises"
import type * as Testing from "@distkv/promises/testing"

export type ApiTypes = [
  [Api.Transaction, Api.TransactionCollection<1>, Api.TransactionCollection<1, 2>],
  [Api.TransactionListOptions, Api.TransactionSetOptions]
]

export type TestingTypes = [
  [Testing.Activity, Testing.CallStep, Testing.Checks, Testing.ExplorationFailed, Testing.ExploreOptions],
  [Testing.ExploreReport, Testing.ExploreReport<"a">, Testing.Fault, Testing.FaultStep, Testing.Moment, Testing.Step],
  [Testing.ServiceModel<1, "a">, Testing.ServiceModel<1, "a", "a">],
  [Testing.ServiceTest<1>, Testing.ServiceTest<1, "a", 2, "a">]
]

export type Fields = [NonNullable<Api.Status["disk"]>["state" | "problem"]]
