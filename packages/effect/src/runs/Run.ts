/**
 * How Effect's engine stores a run of a workflow. The run is the request `run` to the entity `Workflow/<name>` whose id
 * is the execution id. Its activities, deferreds, parents and wake-ups are other requests to that entity. Its sleeps
 * are requests to the clock entity with the same id.
 */
import { Option, Schema } from "effect"
import { decoder } from "../cluster/Failures.ts"
import type { EntityName, Layout } from "../cluster/Layout.ts"
import { segment } from "../internal/Keys.ts"

export const RunName = Schema.Struct({ workflowName: Schema.String, executionId: Schema.String })
export type RunName = typeof RunName.Type

export const decodeRunName = decoder(RunName)

const workflowPrefix = "Workflow/"
export const clockType = "Workflow/-/DurableClock"
/** The beginnings of the names of Effect's own deferreds and queues. */
export const clockPrefix = "DurableClock/"
export const durableQueuePrefix = "DurableQueue/"

/** The name of the workflow, or null for any other type of entity. */
export const parseWorkflowType = (entityType: string): string | null =>
  entityType.startsWith(workflowPrefix) && entityType !== clockType ? entityType.slice(workflowPrefix.length) : null

export const toWorkflowType = (workflowName: string): string => workflowPrefix + workflowName

export const toEntity = ({ executionId, workflowName }: RunName): EntityName => ({
  entityType: toWorkflowType(workflowName),
  entityId: executionId
})

/** Workflows with the same execution id share this entity. The payload of a sleep names its workflow. */
export const toClockEntity = ({ executionId }: RunName): EntityName => ({
  entityType: clockType,
  entityId: executionId
})

/** The primary key of a run's request, as a segment. The `id` of the request `run` is empty. */
export const toPrimary = ({ executionId, workflowName }: RunName, tag: string, id: string): string =>
  segment(`${toWorkflowType(workflowName)}/${executionId}/${tag}/${id}`)

/** The key that exists as long as the run is stored. Its value is the id of the request `run`. */
export const toRunKey = (keys: Layout, run: RunName): string => keys.primary(toPrimary(run, "run", ""))

export const parentField = "~effect/cluster/ClusterWorkflowEngine/payloadParentKey"

const decodeChild = Schema.decodeUnknownOption(Schema.Struct({ [parentField]: RunName }))

/** The parent that the payload of a request `run` names, or null. */
export const findParent = (payload: unknown): RunName | null =>
  Option.getOrNull(Option.map(decodeChild(payload), (child) => child[parentField]))
