/** Effect's `RunnerStorage`: which runners exist, and which of them owns a shard. */
import type { DistKv, InvalidRequest } from "@distkv/core"
import { type Config, Effect, Layer } from "effect"
import { RunnerStorage } from "effect/cluster/RunnerStorage"
import type { ClusterOptions } from "./cluster/Options.ts"
import { makeRunners } from "./cluster/Runners.ts"

/**
 * For a cluster whose messages are stored elsewhere, or not at all: singletons need only `MessageStorage.layerNoop`.
 * Otherwise use `DistKvCluster.layer`. The default prefix is `cluster/`.
 */
export const layer = (
  options: ClusterOptions = {}
): Layer.Layer<RunnerStorage, InvalidRequest | Config.ConfigError, DistKv> =>
  Layer.effect(RunnerStorage, Effect.map(makeRunners(options, false), ({ storage }) => storage))
