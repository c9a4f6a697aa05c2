/** A program of the sixth release that uses what it added to `ServerLayer`, the routes and the metrics. */
import { awaitReady, DistKv } from "@distkv/core"
import { makeIdentity } from "@distkv/harness"
import { HttpServer, type RedisOptions, ServerLayer } from "@distkv/server"
import { afterAll, assert, expect, it } from "@effect/vitest"
import { Duration, Effect, Layer, Logger, Redacted } from "effect"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { assertMatches } from "../secondRelease/assertMatches.ts"
import { askRedis } from "../stored/askRedis.ts"
import { assertRedisSettings, password } from "./assertRedisSettings.ts"

const anyPort = { host: "127.0.0.1", port: 0 }
const folder = mkdtempSync(join(tmpdir(), "distkv-sixth-"))
afterAll(() => rmSync(folder, { recursive: true }))

const redis: RedisOptions = {
  ...{ ...anyPort, maxMemory: "16MiB", notifyKeyspaceEvents: "Ex" },
  ...{ outageTimeout: Duration.minutes(1), scriptTimeout: "2 seconds" }
}
const single = { raft: anyPort, http: anyPort, bootstrap: true }

/** Checks the node's settings for Redis, and returns its URL. */
const checkRedis = Effect.gen(function*() {
  yield* awaitReady({ timeout: "60s" })
  const { url } = (yield* (yield* DistKv).status).redis!
  yield* Effect.promise(() => assertRedisSettings(url))
  return url
})

const useRoutes = async (url: string, redisUrl: string): Promise<void> => {
  const ask = async (path: string, method = "GET"): Promise<unknown> => (await fetch(url + path, { method })).json()
  assertMatches(await ask("/v1/cluster/upgrade/finish?timeout=60s", "POST"), { upgrade: null })
  await askRedis(redisUrl, [`AUTH ${password}`, "SET a 1", "GET a", "GET a", "GET b"])
  const counters = { hits: 2, misses: 1, evictedKeys: 0, refusedWrites: 0, slowCommands: expect.any(Number) }
  await expect.poll(() => ask("/v1/cluster"), { timeout: 60_000 }).toMatchObject({
    redis: { counters, findings: expect.any(Array) }
  })
  assert.isObject(Reflect.get(Object(await ask("/dashboard/redis")), "redis"))
  const metrics = await (await fetch(`${url}/metrics`)).text()
  for (const name of ["hits", "misses", "evicted_keys", "refused_writes", "slow_commands"]) {
    assert.match(metrics, new RegExp(`^distkv_redis_${name}_total\\b`, "m"))
  }
  assert.match(metrics, /^distkv_redis_finding\{.*kind="memoryFull".* 0$/m)
}

it.live("a password guards Redis but not the routes, which report its counters", () => {
  const server = ServerLayer.layer({
    ...{ ...single, dataDir: join(folder, "plain") },
    redis: { ...redis, password: Redacted.make(password) }
  })
  return Effect.gen(function*() {
    const [{ url }, redisUrl] = [yield* HttpServer, yield* checkRedis]
    yield* Effect.promise(() => useRoutes(url, redisUrl))
    assert.strictEqual((yield* (yield* DistKv).status).redis?.counters?.hits, 2)
  }).pipe(Effect.provide(Layer.provideMerge(server, Logger.layer([]))))
}, 120_000)

it.live("with insecureRedis, only HTTP has TLS", () => {
  const passwordFile = join(folder, "password")
  writeFileSync(passwordFile, `${password}\n`, { mode: 0o600 })
  const { cert, key } = makeIdentity(folder, "node", { authority: makeIdentity(folder, "ca"), names: "IP:127.0.0.1" })
  const server = ServerLayer.layer({
    ...{ ...single, dataDir: join(folder, "secure"), tls: { certFile: cert, keyFile: key } },
    ...{ insecureRedis: true, redis: { ...redis, passwordFile } }
  })
  return Effect.gen(function*() {
    assert.match(yield* checkRedis, /^redis:/)
    assert.match((yield* HttpServer).url, /^https:/)
  }).pipe(Effect.provide(Layer.provideMerge(server, Logger.layer([]))))
}, 120_000)
