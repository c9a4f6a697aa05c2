/** The options of the cluster's Layers. */
import { InvalidRequest } from "@distkv/core"
import { Duration, Effect, Option } from "effect"
import * as ShardingConfig from "effect/cluster/ShardingConfig"
import type { PrefixOption } from "../internal/Keys.ts"
import { type Layout, layoutOf } from "./Layout.ts"

/** The options of the cluster's Layers. */
export interface ClusterOptions extends PrefixOption {
  /**
   * The same as for `NodeClusterSocket.layer`. Other settings come from the `ShardingConfig` service if there is one,
   * and otherwise from the environment.
   */
  readonly shardingConfig?: Partial<ShardingConfig.ShardingConfig["Service"]> | undefined
}

const maxPrefixBytes = 200
/** The longest `timeout` that a call accepts. */
const maxTimeoutMs = 60_000

export const layoutFor = ({ prefix = "cluster/" }: PrefixOption): Effect.Effect<Layout, InvalidRequest> =>
  prefix.isWellFormed() && Buffer.byteLength(prefix) <= maxPrefixBytes
    ? Effect.succeed(layoutOf(prefix))
    : Effect.fail(new InvalidRequest({ message: `prefix must be well-formed text of at most ${maxPrefixBytes} bytes` }))

/** The leases' time to live and the deadline of calls, in milliseconds. */
export const timesFor = Effect.fnUntraced(function*({ shardingConfig }: ClusterOptions) {
  const provided = yield* Effect.serviceOption(ShardingConfig.ShardingConfig)
  const base = Option.isSome(provided) ? provided.value : yield* ShardingConfig.configFromEnv
  const millis = (name: "shardLockExpiration" | "shardLockRefreshInterval") => {
    const duration = Duration.fromInput(shardingConfig?.[name] ?? base[name])
    const value = Option.isSome(duration) ? Math.ceil(Duration.toMillis(duration.value)) : 0
    return value > 0 && Number.isFinite(value)
      ? Effect.succeed(value)
      : Effect.fail(
        new InvalidRequest({ message: `${name} must be a positive, finite duration, such as "10 seconds"` })
      )
  }
  const ttl = yield* millis("shardLockExpiration")
  return { ttl, timeout: Math.min(yield* millis("shardLockRefreshInterval"), Math.ceil(ttl / 3), maxTimeoutMs) }
})
