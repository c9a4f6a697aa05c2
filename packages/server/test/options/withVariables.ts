import { ConfigProvider, Effect, Logger } from "effect"

/** Runs an effect with only these variables in `Config`, and also gives the warnings that it has logged. */
export const withVariables = Effect.fnUntraced(function*<A, E, R>(
  env: Readonly<Record<string, string>>,
  effect: Effect.Effect<A, E, R>
): Effect.fn.Return<{ readonly value: A; readonly warnings: ReadonlyArray<string> }, E, R> {
  const warnings: Array<string> = []
  const logger = Logger.make(({ logLevel, message }) => void (logLevel === "Warn" && warnings.push(String(message))))
  const value = yield* Effect.provide(effect, [
    Logger.layer([logger]),
    ConfigProvider.layer(ConfigProvider.fromEnv({ env }))
  ])
  return { value, warnings }
})
