/** Runs the node in this process, as `open` does for a shared directory. */
import { awaitReady, DistKv } from "@distkv/core"
import { millisOf } from "@distkv/core/internal"
import { Context, Effect, Layer, type Scope } from "effect"
import { describeReady } from "../../assembly/ReadyAddresses.ts"
import { httpListenerKey, transportKey } from "../../assembly/ServiceKeys.ts"
import * as TraceExport from "../../assembly/TraceExport.ts"
import { StartedWith } from "../../http/serving/StartedWith.ts"
import { keepPorts } from "../../local/Finding.ts"
import { encodeTerms, type NodeTerms } from "../../local/Terms.ts"
import type { ProcessOptions } from "../../options/ConfiguredOptions.ts"
import { expectClose, openNode } from "../../starting/OpenedNode.ts"
import { listPeers, toServerOptions } from "../../starting/SingleNode.ts"
import { logStatusChanges } from "../node/logStatusChanges.ts"
import { writeReadyFile } from "../node/ReadyFile.ts"
import { onHangup } from "../Signals.ts"

export interface Failure {
  readonly _tag: string
  readonly message: string
}

export interface OwnNode {
  readonly kv: DistKv["Service"]
  readonly redisUrl: string
  /** Waits until the node is ready, and logs what it waits for. */
  readonly ready: Effect.Effect<void, Failure>
  /** Fails once the node can never serve again. */
  readonly failed: Effect.Effect<never, Failure>
  /** Hands over the vote ahead of the close. That is not certain after a signal that stops only some programs. */
  readonly expectClose: (isCertain: boolean) => Effect.Effect<void>
}

const refusalPollMs = 1000

/** The node closes with the scope. `earlierUrl` is that of the node before a takeover. */
export const startNode = Effect.fnUntraced(function*(
  flags: ProcessOptions,
  dataDir: string,
  terms: NodeTerms,
  earlierUrl: string | undefined
): Effect.fn.Return<OwnNode, Failure, Scope.Scope> {
  const surroundings = yield* Layer.build(
    Layer.merge(TraceExport.layerFor(flags), Layer.succeed(StartedWith, "flags"))
  )
  let isCommandStopping = false
  const { context, redisUrl, url } = yield* Effect.provideContext(
    openNode(
      // Nothing else runs on this thread.
      toServerOptions(
        { ...keepPorts(terms, undefined, earlierUrl), dataDir, thread: false },
        listPeers(terms).length === 0
      ),
      (terms.http ?? false) !== false,
      encodeTerms(terms),
      flags.shutdownTimeout === undefined ? undefined : millisOf(flags.shutdownTimeout),
      () => isCommandStopping
    ),
    surroundings
  )
  const kv = Context.get(context, DistKv)
  if (flags.readyFile !== undefined) yield* writeReadyFile(flags.readyFile, describeReady(yield* kv.status, url))
  for (
    const part of [Context.getOrUndefined(context, transportKey), Context.getOrUndefined(context, httpListenerKey)]
  ) {
    if (part !== undefined) yield* onHangup<unknown, never>(part.reload)
  }
  // Once the node is closed, `stopped` has the reason.
  yield* Effect.forkScoped(
    Effect.catchTag(Effect.provideContext(logStatusChanges, context), "Shutdown", () => Effect.void)
  )
  const ready = Effect.provideContext(awaitReady(), context)
  // `ready` fails for a node that its cluster refuses, unless a new node is about to take its place.
  const checkRefusal = Effect.matchEffect(kv.status, {
    onFailure: () => Effect.void,
    onSuccess: ({ refused }) => refused === null ? Effect.void : ready
  })
  const failed = Effect.raceFirst(
    Effect.andThen(kv.stopped, Effect.never),
    Effect.forever(Effect.delay(checkRefusal, refusalPollMs))
  )
  const noteSignal = (isCertain: boolean): Effect.Effect<void> =>
    Effect.suspend(() => {
      isCommandStopping ||= isCertain
      return expectClose(context)
    })
  return { kv, redisUrl: redisUrl!, ready, failed, expectClose: noteSignal }
})
