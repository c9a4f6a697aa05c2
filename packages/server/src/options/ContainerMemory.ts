/** The memory limit that an operator names because the platform hides it. The store and Redis both go by it. */
import { InvalidRequest } from "@distkv/core"
import { Setting } from "@distkv/core/internal"
import { lmdbSettings, MemoryBytes } from "@distkv/storage-lmdb/internal"
import { Effect, Layer } from "effect"
import type { ServerOptions } from "./ServerConfig.ts"

type Options = Pick<ServerOptions, "containerMemory" | "redis" | "storage">

const table = { containerMemory: lmdbSettings.containerMemory }

/** In bytes; undefined if no option names a limit. */
export const resolveGivenMemory = (options: Options): Effect.Effect<number | undefined, InvalidRequest> => {
  const earlier = typeof options.redis === "object" ? options.redis?.containerMemory : undefined
  const containerMemory = options.storage?.containerMemory ?? options.containerMemory ?? earlier
  return Effect.mapBoth(Effect.fromResult(Setting.resolve(table, { containerMemory })), {
    onFailure: (message) => new InvalidRequest({ message }),
    onSuccess: (values) => values.containerMemory
  })
}

/** Gives that limit to all stores that are opened above this Layer. */
export const givenMemoryLayer = (options: Options): Layer.Layer<never, InvalidRequest> =>
  Layer.unwrap(
    Effect.map(resolveGivenMemory(options), (bytes) =>
      bytes === undefined ? Layer.empty : Layer.succeed(MemoryBytes, bytes))
  )
