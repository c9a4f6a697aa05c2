/** Tells all workers and schedules of an application at once that it stops. */
import { type DurationInput, InvalidRequest } from "@distkv/core/internal/contract"
import { refuse } from "@distkv/core/internal/jobs"
import { Effect, Fiber, Layer, Scope } from "effect"
import { checkShutdownOptions } from "./Options.ts"
import { ApplicationGroups, DrainGroup } from "./worker/DrainGroup.ts"

/** The options of `withGracefulShutdown`. */
export interface ShutdownOptions {
  /** How long the running jobs may take, counted from the beginning of the shutdown. Default: 20 s. */
  readonly shutdownTimeout?: DurationInput | undefined
}

const withGroup = <A, E, R>(
  options: ShutdownOptions | undefined,
  use: (group: DrainGroup) => Effect.Effect<A, E, R>
): Effect.Effect<A, E | InvalidRequest, R> => {
  const terms = checkShutdownOptions(options)
  return terms instanceof InvalidRequest ? Effect.fail(terms) : ApplicationGroups.use((outer) => {
    const group = new DrainGroup(terms.shutdownTimeout, "application")
    return Effect.provideService(use(group), ApplicationGroups, [group, ...outer])
  })
}

/** The program runs in a child fiber, because an interruption would otherwise close its innermost scope first. */
const runProgram = <A, E, R>(program: Effect.Effect<A, E, R>, group: DrainGroup): Effect.Effect<A, E, R> =>
  Effect.uninterruptibleMask((restore) =>
    Effect.flatMap(
      Effect.forkChild(program),
      (child) =>
        Effect.catchCause(restore(Fiber.await(child)), () => Effect.andThen(group.begin, Fiber.interrupt(child))).pipe(
          Effect.andThen(Fiber.join(child))
        )
    )
  )

/** The finalizer is added last, so it runs before any of the application's. */
const wrapLayer = <A, E, R>(
  layer: Layer.Layer<A, E, R>,
  options: ShutdownOptions | undefined
): Layer.Layer<A, E | InvalidRequest, R> =>
  Layer.fromBuildMemo((memoMap, scope) =>
    withGroup(
      options,
      (group) => Effect.tap(Layer.buildWithMemoMap(layer, memoMap, scope), Scope.addFinalizer(scope, group.begin))
    )
  )

/**
 * Wraps the main Layer or Effect of an application. When that Layer closes, or that Effect is interrupted, all workers
 * and schedules in it take no more jobs, and the running jobs share one deadline. Without it, Layers that depend on
 * each other drain one after another.
 */
export const withGracefulShutdown = <
  App extends Layer.Layer<never, unknown, unknown> | Effect.Effect<unknown, unknown, unknown>
>(
  application: App,
  options?: ShutdownOptions
): App extends Layer.Layer<infer A, infer E, infer R> ? Layer.Layer<A, E | InvalidRequest, R>
  : App extends Effect.Effect<infer A, infer E, infer R> ? Effect.Effect<A, E | InvalidRequest, R>
  : never =>
{
  // Overloads would need no casts, but only the last of them would work in a `pipe`.
  const given: unknown = application
  if (Layer.isLayer(given)) return wrapLayer(given, options) as never
  if (Effect.isEffect(given)) return withGroup(options, (group) => runProgram(given, group)) as never
  return refuse("withGracefulShutdown needs a Layer or an Effect, and then its options") as never
}
