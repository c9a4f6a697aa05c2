/** `explore` for services that use Effect. */
import { DistKv } from "@distkv/core"
import { Effect, Predicate, type Scope } from "effect"
import { isEffectDefect } from "../service/Errors.ts"
import type { Checks, ExploreOptions, ExploreReport, ServiceModel } from "./Contract.ts"
import { runExploration } from "./Exploration.ts"
import type { Api } from "./Test.ts"

/** If a function has a parameter without a type, TypeScript infers nothing from the plain values that it returns. */
type Uninferred = any

/** A service, the calls that `explore` may make, and what must hold. */
export interface ServiceTest<
  Service,
  Action extends string = string,
  State = unknown,
  Modelled extends string = Action
> {
  /** Starts the service. It runs on each node, and again after each crash. Its scope lasts as long as the process. */
  readonly service:
    | Effect.Effect<Service, unknown, DistKv | Scope.Scope>
    | ((kv: DistKv["Service"], node: string) => Effect.Effect<Service, unknown, DistKv | Scope.Scope>)
  /** Writes the first data. It runs once for each run, before any service starts. */
  readonly setup?: ((kv: DistKv["Service"]) => Effect.Effect<unknown, unknown, DistKv | Scope.Scope>) | undefined
  /** What clients do. `n` is a positive whole number that is unique in a run. */
  readonly actions:
    & Readonly<Record<Action, unknown>>
    & Readonly<
      Record<
        string,
        (service: Service, n: number, node: string) => Effect.Effect<unknown, unknown, DistKv | Scope.Scope>
      >
    >
  /** What the actions would answer if they ran one at a time. */
  readonly model?: ServiceModel<State, NoInfer<Action>, Modelled> | undefined
  /** Runs on each node after the faults, once leases have ended and due jobs have run. Any error fails the run. */
  readonly verify?:
    | ((
      service: Service,
      node: string
    ) => Effect.Effect<unknown, unknown, DistKv | Scope.Scope> | PromiseLike<unknown> | void)
    | undefined
}

const serviceRule = "service must be an Effect, or return one. For a Layer, write " +
  'Effect.map(Layer.build(layer), Context.get(Tag)); for Promises, import explore from "distkv/promises/testing"'

const effectApi: Api = {
  checkService: (service) => Effect.isEffect(service) || typeof service === "function" ? null : serviceRule,
  start: (name, service, node) =>
    DistKv.use((kv) => {
      const made: unknown = !Effect.isEffect(service) && typeof service === "function" ? service(kv, node) : service
      const rule = name === "service" ? serviceRule : `${name} must return an Effect`
      return Effect.isEffect(made) ? made as ReturnType<Api["start"]> : Effect.die(new TypeError(rule))
    }),
  call: (name, body) =>
    Effect.suspend(() => {
      const result = body()
      if (Effect.isEffect(result)) return Effect.scoped(result as ReturnType<Api["start"]>)
      if (name !== "verify") return Effect.die(new TypeError(`${name} must return an Effect`))
      return Predicate.isPromiseLike(result) ? Effect.promise(() => result) : Effect.succeed(result)
    }),
  isDefect: isEffectDefect,
  isFiberDefect: isEffectDefect
}

/**
 * Runs your service on a simulated cluster many times, each time with other calls and faults. If a run fails, it
 * rejects with `ExplorationFailed`, which has the fewest steps that still fail. `makeTest` is called for each run, so
 * make the fakes of other systems in it. Give its parameter the type `Checks`, so that all other types are inferred.
 */
export const explore = <
  Service = Uninferred,
  Action extends string = string,
  State = Uninferred,
  Modelled extends string = never
>(
  makeTest: (checks: Checks) => ServiceTest<Service, Action, State, Modelled>,
  options?: ExploreOptions
): Promise<ExploreReport<Action>> => runExploration(effectApi, makeTest, options)
