/** Tells a transaction of the calls that prepare one of its writes without `tx`, such as the `ops` of a job. */
import type { Attempt, OuterCalls } from "@distkv/core/internal/contract"
import type { OpenReads } from "../running/OpenReads.ts"
import type { UnseenErrors } from "../running/UnseenErrors.ts"
import { findCurrentRun } from "./SlipChecks.ts"

export interface PreparingRun {
  readonly attempt: Attempt
  readonly reads: OpenReads
  readonly errors: UnseenErrors
}

/** The runs that have not ended. */
export const preparingRuns: Map<OuterCalls, PreparingRun> = new Map()

/** Lets the call count like a read of `tx`. `name` is for the warning. */
export const trackPreparation = <A>(name: string, call: Promise<A>): Promise<A> => {
  const calls = findCurrentRun()
  const run = calls && preparingRuns.get(calls)
  if (run === undefined) return call
  run.reads.add(call, () => `its call of ${name}`)
  return call.finally(() => run.reads.remove(call)).catch((error: unknown) => {
    run.errors.add(error)
    throw error
  })
}
