import { DistKv } from "distkv"
import { Effect, Option, Schema } from "effect"

export const makeUploadCheck = Effect.gen(function*() {
  const kv = yield* DistKv
  const limits = yield* kv.live("settings/uploads", Schema.Struct({ maxBytes: Schema.Int }), { awaitReady: true })
  return (bytes: number) => Effect.map(limits.get, Option.exists(({ maxBytes }) => bytes <= maxBytes))
})
