/** `open`. The parts of a node are loaded when it is called, so that a client does not load them. */
import { loadRedisLayer } from "@distkv/server/internal"
import { Clock, Effect, Layer, Predicate, Redacted } from "effect"
import type { DistKv } from "../api/DistKv.ts"
import type { MemoryDistKv } from "../api/MemoryDistKv.ts"
import type { MemoryOptions, NodeOptions, OpenOptions, RedisOptions } from "../api/Options.ts"
import { toStarted } from "./Embedded.ts"
import { openOnDisk } from "./OnDisk.ts"
import { openSimulated } from "./Simulated.ts"
import { type Build, captureOptions, checkNames, type Names, start, startNames } from "./Start.ts"

const memoryNames: Names<MemoryOptions> = { ...startNames, memory: true, redis: true }

const buildInMemory = ({ redis = false }: MemoryOptions): Build =>
  Effect.gen(function*() {
    const { memory } = yield* Effect.promise(() => import("./parts/Memory.ts"))
    // A store in memory has no tokens, so its URL needs a password only beside the user's.
    const hasPassword = Predicate.isObject(redis) && (redis.password ?? redis.passwordFile) !== undefined
    const own = hasPassword ? crypto.randomUUID() : undefined
    const local = { redisPassword: own === undefined ? undefined : Redacted.make(own) }
    const node = redis === false ? memory : (yield* Effect.promise(loadRedisLayer)).withRedis(memory, { redis }, local)
    const started = yield* toStarted(yield* Layer.build(node), null)
    const url = (yield* started.kv.status).redis?.url
    return { ...started, redisUrl: own === undefined ? url : url?.replace("//", `//default:${own}@`) }
  })

const openInMemory = async (options: MemoryOptions): Promise<DistKv> => {
  checkNames("a node in memory", options, memoryNames)
  const skipper = new (await import("../time/Skipper.ts")).Skipper()
  return await start(options, true, Effect.provideService(buildInMemory(options), Clock.Clock, skipper.steady), skipper)
}

/**
 * Starts a node in this process, and resolves when it can serve.
 *
 * - `open({ dataDir })` is a cluster of one.
 * - `open({ dataDir, peers, secret })` is one of several identical replicas. It waits for the others.
 * - `open({ memory: true })` keeps nothing on disk, and tests can skip its time: see `MemoryDistKv`.
 *
 * @example
 * ```ts
 * await using kv = await open({ dataDir: "./data" })
 * await kv.set("greeting", "hello")
 * console.log((await kv.get("greeting"))?.text()) // => hello
 * ```
 */
export function open(options: MemoryOptions & { readonly redis?: undefined }): Promise<MemoryDistKv>
export function open(
  options: MemoryOptions & { readonly redis: true | RedisOptions }
): Promise<MemoryDistKv & { readonly redisUrl: string }>
export function open(
  options: NodeOptions & { readonly redis: true | RedisOptions }
): Promise<DistKv & { readonly redisUrl: string }>
export function open(options: MemoryOptions): Promise<MemoryDistKv>
export function open(options: OpenOptions): Promise<DistKv>
export async function open(given: OpenOptions): Promise<DistKv> {
  const simulated = openSimulated(given)
  if (simulated !== undefined) return simulated
  const options = captureOptions(given)
  if ((options as Partial<MemoryOptions> | undefined)?.memory === true) {
    return await openInMemory(options as MemoryOptions)
  }
  return await openOnDisk(options as NodeOptions)
}
