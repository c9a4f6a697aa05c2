/** The nodes that run in this process, among which a server finds the one behind any service. */
import { Context, Effect, Latch, type Scope } from "effect"
import type { DistKv } from "../../DistKv.ts"
import type { NodeId } from "../../domain/Identity.ts"
import type { Access } from "./Access.ts"

export interface RunningNode {
  readonly nodeId: NodeId
  readonly status: DistKv["Service"]["status"]
  readonly access: Access
  /** Opens when the node begins to close. */
  readonly closing: Latch.Latch
}

/** A simulated process has a set of its own, since its crash runs no finalizer. */
export const RunningNodes = Context.Reference<Set<RunningNode>>("@distkv/core/RunningNodes", {
  defaultValue: () => new Set()
})

/** Lists a node until the scope closes. No server may get its service before that. */
export const addRunningNode = Effect.fnUntraced(function*(
  parts: Omit<RunningNode, "closing">
): Effect.fn.Return<void, never, Scope.Scope> {
  const nodes = yield* RunningNodes
  const node = { ...parts, closing: Latch.makeUnsafe(false) }
  yield* Effect.acquireRelease(
    Effect.sync(() => nodes.add(node)),
    () => Effect.andThen(Effect.sync(() => nodes.delete(node)), node.closing.open)
  )
})
