/** Kills nodes while clients watch them. */
import { RemoteDistKv } from "@distkv/client"
import { DistKv, type WatchMessage } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Context, Duration, Effect, Layer, Stream } from "effect"
import { startCluster } from "./TestCluster.ts"
import { eventually, temporaryDirectory } from "./TestNode.ts"

const ids = ["n1", "n2", "n3"]

/** A message as text. */
const shown = (message: WatchMessage): string =>
  message._tag !== "Changes"
    ? `${message._tag} ${message.revision}`
    : `${message.revision}: ${message.events.map((event) => event._tag === "Put" ? event.entry.key : "").join(" ")}`

describe("clients that watch", () => {
  it.live("get every change once while their nodes are killed and closed", () =>
    Effect.gen(function*() {
      const cluster = yield* startCluster(yield* temporaryDirectory, ids)
      const urls = ids.map((id) => cluster.nodes.get(id)!.ready.http)
      /** A service that prefers the node `first`. */
      const serviceOf = (first: number) => {
        const endpoints = [...urls.slice(first), ...urls.slice(0, first)]
        return Effect.map(Layer.build(RemoteDistKv.layer({ endpoints })), (built) => Context.get(built, DistKv))
      }
      const writer = yield* serviceOf(2)
      const seen: ReadonlyArray<Array<string>> = ids.map(() => [])
      for (const [i, messages] of seen.entries()) {
        const kv = yield* serviceOf(i)
        const watch = Stream.runForEach(kv.watch({ prefix: "w/" }), (message) =>
          Effect.sync(() => void messages.push(shown(message))))
        yield* Effect.forkScoped(watch)
      }
      yield* eventually(
        "all have begun",
        Duration.seconds(20),
        Effect.sync(() =>
          seen.every(({ length }) =>
              length === 1
            )
            ? true
            : undefined
        )
      )
      const expected: Array<string> = []
      const write = Effect.fnUntraced(function*(count: number) {
        for (let i = 0; i < count; i++) {
          const key = `w/${expected.length}`
          // A write without an outcome is repeated as the same change: the key is set only if it does not exist.
          const { revision } = yield* Effect.retry(
            writer.modify(key, (entry) => entry === null ? [null, { value: "v" }] : [null, null]),
            { while: (error) => error._tag !== "InvalidRequest" }
          )
          const entry = yield* writer.get(key)
          assert.isAtLeast(revision, entry.modRevision)
          expected.push(`${entry.modRevision}: ${key}`)
        }
      })
      yield* write(20)
      yield* cluster.nodes.get("n1")!.signal("SIGKILL")
      yield* write(20)
      yield* cluster.restart("n1")
      yield* write(5)
      yield* cluster.leader
      yield* cluster.nodes.get("n2")!.signal("SIGTERM")
      yield* write(20)
      yield* eventually(
        "all have the last change",
        Duration.seconds(30),
        Effect.sync(() => seen.every((messages) => messages.at(-1) === expected.at(-1)) ? true : undefined),
        () => JSON.stringify(seen)
      )
      for (const [, ...changes] of seen) assert.deepStrictEqual(changes, expected)
    }), 120_000)
})
