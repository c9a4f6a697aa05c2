import { DistKv } from "distkv"
import { Effect, Schedule, Schema } from "effect"

export const register = (id: string, url: string) =>
  Effect.gen(function*() {
    const kv = yield* DistKv
    const lease = yield* kv.lease({ ttl: "10 seconds" })
    yield* kv.set(`services/api/${id}`, url, { lease: lease.id })
    yield* lease.lost
  }).pipe(Effect.scoped, Effect.catch(Effect.logWarning), Effect.repeat(Schedule.spaced("1 second")))

export const instances = DistKv.use((kv) =>
  kv.liveMap("services/api/", Schema.String, { format: "text", awaitReady: true })
)
