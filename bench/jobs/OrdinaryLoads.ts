/** The loads of the section `ordinary`, in which calls arrive one by one, at random times. */
import { setTimeout } from "node:timers/promises"
import { awaitJobs, sum } from "./Loads.ts"
import type { OrdinaryRow } from "./OrdinaryFigures.ts"
import type { Step } from "./replica.ts"
import type { Replicas } from "./Replicas.ts"

export interface OrdinaryLoad {
  /** The steps before and after all turns. */
  readonly before?: Step["ask"]
  readonly after?: Step["ask"]
  /** Each replica makes `each` calls within `ms`. Returns the number of calls, jobs or idle seconds. */
  readonly run: (replicas: Replicas, each: number, ms: number) => Promise<number>
}

export const concurrency = 16

const call = (step: Step["ask"]): OrdinaryLoad["run"] => async ({ ask }, each, ms) => sum(await ask(step, each, ms))

export const ordinaryLoads: Readonly<Record<OrdinaryRow, OrdinaryLoad>> = {
  sets: { run: call("spreadSets") },
  gets: { before: "fillKeys", run: call("spreadGets") },
  stale: { before: "fillKeys", run: call("spreadStaleGets") },
  jobs: {
    before: "work",
    after: "stopWork",
    run: async (replicas, each, ms) => {
      const handled = sum(await replicas.ask("countHandled"))
      const added = sum(await replicas.ask("spreadJobs", each, ms))
      await awaitJobs(replicas, handled + added)
      return added
    }
  },
  idle: { before: "standBy", after: "stopWork", run: (_, __, ms) => setTimeout(ms, ms / 1000) },
  backlog: {
    run: async (replicas, each) => {
      const added = sum(await replicas.ask("fill", each))
      await replicas.ask("work", concurrency)
      await awaitJobs(replicas, added)
      await replicas.ask("stopWork")
      return added
    }
  },
  hits: { run: call("spreadHits") },
  inexact: { run: call("spreadInexactHits") }
}
