/**
 * Effect's `PersistedQueue`: durable queues that deliver each element at least once. A worker's claims are attached to
 * its process's lease, so the elements of a lost process become available again without a sweeper.
 */
import { DistKv, type DurationInput } from "@distkv/core"
import { makeProcessLease, outsideOfRun, withCallsOutside, withSeveralCommits } from "@distkv/core/internal"
import { defaultQueuePrefix, makeEngine, makeSharedTxn, queueAt } from "@distkv/jobs/internal"
import { Effect, Layer, type Scope } from "effect"
import { PersistedQueue } from "effect/persistence"
import { type PrefixOption, segment } from "./internal/Keys.ts"
import { cleanup } from "./internal/queue/Cleanup.ts"
import { offer } from "./internal/queue/Offer.ts"
import { makeTake } from "./internal/queue/Take.ts"
import { isUnstorable, makeUnstorableDefect } from "./internal/Refusals.ts"

/** The options of the queues' store. */
export interface Options extends PrefixOption {
  /** The elements of a lost process are delivered again after this time. Handlers may run longer. Default: 30 s. */
  readonly leaseTtl?: DurationInput | undefined
}

const failsTo = (action: string, name: string) =>
  Effect.mapError((cause: { readonly message: string }) =>
    new PersistedQueue.PersistedQueueError({
      message: `cannot ${action} ${JSON.stringify(name)}: ${cause.message}`,
      cause
    })
  )

/** A `DurableQueue` repeats a failed offer without end, so one that can never succeed is a defect of its workflow. */
const endRefusedOffer = <E>(name: string, error: E): Effect.Effect<never, E> =>
  name.startsWith("DurableQueue/") && isUnstorable(error)
    ? Effect.die(makeUnstorableDefect(`the payload for ${name}`, error))
    : Effect.fail(error)

const makeStore = Effect.fnUntraced(function*(
  { leaseTtl = "30 seconds", prefix = defaultQueuePrefix }: Options
): Effect.fn.Return<PersistedQueue.PersistedQueueStore["Service"], never, DistKv | Scope.Scope> {
  const kv = yield* DistKv
  const take = makeTake(yield* makeEngine(kv, yield* makeProcessLease(kv, leaseTtl)))
  const queueOf = (name: string) => queueAt(kv, prefix + segment(name))
  const sharedTxn = makeSharedTxn(kv)
  let turn = 0
  return {
    offer: (options) =>
      Effect.suspend(() => offer(queueOf(options.name), options, turn++, sharedTxn)).pipe(
        Effect.catch((error) => endRefusedOffer(options.name, error)),
        failsTo("offer to queue", options.name)
      ),
    take: (options) => take(queueOf(options.name), options).pipe(failsTo("take from queue", options.name)),
    cleanup: (options) =>
      withSeveralCommits(kv, (noting) => cleanup(noting, prefix, options)).pipe(
        failsTo("clean up the queues below", prefix)
      )
  }
})

/** Provides the `PersistedQueueStore`. Default prefix: `queue/`. */
export const layerStore = (options: Options = {}): Layer.Layer<PersistedQueue.PersistedQueueStore, never, DistKv> =>
  Layer.effect(PersistedQueue.PersistedQueueStore, Effect.map(outsideOfRun(makeStore(options)), withCallsOutside))

/** Provides what `PersistedQueue.make` and `PersistedQueue.layerCleanup` need. Default prefix: `queue/`. */
export const layer = (
  options?: Options
): Layer.Layer<PersistedQueue.PersistedQueueFactory | PersistedQueue.PersistedQueueStore, never, DistKv> =>
  Layer.provideMerge(Layer.fresh(PersistedQueue.layer), layerStore(options))
