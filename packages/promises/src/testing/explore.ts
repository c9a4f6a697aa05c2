/** `explore` for services that use Promises. */
import type { Checks, ExploreOptions, ExploreReport, ServiceModel } from "@distkv/simulator/internal/contract"
import { runExploration } from "@distkv/simulator/internal/explore"
import type { DistKv } from "../api/DistKv.ts"
import { makePromiseApi } from "./PromiseApi.ts"

/** If a function has a parameter without a type, TypeScript infers nothing from the plain values that it returns. */
type Uninferred = any

/** A service, the calls that `explore` may make, and what must hold. */
export interface ServiceTest<
  Service,
  Action extends string = string,
  State = unknown,
  Modelled extends string = Action
> {
  /** Starts the service. It is called on each node, and again after each crash. `program` makes one of a file. */
  readonly service: (kv: DistKv, node: string) => Service | PromiseLike<Service>
  /** Writes the first data. It runs once for each run, before any service starts. */
  readonly setup?: ((kv: DistKv) => unknown) | undefined
  /** What clients do. `n` is a positive whole number that is unique in a run. */
  readonly actions:
    & Readonly<Record<Action, unknown>>
    & Readonly<Record<string, (service: Service, n: number, node: string) => unknown>>
  /** What the actions would answer if they ran one at a time. */
  readonly model?: ServiceModel<State, NoInfer<Action>, Modelled> | undefined
  /** Runs on each node after the faults, once leases have ended and due jobs have run. Any error fails the run. */
  readonly verify?: ((service: Service, node: string) => unknown) | undefined
}

/**
 * Runs your service on a simulated cluster many times, each time with other calls and faults. If a run fails, it
 * rejects with `ExplorationFailed`, which has the fewest steps that still fail. `makeTest` is called for each run, so
 * make the fakes of other systems in it. Give its parameter the type `Checks`, so that all other types are inferred.
 */
export const explore = async <
  Service = Uninferred,
  Action extends string = string,
  State = Uninferred,
  Modelled extends string = never
>(
  makeTest: (checks: Checks) => ServiceTest<Service, Action, State, Modelled>,
  options?: ExploreOptions
): Promise<ExploreReport<Action>> => {
  // Queues and schedules load these on demand, but a run cannot wait for a file.
  await Promise.all([import("../starting/parts/Worker.ts"), import("../starting/parts/Schedule.ts")])
  return await runExploration(makePromiseApi(), makeTest, options)
}
