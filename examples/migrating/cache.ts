import { DistKv } from "distkv"
import { Effect } from "effect"

export const cached = Effect.fn(function*(key: string, load: Effect.Effect<string>) {
  const kv = yield* DistKv
  return yield* kv.get(`cache/${key}`, { consistency: "stale" }).pipe(
    Effect.map(({ value }) => new TextDecoder().decode(value)),
    Effect.catchTag("KeyNotFound", () => Effect.tap(load, (text) => kv.set(`cache/${key}`, text, { ttl: "5 minutes" })))
  )
})
