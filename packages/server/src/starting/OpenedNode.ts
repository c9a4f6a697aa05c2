/** A node as `open` starts it: that of `ServerLayer`, with a local socket. */
import { DistKv, type StartError } from "@distkv/core"
import { findNodeCalls } from "@distkv/core/internal"
import { Context, Effect, Exit, Layer, Redacted, Scope } from "effect"
import { refuseIfHeld } from "../assembly/refuseIfHeld.ts"
import { expectCloseKey, httpServerKey } from "../assembly/ServiceKeys.ts"
import { trackDiskThreads } from "../local/trackDiskThreads.ts"
import { takeOptions } from "../options/GivenOptions.ts"
import type { ServerOptions } from "../options/ServerConfig.ts"
import { type NodePlan, planNode, planServer } from "../plan/ServerPlan.ts"
import { readRedisUrl } from "../redis/RedisPlan.ts"
import { findThreadRefusal } from "../thread/Refusals.ts"
import { nodeLayer, serverLayer } from "./ServerPlacement.ts"

export { refuseUnaskedFounding, toServerOptions } from "./SingleNode.ts"

export interface OpenedNode {
  readonly context: Context.Context<DistKv>
  readonly isInThread: boolean
  readonly url: string | null
  readonly redisUrl: string | undefined
}

const ownPassword = Effect.promise(() => import("../redis/OwnPassword.ts"))

/** Hands over the node's vote ahead of a close. */
export const expectClose = (context: Context.Context<DistKv>): Effect.Effect<void> =>
  Context.getOrUndefined(context, expectCloseKey) ?? findNodeCalls(Context.get(context, DistKv))?.expectClose ??
    Effect.void

/** An ephemeral node runs in a thread by default, since only there it can save its data when the process exits. */
const buildNode = Effect.fnUntraced(function*<Plan extends NodePlan, Services>(
  plan: Plan,
  toLayer: (plan: Plan) => Layer.Layer<Services, StartError>
): Effect.fn.Return<{ context: Context.Context<Services>; isInThread: boolean }, StartError, Scope.Scope> {
  const { options } = plan
  if (options.ephemeral === true && options.thread === undefined) {
    const scope = yield* Scope.fork(yield* Effect.scope)
    const layer = toLayer({ ...plan, options: { ...options, thread: true } })
    const built = yield* Effect.result(Layer.buildWithScope(layer, scope))
    if (built._tag === "Success") return { context: built.success, isInThread: true }
    const reason = findThreadRefusal(built.failure)
    if (reason === undefined) return yield* built.failure
    yield* Scope.close(scope, Exit.void)
    yield* Effect.logWarning(
      `${reason}. So the node runs without a thread, and an exit without close() counts as a crash. ` +
        "To accept that, set thread: false"
    )
  }
  return { context: yield* Layer.build(toLayer(plan)), isInThread: options.thread === true }
})

/** With `terms`, other users of the directory may attach, and are told these. */
export const openNode = Effect.fnUntraced(function*(
  given: ServerOptions,
  servesHttp: boolean,
  terms: string | null,
  shutdownMs: number | undefined,
  isCommandStopping?: () => boolean
): Effect.fn.Return<OpenedNode, StartError, Scope.Scope> {
  trackDiskThreads()
  const options = yield* takeOptions(given)
  const open = Effect.fnUntraced(function*<Plan extends NodePlan, Services>(
    plan: Plan,
    toLayer: (plan: Plan) => Layer.Layer<Services | DistKv, StartError>
  ) {
    yield* refuseIfHeld(plan.options)
    const redisPassword = (options.redis ?? false) === false
      ? undefined
      : yield* (yield* ownPassword).chooseOwnPassword(terms === null ? null : plan.options.dataDir)
    const local = { terms: terms === null ? null : Redacted.make(terms), shutdownMs, isCommandStopping, redisPassword }
    const built = yield* buildNode({ ...plan, local }, toLayer)
    return { ...built, redisUrl: yield* readRedisUrl(Context.get(built.context, DistKv), redisPassword) }
  })
  if (!servesHttp) return { ...yield* open(yield* planNode(options), nodeLayer), url: null }
  const built = yield* open(yield* planServer(options), serverLayer)
  return { ...built, url: Context.get(built.context, httpServerKey).url }
})
