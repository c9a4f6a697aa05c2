/** The option `redis`, its checks and its URL. This module loads nothing of Redis. */
import { type DistKv, InvalidRequest } from "@distkv/core"
import { findUnknownName, isLoopback, Setting } from "@distkv/core/internal"
import { Effect, Predicate, Redacted } from "effect"
import { redisSettings } from "../options/RedisSettings.ts"
import type { Listen, ServerOptions } from "../options/ServerConfig.ts"
import { readUserPassword } from "./UserPassword.ts"

export interface RedisPlan extends Listen, Setting.Values<typeof redisSettings> {
  /** From the option or from its file. */
  readonly password: Redacted.Redacted | undefined
}

const names: ReadonlySet<string> = new Set(["host", "port", "password", "passwordFile", ...Object.keys(redisSettings)])

/** Returns null if the node does not serve Redis. */
export const planRedis = Effect.fnUntraced(function*(
  options: Pick<ServerOptions, "redis" | "tls" | "insecureHttp" | "insecureRedis">
): Effect.fn.Return<RedisPlan | null, string> {
  const { insecureHttp, insecureRedis = false, redis = false, tls } = options
  if (typeof insecureRedis !== "boolean") return yield* Effect.fail("insecureRedis must be true or false")
  if (redis === false) {
    return insecureRedis
      ? yield* Effect.fail("--insecure-redis needs --redis (insecureRedis and redis in code)")
      : null
  }
  const given = redis === true ? {} : redis
  const isObject: boolean = Predicate.isObject(given)
  if (!isObject) return yield* Effect.fail("redis must be true, or such as { port: 6379 }")
  const unknown = findUnknownName(given, names)
  if (unknown !== undefined) return yield* Effect.fail(`redis has no option ${JSON.stringify(unknown)}`)
  const { host = "127.0.0.1", port = 6379 } = given
  if (typeof host !== "string" || host === "") return yield* Effect.fail("redis.host must be a name or an IP address")
  if (!Number.isInteger(port) || port < 0 || port > 65_535) {
    return yield* Effect.fail("redis.port must be a whole number from 0 to 65535")
  }
  if (!isLoopback(host) && tls === undefined && insecureHttp !== true && !insecureRedis) {
    return yield* Effect.fail(
      `cannot serve Redis on ${host} without TLS, because it is not a loopback address: add --tls-cert and ` +
        "--tls-key, or --insecure-redis on a network that you trust (tls or insecureRedis in code)"
    )
  }
  const inputs = given as Setting.Inputs<typeof redisSettings>
  const password = yield* Effect.mapError(readUserPassword(given), ({ message }) => message)
  return { host, port, password, ...yield* Effect.fromResult(Setting.resolve(redisSettings, inputs, "redis.")) }
}, Effect.mapError((message) => new InvalidRequest({ message })))

/** The URL for the service's own clients. The status has it without the password, since anybody may be shown that. */
export const readRedisUrl = (
  kv: DistKv["Service"],
  password: Redacted.Redacted | undefined
): Effect.Effect<string | undefined> =>
  password === undefined ? Effect.undefined : Effect.map(
    Effect.orDie(kv.status),
    ({ redis }) => redis?.url.replace("//", `//default:${Redacted.value(password)}@`)
  )
