/** Tells by the asynchronous context which calls of the Promise API come from the function of a transaction. */
import {
  type CallTable,
  type DescribeCall,
  hasOpenRuns,
  identifyStore,
  type OuterCalls,
  wrapCalls
} from "@distkv/core/internal/contract"
import { AsyncLocalStorage } from "node:async_hooks"
import type { DistKvError } from "../api/DistKvError.ts"
import { toError } from "../running/Failures.ts"
import type { Service } from "./Service.ts"

const currentRun = new AsyncLocalStorage<OuterCalls | undefined>()

export const findCurrentRun = (): OuterCalls | undefined => hasOpenRuns() ? currentRun.getStore() : undefined

export const withinRun = <A>(calls: OuterCalls, f: () => A): A => currentRun.run(calls, f)

/** What `f` starts belongs to no transaction. Before Node 24, a first `run` slows every Promise of the process. */
export const outsideOfRun = <A>(f: () => A): A => findCurrentRun() === undefined ? f() : currentRun.run(undefined, f)

/** Within a transaction of this store, it refuses a write and notes a read. */
export const checkCall = (store: object, describe: DescribeCall, argument?: unknown): DistKvError | undefined => {
  const refusal = findCurrentRun()?.findOpen(store)?.check(describe, argument)
  return refusal && toError(refusal)
}

/** The transaction fails with the same error, so a write that nobody awaits need not end the process too. */
const reject = (error: DistKvError): Promise<never> => {
  const rejected = Promise.reject(error)
  rejected.catch(() => undefined)
  return rejected
}

export const withSlipChecks = <Calls extends object>(kv: Service, table: CallTable, calls: Calls): Calls => {
  const store = identifyStore(kv)
  return wrapCalls(calls, table, (call, describe) => (first, second, third) => {
    const refusal = checkCall(store, describe, first)
    return refusal === undefined ? call(first, second, third) : reject(refusal)
  })
}
