import { Context } from "effect"
import type { RedisStatus } from "../../DistKvStatus.ts"

/** Lets the server that adds Redis' protocol to a node fill in `Status.redis`. The node only passes it on. */
export const ReadRedisStatus = Context.Reference<() => RedisStatus | undefined>("@distkv/core/ReadRedisStatus", {
  defaultValue: () => () => undefined
})
