/**
 * Effect's workflow engine, with one correction.
 *
 * Effect 4.2 interrupts a running workflow when it restarts the workflow's entity or drops its shard, for example after
 * a failed commit. It replays the workflow later, but first runs the compensations as if the workflow had failed. Such
 * a run is marked as abandoned here, as Effect does in an orderly handover, so that its compensations are skipped.
 */
import { DistKv, type InvalidRequest } from "@distkv/core"
import { Cause, Effect, Exit, Layer, Scope } from "effect"
import * as ClusterWorkflowEngine from "effect/cluster/ClusterWorkflowEngine"
import type { MessageStorage } from "effect/cluster/MessageStorage"
import type { Sharding } from "effect/cluster/Sharding"
import { WorkflowEngine, WorkflowInstance } from "effect/workflow/WorkflowEngine"
import type { PrefixOption } from "../internal/Keys.ts"
import { noteAwaits } from "../runs/Notes.ts"
import { layoutFor } from "./Options.ts"
import { makeRecords } from "./Records.ts"

/**
 * This finalizer is added last, so it runs before the compensations. By then the engine has marked a run that was
 * interrupted on purpose.
 */
const abandonIfCutOff = WorkflowInstance.use((instance) =>
  instance.suspended ? Effect.void : Scope.addFinalizerExit(instance.scope, (exit) =>
    Effect.sync(() => {
      const isCutOff = Exit.isFailure(exit) && Cause.hasInterruptsOnly(exit.cause)
      if (isCutOff && !instance.suspended && !instance.interrupted) instance.abandoned = true
    }))
)

const makeEngine = Effect.fnUntraced(function*(options: PrefixOption) {
  const engine = yield* WorkflowEngine
  return WorkflowEngine.of({
    ...engine,
    deferredResult: noteAwaits(makeRecords(yield* DistKv, yield* layoutFor(options)), engine),
    register: (workflow, execute) =>
      engine.register(workflow, (payload, id) => Effect.onError(execute(payload, id), () => abandonIfCutOff))
  })
})

export const engineLayer = (
  options: PrefixOption
): Layer.Layer<WorkflowEngine, InvalidRequest, DistKv | Sharding | MessageStorage> =>
  Layer.provide(Layer.effect(WorkflowEngine, makeEngine(options)), ClusterWorkflowEngine.layer)
