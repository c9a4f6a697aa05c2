/**
 * The storage of Effect's cluster, and so of its singletons, cron jobs and durable workflows:
 *
 * ```ts
 * const Workflows = DistKvCluster.layerWorkflows().pipe(
 *   Layer.provideMerge(NodeClusterSocket.layer({ storage: "byo" })),
 *   Layer.provide(DistKvCluster.layer())
 * )
 * ```
 */
import type { DistKv, InvalidRequest } from "@distkv/core"
import { type Config, Context, Effect, Layer } from "effect"
import type { MessageStorage } from "effect/cluster/MessageStorage"
import { RunnerStorage } from "effect/cluster/RunnerStorage"
import type { Sharding } from "effect/cluster/Sharding"
import * as Snowflake from "effect/cluster/Snowflake"
import type { WorkflowEngine } from "effect/workflow/WorkflowEngine"
import { makeMessages } from "./cluster/Messages.ts"
import { type ClusterOptions, layoutFor } from "./cluster/Options.ts"
import { makeRunners } from "./cluster/Runners.ts"
import { wakeUp } from "./cluster/WakeUp.ts"
import { engineLayer } from "./cluster/Workflows.ts"
import type { PrefixOption } from "./internal/Keys.ts"

export { recordCronFailures } from "./cluster/CronFailures.ts"
export { ClusterRefused } from "./cluster/Failures.ts"
export type { ClusterOptions } from "./cluster/Options.ts"
export { addToTransaction } from "./cluster/Transaction.ts"

/**
 * `RunnerStorage` and `MessageStorage`. The commit that saves a reply also checks that the runner still owns the shard.
 * The default prefix is `cluster/`.
 */
export const layer = (
  options: ClusterOptions = {}
): Layer.Layer<RunnerStorage | MessageStorage, InvalidRequest | Config.ConfigError, DistKv> =>
  Layer.effectContext(Effect.gen(function*() {
    const { fence, storage } = yield* makeRunners(options, true)
    return Context.add(yield* makeMessages(options, fence), RunnerStorage, storage)
  })).pipe(Layer.provide(Snowflake.layerGenerator))

/**
 * Wakes the runner when a message is due. Without it, sleeps and cron jobs wait for Effect's next poll, which is up to
 * 10 seconds later. Give it the same prefix as `layer`.
 */
export const layerWakeUp = (options: PrefixOption = {}): Layer.Layer<never, InvalidRequest, DistKv | Sharding> =>
  Layer.effectDiscard(Effect.flatMap(layoutFor(options), wakeUp))

/**
 * `ClusterWorkflowEngine.layer` with `layerWakeUp`. Unlike that engine alone, it does not run the compensations of a
 * workflow that is only cut off by a storage failure and will be replayed. Give it the same prefix as `layer`.
 */
export const layerWorkflows = (
  options: PrefixOption = {}
): Layer.Layer<WorkflowEngine, InvalidRequest, DistKv | Sharding | MessageStorage> =>
  Layer.merge(engineLayer(options), layerWakeUp(options))
