/** A node in memory whose calls fail when the test says so, below its recipes, and the ways to reach it. */
import { RemoteDistKv } from "@distkv/client"
import { awaitReady, DistKv as ServiceKey, DistKvLayer, OutcomeUnknown, Overloaded, type Txn } from "@distkv/core"
import { leaseOver, modifyOver, withCapturedArguments, withRecipes } from "@distkv/core/internal/contract"
import type { ChooseFault, CommitTerms, CommitTrial } from "@distkv/harness"
import { HttpServer } from "@distkv/server"
import { Context, Effect, Layer, Logger, ManagedRuntime, Stream } from "effect"
import type { DistKv } from "../../src/index.ts"
import { start } from "../../src/starting/Start.ts"

type Service = ServiceKey["Service"]

/** Prepares a store, and returns the call. It gets the store with both APIs. */
export type Prepare = (kv: DistKv, service: Service) => Promise<() => Promise<unknown>>

export interface CommitCase extends CommitTerms {
  readonly prepare: Prepare
}

const onlyReads = (txn: Txn): boolean =>
  !("claim" in txn) && [...txn.then ?? [], ...txn.else ?? []].every((op) => "get" in op || "list" in op)

const withFaults = (kv: Service, choose: ChooseFault, { persists }: CommitTerms): Service => {
  // Nothing waits for over a minute, so this refusal reaches the call at once.
  const refused = new Overloaded({ message: "refused", retryAfterMs: persists === true ? 1 : 61_000 })
  const lost = new OutcomeUnknown({ message: "no answer" })
  const failing = <Call extends (...args: never) => Effect.Effect<unknown, unknown>>(
    kind: "read" | "write",
    call: Call
  ): Call =>
    ((...args: never) =>
      Effect.suspend(() => {
        const fault = choose(call === kv.txn as unknown && onlyReads(args[0]) ? "read" : kind)
        if (fault === null) return call(...args)
        return fault === "refuse" ? Effect.fail(refused) : Effect.andThen(Effect.exit(call(...args)), Effect.fail(lost))
      })) as Call
  const reads = { get: failing("read", kv.get), getMany: failing("read", kv.getMany), list: failing("read", kv.list) }
  const writes = Object.fromEntries(
    (["set", "setMany", "delete", "deleteRange", "txn", "compact", "openSession", "outcome"] as const)
      .map((name) => [name, failing("write", kv[name])])
  )
  const leases = { ...kv.leases, grant: failing("write", kv.leases.grant), revoke: failing("write", kv.leases.revoke) }
  const calls = { ...kv, ...reads, ...writes, leases }
  return withCapturedArguments(withRecipes({ ...calls, modify: modifyOver(calls, 2 ** 20), lease: leaseOver(leases) }))
}

const overClient = Layer.provide(
  Layer.unwrap(HttpServer.useSync(({ url }) => RemoteDistKv.layer({ endpoints: [url] }))),
  HttpServer.layerBound({ port: 0 })
)

export const openTrial = async (
  way: "embedded" | "remote",
  { prepare, ...terms }: CommitCase,
  choose: ChooseFault
): Promise<CommitTrial> => {
  const runtime = ManagedRuntime.make(Layer.provideMerge(DistKvLayer.memory, Logger.layer([])))
  const node = await runtime.runPromise(Effect.andThen(awaitReady(), ServiceKey))
  const faulty = Layer.succeed(ServiceKey, withFaults(node, choose, terms))
  let service = node
  const build = Effect.map(Layer.build(way === "remote" ? Layer.provide(overClient, faulty) : faulty), (context) => {
    service = Context.get(context, ServiceKey)
    return { kv: service, direct: null, url: null }
  })
  const kv = await start({ logLevel: "none", signals: false }, false, Effect.orDie(build))
  // A client opens its session with the first write.
  await kv.delete("none")
  const read = Effect.all({
    entries: Stream.runCollect(node.entries({ keysOnly: true })),
    leases: Effect.map(node.leases.list(), (leases) => leases.map(({ id }) => id))
  })
  return {
    call: await prepare(kv, service),
    read: () => runtime.runPromise(read),
    close: () => kv.close().then(() => runtime.dispose())
  }
}
