/** A program that is bundled for a browser. It makes each kind of call, and returns what it has seen. */
import { RemoteDistKv } from "@distkv/client"
import { DistKv, Op } from "@distkv/core/internal/contract"
import { Effect, Stream } from "effect"

export * as client from "@distkv/client"

const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes)

const calls = Effect.gen(function*() {
  const kv = yield* DistKv
  const { revision } = yield* kv.set("web//ä", "one")
  yield* kv.setMany([["web/b", "two"]])
  yield* kv.txn({ then: [Op.set("web/c", "three")] })
  const read = text((yield* kv.get("web//ä")).value)
  const all = yield* Stream.runCollect(kv.entries({ prefix: "web/" }))
  const watched = yield* Stream.runCollect(Stream.take(kv.watch({ prefix: "web/" }, { sinceRevision: revision }), 2))
  const { deleted } = yield* kv.withLock("web")(kv.deleteRange({ prefix: "web/" }))
  const { _tag: absent } = yield* Effect.flip(kv.get("web/b"))
  return [read, all.map(({ value }) => text(value)).join(), watched.at(-1)?._tag, deleted, absent].join(" ")
})

export const run = (endpoint: string, token?: string): Promise<string> =>
  Effect.runPromise(Effect.provide(calls, RemoteDistKv.layer({ endpoints: [endpoint], token })))
