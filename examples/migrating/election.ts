import { DistKv } from "distkv"
import type { Effect } from "effect"

export const lead = (address: string, scheduler: Effect.Effect<void>) =>
  DistKv.use((kv) => kv.whileLeader("scheduler", { value: address })(scheduler))

export const leader = DistKv.use((kv) => kv.election("scheduler").leader)
