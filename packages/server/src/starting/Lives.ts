/**
 * Runs one node after another in a directory. A node that stops because its cluster has gone on without its data is
 * closed, its data and key are set aside, and an empty one takes its place. Calls wait for that one.
 */
import { DistKv, type StartError, StorageFailed } from "@distkv/core"
import { follow, isOutdated, Replacement } from "@distkv/core/internal"
import { isPartlyAside, setAside } from "@distkv/storage-lmdb/internal"
import { keyFiles } from "@distkv/transport-ssh/internal"
import { Clock, Context, Deferred, Effect, Exit, Layer, Scope } from "effect"
import { expectCloseKey, httpListenerKey, httpServerKey, transportKey } from "../assembly/ServiceKeys.ts"
import { addStoreHandle } from "../local/StoreHandles.ts"
import type { NodePlan } from "../plan/ServerPlan.ts"

/** The cluster knows the old node by its key too. */
export const setDataAside = ({ options: { dataDir, markFile, storage } }: NodePlan): Effect.Effect<void, StartError> =>
  Effect.asVoid(setAside({ directory: dataDir, markFile: storage?.markFile ?? markFile, others: keyFiles }))

/** Continues after a crash. */
export const finishSettingAside = (plan: NodePlan): Effect.Effect<void, StartError> =>
  Effect.suspend(() => isPartlyAside(plan.options.dataDir) ? setDataAside(plan) : Effect.void)

/** The services, with calls that reach those of the current node. */
const followAll = <A>(
  current: () => Context.Context<A | DistKv>,
  stopped: DistKv["Service"]["stopped"],
  replacement: Replacement
) => {
  let all = Context.add(current(), DistKv, follow(() => Context.get(current(), DistKv), stopped, replacement))
  const replace = <I, S>(key: Context.Key<I, S>, calls: (service: () => S) => Partial<S>): void => {
    const service = () => Context.getUnsafe(current(), key)
    if (Context.getOrUndefined(all, key) === undefined) return
    all = Context.add(all, key, Object.assign(Object.create(service() as object), service(), calls(service)) as S)
  }
  replace(transportKey, (ssh) => ({ reload: Effect.suspend(() => ssh().reload), stats: () => ssh().stats() }))
  replace(httpServerKey, (server) => ({ drain: Effect.suspend(() => server().drain) }))
  replace(httpListenerKey, (listener) => ({ reload: Effect.suspend(() => listener().reload) }))
  if (Context.getOrUndefined(all, expectCloseKey) === undefined) return all
  return Context.add(all, expectCloseKey, Effect.suspend(() => Context.getUnsafe(current(), expectCloseKey)))
}

/** Waits until a new node has its cluster's data. Before that, it would refuse stale reads, or find no keys. */
const awaitData = (kv: DistKv["Service"]): Effect.Effect<void> =>
  Effect.flatMap(
    Effect.match(kv.status, { onFailure: () => false, onSuccess: ({ ready }) => ready.member && ready.applied }),
    (hasData) => hasData ? Effect.void : Effect.andThen(Effect.sleep(20), () => awaitData(kv))
  )

/** `layerFor` gets the HTTP port of the previous node, if there was one. */
export const withLives = <A>(
  plan: NodePlan,
  layerFor: (httpPort: number | undefined) => Layer.Layer<A | DistKv, StartError>
): Layer.Layer<A | DistKv, StartError> =>
  Layer.effectContext(Effect.gen(function*() {
    const stopped = yield* Deferred.make<void, StorageFailed>()
    yield* Effect.addFinalizer(() => Deferred.succeed(stopped, undefined))
    const replacement = new Replacement(yield* Clock.Clock, plan.options.nodeId == null)
    const lives = yield* Scope.fork(yield* Effect.scope)
    const begin = Effect.fnUntraced(function*(httpPort?: number) {
      const scope = yield* Scope.fork(lives)
      const built = Layer.buildWithScope(Layer.fresh(layerFor(httpPort)), scope)
      return { scope, services: yield* Effect.onError(built, () => Scope.close(scope, Exit.void)) }
    })
    yield* finishSettingAside(plan)
    let life = yield* begin()
    const renew = Effect.gen(function*() {
      replacement.enter("stopped")
      yield* Effect.uninterruptible(Scope.close(life.scope, Exit.void))
      yield* setDataAside(plan)
      life = yield* begin(Context.getOrUndefined(life.services, httpServerKey)?.port)
      replacement.enter("started")
      const kv = Context.get(life.services, DistKv)
      const serving = Effect.map(awaitData(kv), () => replacement.enter("serving"))
      yield* Effect.raceFirst(serving, Effect.ignore(kv.stopped))
    }).pipe(
      Effect.mapError((cause) => new StorageFailed({ message: `no new node could start: ${cause.message}`, cause })),
      Effect.tapError(({ message }) => Effect.logError(message))
    )
    const live: Effect.Effect<void, StorageFailed> = Effect.catchIf(
      Effect.suspend(() => Context.get(life.services, DistKv).stopped),
      isOutdated,
      () => Effect.andThen(renew, () => live)
    )
    yield* Effect.exit(live).pipe(
      Effect.flatMap((exit) => Exit.hasInterrupts(exit) ? Effect.void : Deferred.done(stopped, exit)),
      Effect.ensuring(Effect.sync(() => replacement.enter("over"))),
      Effect.forkScoped({ startImmediately: true })
    )
    const services = followAll(() => life.services, Deferred.await(stopped), replacement)
    yield* addStoreHandle(plan.options.dataDir, Context.get(services, DistKv))
    return services
  }))
