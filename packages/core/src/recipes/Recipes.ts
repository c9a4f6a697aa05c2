/** The recipes of `DistKv`, built on its other calls, so that nodes and remote clients share them. */
import type { DistKv, Recipes } from "../DistKv.ts"
import { electionOver, whileLeaderOver } from "./Elections.ts"
import { liveOver } from "./live/Live.ts"
import { locksOver } from "./Locks.ts"
import { Queues } from "./Queues.ts"

/** Returns the calls together with recipes that use them. */
export const withRecipes = (kv: Omit<DistKv["Service"], keyof Recipes>): DistKv["Service"] => {
  const queues = new Queues(kv)
  return {
    ...kv,
    ...locksOver(queues),
    ...liveOver(kv),
    election: electionOver(queues),
    whileLeader: whileLeaderOver(queues)
  }
}
