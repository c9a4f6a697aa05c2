/** A node as `open` starts it: that of `ServerLayer`, with a local socket. */
import { AlreadyOpened, DistKv, type StartError } from "@distkv/core"
import { findNodeCalls } from "@distkv/core/internal"
import { readHolder } from "@distkv/storage-lmdb/internal"
import { Context, Effect, Layer, Redacted, type Scope } from "effect"
import { takeOptions } from "../GivenOptions.ts"
import type { ServerOptions } from "../ServerConfig.ts"
import { nodeLayer, serverLayer } from "../ServerPlacement.ts"
import { planNode, planServer } from "../ServerPlan.ts"
import { expectCloseKey, httpServerKey } from "../ServiceKeys.ts"
import { trackDiskThreads } from "./trackDiskThreads.ts"

export interface OpenedNode {
  readonly context: Context.Context<DistKv>
  readonly url: string | null
}

/** The node binds its HTTP port before it locks the directory, and would blame that port for a second `open`. */
const refuseIfHeld = ({ dataDir: directory, storage }: ServerOptions): Effect.Effect<void, AlreadyOpened> => {
  const holder = storage?.lock === undefined ? readHolder(directory) : null
  return holder?.isCertain === true ? Effect.fail(new AlreadyOpened({ directory, holder: holder.name })) : Effect.void
}

/** Hands over the node's vote ahead of a close. */
export const expectClose = (context: Context.Context<DistKv>): Effect.Effect<void> =>
  Context.getOrUndefined(context, expectCloseKey) ?? findNodeCalls(Context.get(context, DistKv))?.expectClose ??
    Effect.void

/** With `terms`, other users of the directory may attach, and are told these. */
export const openNode = Effect.fnUntraced(function*(
  given: ServerOptions,
  servesHttp: boolean,
  terms: string | null
): Effect.fn.Return<OpenedNode, StartError, Scope.Scope> {
  trackDiskThreads()
  const options = yield* takeOptions(given)
  const local = { terms: terms === null ? null : Redacted.make(terms) }
  if (!servesHttp) {
    const plan = yield* planNode(options)
    yield* refuseIfHeld(plan.options)
    return { context: yield* Layer.build(nodeLayer({ ...plan, local })), url: null }
  }
  const plan = yield* planServer(options)
  yield* refuseIfHeld(plan.options)
  const context = yield* Layer.build(serverLayer({ ...plan, local }))
  return { context, url: Context.get(context, httpServerKey).url }
})
