/** Keeps a server on the tokens of the node that is behind its service now. */
import type { DistKv } from "@distkv/core"
import { type Access, accessOf, findCurrent, findNodeCalls, type RunningNode } from "@distkv/core/internal"
import { Effect, Fiber, Option, type Scope } from "effect"
import { makeUnknownAccess } from "./DistantAccess.ts"
import { findNextNode, findNode } from "./NodeSearch.ts"

/** How long the start of a server waits for the service's status. After that, it starts and refuses calls. */
const firstWaitMs = 2000

const noStatus = "this HttpServer refuses calls until the status of its DistKv tells which node's tokens apply"

export interface FollowedNode {
  /** Undefined if the service has no node in this process. */
  readonly first: Access | undefined
  /** Calls `change` whenever another `Access` applies. */
  readonly follow: (change: (access: Access | undefined) => Effect.Effect<void>) => Effect.Effect<void>
}

export const followNode = Effect.fnUntraced(function*(
  kv: DistKv["Service"]
): Effect.fn.Return<FollowedNode, never, Scope.Scope> {
  const given = accessOf(kv)
  const isNodesOwn = given !== undefined && findCurrent(kv) === kv && findNodeCalls(kv) !== undefined
  if (isNodesOwn) return { first: given, follow: () => Effect.void }
  // A node of another copy of this package is not listed, but a spread of its service has its tokens.
  const accessFor = (node: RunningNode | null): Access | undefined => node?.access ?? given
  const stopping = yield* Effect.forkScoped(Effect.ignore(kv.stopped), { startImmediately: true })
  const unknown = makeUnknownAccess(() => stopping.pollUnsafe() !== undefined)
  const search = yield* Effect.forkScoped(findNode(kv), { startImmediately: true })
  const early = yield* Effect.timeoutOption(Fiber.join(search), firstWaitMs)
  if (Option.isNone(early)) yield* Effect.logWarning(noStatus)
  return {
    first: Option.isSome(early) ? accessFor(early.value) : unknown,
    follow: Effect.fnUntraced(function*(change) {
      let node = yield* Fiber.join(search)
      if (Option.isNone(early)) yield* change(accessFor(node))
      while (node !== null) {
        yield* node.closing.await
        yield* change(unknown)
        node = yield* findNextNode(kv)
        yield* change(node.access)
      }
    })
  }
})
