/** Tells a transaction of the calls that prepare one of its writes without `tx`, such as the `ops` of a job. */
import type { Attempt, OuterCalls } from "@distkv/core/internal/contract"
import type { OpenReads } from "../running/OpenReads.ts"
import type { UnseenErrors } from "../running/UnseenErrors.ts"
import { findCurrentRun, knowsCurrentRun } from "./SlipChecks.ts"

export interface PreparingRun {
  readonly attempt: Attempt
  readonly reads: OpenReads
  readonly errors: UnseenErrors
}

/** The runs that have not ended. */
export const preparingRuns: Map<OuterCalls, PreparingRun> = new Map()

/** Without an asynchronous context, a call counts for each function that has not returned. */
const findRuns = (): ReadonlyArray<PreparingRun> => {
  if (!knowsCurrentRun) return [...preparingRuns.values()].filter(({ attempt }) => !attempt.hasReturned)
  const calls = findCurrentRun()
  const run = calls && preparingRuns.get(calls)
  return run === undefined ? [] : [run]
}

/** Lets the call count like a read of `tx`. `name` is for the warning. */
export const trackPreparation = <A>(name: string, call: Promise<A>): Promise<A> => {
  const runs = findRuns()
  if (runs.length === 0) return call
  for (const { reads } of runs) reads.add(call, knowsCurrentRun ? () => `its call of ${name}` : null)
  return call.finally(() => runs.forEach(({ reads }) => reads.remove(call))).catch((error: unknown) => {
    if (knowsCurrentRun) runs[0]!.errors.add(error)
    throw error
  })
}
