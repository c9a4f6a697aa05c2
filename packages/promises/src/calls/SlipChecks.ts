/** Tells by the asynchronous context which calls of the Promise API come from the function of a transaction. */
import {
  type AnyCall,
  type CallTable,
  captureCallSite,
  hasOpenRuns,
  identifyStore,
  type OuterCalls,
  wrapCalls
} from "@distkv/core/internal/contract"
import { AsyncLocalStorage } from "node:async_hooks"
import type { Runner } from "../running/Runner.ts"
import type { Service } from "./Service.ts"

/** Before Node 24, the class works with hooks, which `_enable` turns on. They slow every Promise of the process. */
const currentRun: AsyncLocalStorage<OuterCalls | undefined> | null = "_enable" in AsyncLocalStorage.prototype
  ? null
  : new AsyncLocalStorage()

export const knowsCurrentRun: boolean = currentRun !== null

export const findCurrentRun = (): OuterCalls | undefined => hasOpenRuns() ? currentRun?.getStore() : undefined

/** Without `calls`, what `f` starts belongs to no transaction. */
export const withinRun = <A>(calls: OuterCalls | undefined, f: () => A): A =>
  currentRun === null ? f() : currentRun.run(calls, f)

export const withSlipChecks = <Calls extends object>(
  kv: Service,
  runner: Runner,
  table: CallTable,
  calls: Calls
): Calls => {
  const store = identifyStore(kv)
  return wrapCalls(calls, table, (call, describe) => {
    const checked: AnyCall = (first, second, third) => {
      const run = findCurrentRun()?.findOpen(store)
      if (run !== undefined) runner.fork(run.note(describe, first, captureCallSite(checked)))
      return call(first, second, third)
    }
    return checked
  })
}
