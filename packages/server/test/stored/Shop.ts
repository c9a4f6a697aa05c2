/** The node whose data is in `recorded/stored.json`, and how it is read: by 0.7.0 at the recording, and by the test. */
import { awaitReady, DistKv } from "@distkv/core"
import { JobQueue } from "@distkv/jobs"
import { type NodeOptions, ServerLayer } from "@distkv/server"
import { Effect, Layer, Logger, Schema } from "effect"
import { hash } from "node:crypto"
import { askRedis } from "./askRedis.ts"

const anyPort = { host: "127.0.0.1", port: 0 }

export const layerNode = (options: NodeOptions) =>
  ServerLayer.layerWithoutHttp({ raft: anyPort, redis: anyPort, ...options }).pipe(
    Layer.tap((context) => Effect.provide(awaitReady({ timeout: "60s" }), context)),
    Layer.provideMerge(Logger.layer([]))
  )

export const makeMails = JobQueue.make("mails", Schema.String)

export const tellRedis = Effect.fnUntraced(function*(commands: ReadonlyArray<string>) {
  const { url } = (yield* (yield* DistKv).status).redis!
  return (yield* Effect.promise(() => askRedis(url, commands))).join(" ")
})

/** A line for each key, and Redis' replies. The journal's keys are left out, because each start changes them. */
export const readContents = Effect.gen(function*() {
  const { entries } = yield* (yield* DistKv).list({ limit: 1000 })
  const keys = entries.filter(({ key }) => !key.startsWith("redis/")).map((entry) => {
    const { createRevision, key, leaseId, modRevision, ttl, value, version } = entry
    return [key, createRevision, modRevision, version, leaseId, ttl, hash("sha256", value).slice(0, 16)].join(" ")
  })
  const redis = yield* tellRedis([
    ...["DBSIZE", "GET visits", "PEXPIRETIME visits", "HGETALL cart", "LRANGE recent 0 -1", "SMEMBERS sizes"],
    ...["ZRANGE scores 0 -1 WITHSCORES", "XRANGE events - +", "XPENDING events mailers", "SELECT 2", "GET other"]
  ])
  return { keys, redis }
})
