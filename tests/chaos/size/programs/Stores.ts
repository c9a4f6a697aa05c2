/** The three ways to reach a store, behind the few Promise calls that the load needs. */
import type { DistKv, Duration } from "distkv/promises"
import type { Found } from "./Records.ts"

export type Way = "connect" | "open" | "layer"

interface Timeout {
  readonly timeout?: Duration | undefined
}

type Pairs = ReadonlyArray<readonly [key: string, value: Uint8Array]>

export interface Store extends Pick<DistKv, "deleteRange" | "snapshot"> {
  readonly get: (key: string, options: Timeout) => Promise<Found | null>
  readonly set: (key: string, value: string, options: Timeout) => Promise<unknown>
  readonly setMany: (pairs: Pairs, options: Timeout) => Promise<unknown>
  readonly setExpiring: (pairs: Pairs, ttl: number, options: Timeout) => Promise<unknown>
  readonly entries: (options: Timeout & { readonly prefix: string }) => AsyncIterable<Found>
  readonly lock: (name: string) => Promise<{ readonly key: string; readonly lost: Promise<void> }>
  readonly lockAndRelease: (name: string, options: Timeout) => Promise<unknown>
  readonly status: () => Promise<{ readonly term: number }>
}

const buildLayer = async (): Promise<Store> => {
  const { awaitReady, DistKv, DistKvLayer, Op } = await import("distkv")
  const { LmdbStorage } = await import("distkv/lmdb")
  const { SshTransport } = await import("distkv/ssh")
  const { Effect, Layer, ManagedRuntime, Scope, Stream } = await import("effect")
  const runtime = ManagedRuntime.make(Layer.provide(DistKvLayer.config, [SshTransport.config, LmdbStorage.config]))
  const run = runtime.runPromise
  const kv = await run(Effect.andThen(awaitReady(), Effect.service(DistKv)))
  return {
    get: (key, options) => run(Effect.catchTag(kv.get(key, options), "KeyNotFound", () => Effect.succeed(null))),
    set: (key, value, options) => run(kv.set(key, value, options)),
    setMany: (pairs, options) => run(kv.setMany(pairs, options)),
    setExpiring: (pairs, ttl, options) => run(kv.txn({ then: pairs.map((pair) => Op.set(...pair, { ttl })) }, options)),
    entries: (options) => Stream.toAsyncIterable(kv.entries(options)),
    deleteRange: (options) => run(kv.deleteRange(options)),
    snapshot: (options) => Stream.toAsyncIterable(kv.snapshot(options)),
    lock: async (name) => {
      const { key, lost } = await run(Scope.provide(kv.lock(name), Scope.makeUnsafe()))
      return { key, lost: run(lost) }
    },
    lockAndRelease: (name, options) => run(Effect.scoped(kv.lock(name, options))),
    status: () => run(kv.status)
  }
}

let embedded: DistKv | undefined

/** Uses the node that this process has opened, or else a client that is closed afterwards. */
export const withPromises = async <A>(
  endpoints: ReadonlyArray<string>,
  use: (kv: DistKv) => Promise<A>
): Promise<A> => {
  if (embedded !== undefined) return await use(embedded)
  const { connect } = await import("distkv/promises")
  await using kv = await connect({ endpoints })
  return await use(kv)
}

/** Only the chosen API is loaded, because the other would count as the node's memory. */
export const openStore = async (way: Way, endpoints: ReadonlyArray<string>): Promise<Store> => {
  if (way === "layer") return await buildLayer()
  const { connect, Op, open } = await import("distkv/promises")
  const kv = await (way === "open" ? open({ dataDir: process.env["DATA_DIR"]! }) : connect({ endpoints }))
  if (way === "open") embedded = kv
  return {
    ...kv,
    lockAndRelease: async (name, options) => (await kv.lock(name, options)).release(),
    setExpiring: (pairs, ttl, options) => kv.txn({ then: pairs.map((pair) => Op.set(...pair, { ttl })) }, options)
  }
}
