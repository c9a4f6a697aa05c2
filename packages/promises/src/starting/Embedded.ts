/** The calls of a node that runs in this process. */
import { DistKv as ServiceKey } from "@distkv/core/internal/contract"
import { Context, Effect } from "effect"
import type { Started } from "./Start.ts"

/** A node in another thread has no direct calls. */
export const toStarted = Effect.fnUntraced(function*(
  context: Context.Context<ServiceKey>,
  url: string | null,
  isInThread = false
): Effect.fn.Return<Started> {
  const kv = Context.get(context, ServiceKey)
  if (isInThread) return { kv, direct: null, url, isInThread }
  const { followCalls } = yield* Effect.promise(() => import("./parts/Backend.ts"))
  const { get, set } = followCalls(kv, Effect.runForkWith(yield* Effect.context()))
  return { kv, direct: { get, set, sharesBytes: true }, url }
})
