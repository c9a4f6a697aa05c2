/** A user's test, without the types of its API. */
import type { DistKv } from "@distkv/core"
import { type Effect, Predicate, type Scope } from "effect"
import { checkNames, demand } from "../service/Arguments.ts"

/** What differs between Effect and Promises. */
export interface Api {
  /** What is wrong with a test's `service`; null if nothing is. */
  readonly checkService: (service: unknown) => string | null
  /** Runs `service` or `setup`. `name` is for messages. */
  readonly start: (
    name: string,
    service: unknown,
    node: string
  ) => Effect.Effect<unknown, unknown, DistKv | Scope.Scope>
  /** Runs an action or `verify`. `name` is for messages. */
  readonly call: (name: string, body: () => unknown) => Effect.Effect<unknown, unknown, DistKv>
  /** Which defects are bugs in a start, a call or a handler, and which in any other fiber. */
  readonly isDefect: (defect: unknown) => boolean
  readonly isFiberDefect: (defect: unknown) => boolean
  /** Its result is called at the end of the run, and before each wait for real work. */
  readonly beginRun?: () => () => void
}

export interface Test {
  readonly service: unknown
  readonly setup?: unknown
  readonly actions: Readonly<Record<string, (service: unknown, n: number, node: string) => unknown>>
  readonly model?: Readonly<Record<string, unknown>> | undefined
  readonly verify?: ((service: unknown, node: string) => unknown) | undefined
}

const checkFunctions = (owner: string, functions: object): void => {
  for (const [name, f] of Object.entries(functions)) {
    demand(typeof f === "function", `${owner}.${name} must be a function`)
  }
}

export const checkTest = (api: Api, given: unknown): Test => {
  demand(!Predicate.isPromiseLike(given), "the function that makes the test must not be async; service may be")
  checkNames("the test", given, ["service", "setup", "actions", "model", "verify"])
  const { actions, model, service, setup, verify } = given as Test
  const problem = api.checkService(service)
  if (problem !== null) throw new TypeError(problem)
  demand(setup === undefined || typeof setup === "function", "setup must be a function such as (kv) => kv.set(…)")
  demand(
    Predicate.isObject(actions) && Object.keys(actions).length > 0,
    "actions must have at least one function, such as { buy: (shop, n) => shop.buy(n) }"
  )
  checkFunctions("actions", actions)
  demand(verify === undefined || typeof verify === "function", "verify must be a function")
  if (model !== undefined) {
    checkNames("the model", model, ["initial", ...Object.keys(actions)])
    const { initial: _, ...steps } = model
    demand("initial" in model && Object.keys(steps).length > 0, "the model needs initial, and at least one action")
    checkFunctions("model", steps)
  }
  return given as Test
}
