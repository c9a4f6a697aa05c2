/**
 * Notes on a run that Effect does not store, below `run/<hash of entity>/`:
 *
 *     parent/<hash of entity>, child/<hash of entity>    the name of the other run, as JSON; written in pairs
 *     awaits/<hash of name>                              the name of a deferred that the run has waited for, as JSON
 *
 * A stored run may have none, since 0.2.0 did not write them.
 */
import { Guard, Op, type Ops } from "@distkv/core"
import { Effect, Option } from "effect"
import type * as Envelope from "effect/cluster/Envelope"
import { type WorkflowEngine, WorkflowInstance } from "effect/workflow/WorkflowEngine"
import { hashEntity, type Layout } from "../cluster/Layout.ts"
import type { Records } from "../cluster/Records.ts"
import { hash } from "../internal/Keys.ts"
import { clockPrefix, findParent, parseWorkflowType, type RunName, toEntity, toRunKey } from "./Run.ts"

export type NoteKind = "parent" | "child" | "awaits"

export const toNotePrefix = (keys: Layout, run: RunName, kind: NoteKind): string =>
  `${keys.notes(toEntity(run))}${kind}/`

/** The keys of the link between two runs: below the child, and below the parent. */
export const toLinkKeys = (keys: Layout, parent: RunName, child: RunName): readonly [string, string] => [
  toNotePrefix(keys, child, "parent") + hashEntity(toEntity(parent)),
  toNotePrefix(keys, parent, "child") + hashEntity(toEntity(child))
]

/** Writes notes, unless `key` exists. A process that has outlived its run writes nothing. */
const writeOnce = Effect.fnUntraced(function*(records: Records, run: RunName, key: string, sets: Ops) {
  if ((yield* records.get([key], "stale")).entries[0] !== null) return
  records.note(yield* records.kv.txn({ if: [Guard.present(toRunKey(records.keys, run))], then: sets }))
})

/**
 * Links a child to the run that starts it, or that asks for its result. Call it before the request is saved: from then
 * on the child is not deleted until the parent has finished.
 */
export const noteParent = (records: Records, envelope: Envelope.PartialRequestEncoded) => {
  const workflowName = envelope.tag === "run" ? parseWorkflowType(envelope.address.entityType) : null
  const parent = workflowName === null ? null : findParent(envelope.payload)
  if (workflowName === null || parent === null) return Effect.void
  const child = { workflowName, executionId: envelope.address.entityId }
  const [up, down] = toLinkKeys(records.keys, parent, child)
  return writeOnce(records, parent, up, [Op.set(up, JSON.stringify(parent)), Op.set(down, JSON.stringify(child))])
}

/**
 * The engine's `deferredResult`, which also notes the deferreds that a run has to wait for. The notes are shown, and
 * lead retention to failed elements of a `DurableQueue`. A failure does not affect the run. A sleep needs no note,
 * since its request is stored.
 */
export const noteAwaits =
  (records: Records, engine: WorkflowEngine["Service"]): WorkflowEngine["Service"]["deferredResult"] => (deferred) => {
    const { name } = deferred
    const result = engine.deferredResult(deferred)
    if (name.startsWith(clockPrefix)) return result
    return Effect.tap(result, (exit) =>
      WorkflowInstance.use(({ awaitedDeferreds, executionId, workflow }) => {
        if (Option.isSome(exit) || !awaitedDeferreds.has(name)) return Effect.void
        const run = { workflowName: workflow._tag, executionId }
        const key = toNotePrefix(records.keys, run, "awaits") + hash(name)
        return writeOnce(records, run, key, [Op.set(key, JSON.stringify(name))]).pipe(
          Effect.catch(({ message }) => Effect.logWarning(`could not note what a workflow waits for: ${message}`)),
          Effect.withTracerEnabled(false)
        )
      }))
  }
