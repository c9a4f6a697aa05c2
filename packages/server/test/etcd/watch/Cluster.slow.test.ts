/** Watches on a follower: progress, the loss of the leader, and the end of their node. */
import { DistKv, DistKvLayer, MemoryLogStore, MemoryStateStore, MemoryTransport } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Logger, Schedule, Scope } from "effect"
import { HttpServer } from "../../../src/HttpServer.ts"
import { connect } from "../Etcd.ts"
import { openWatching } from "./Watching.ts"

const electionTimeoutMs = 500

/** Two nodes, of which the first leads. Both are needed for a quorum. */
const startCluster = Effect.gen(function*() {
  const network = yield* Layer.build(MemoryTransport.network)
  const start = Effect.fnUntraced(function*(nodeId: string) {
    const node = DistKvLayer({
      nodeId,
      start: nodeId === "n1" ? "bootstrap" : { join: ["n1.memory:1"] },
      electionTimeout: electionTimeoutMs,
      heartbeat: 100
    }).pipe(
      Layer.provide([
        MemoryTransport.layer({ address: `${nodeId}.memory:1` }),
        MemoryLogStore.layer,
        MemoryStateStore.layer
      ])
    )
    const layer = HttpServer.layerBound({ port: 0, etcd: { electionTimeoutMs: 50 } }).pipe(
      Layer.provideMerge(node),
      Layer.fresh,
      Layer.provide([Layer.succeedContext(network), Logger.layer([])])
    )
    const scope = yield* Scope.fork(yield* Effect.scope)
    const context = yield* Layer.buildWithScope(layer, scope)
    const client = yield* connect(Context.get(context, HttpServer).port)
    return { ...client, kv: Context.get(context, DistKv), close: Scope.close(scope, Exit.void) }
  })
  const [one, two] = [yield* start("n1"), yield* start("n2")]
  yield* Effect.repeat(two.kv.status, {
    until: ({ members }) => members.length === 2 && members.every(({ standing }) => standing === "voter"),
    schedule: Schedule.spaced(10)
  })
  return { one, two, wires: Context.get(network, MemoryTransport.MemoryNetwork) }
})

it.live("a follower's progress and new watches include the writes that the leader has acknowledged", () =>
  Effect.gen(function*() {
    const { one, two } = yield* startCluster
    const w = yield* openWatching(two)
    yield* w.create({ key: "quiet" })
    for (let i = 1; i <= 10; i++) {
      yield* w.expectProgress((yield* one.kv.set("other", "")).revision)
      const { revision } = yield* one.kv.set(`k${i}`, "")
      assert.strictEqual(yield* w.create({ key: `k${i}` }), `#${i} r${revision} created`)
    }
  }))

it.live("only a stream with `hasleader` ends without a leader, and another goes on at the next node", () =>
  Effect.gen(function*() {
    const { one, two, wires } = yield* startCluster
    const { revision: r } = yield* two.kv.set("a", "1")
    const [strict, w] = [yield* openWatching(two, { metadata: { hasleader: "true" } }), yield* openWatching(two)]
    for (const stream of [strict, w]) yield* stream.create({ key: "a" })
    const ids = [(yield* one.kv.status).nodeId, (yield* two.kv.status).nodeId] as const
    wires.cut(...ids)
    assert.deepStrictEqual(yield* Effect.flip(strict.next), { code: 14, details: "etcdserver: no leader" })
    // By now, the node would have ended a watch of distkv's own protocols.
    yield* Effect.sleep(3 * electionTimeoutMs + 200)
    yield* w.expectProgress(r)
    assert.strictEqual(yield* w.create({ key: "b" }), `#1 r${r} created`)
    wires.heal(...ids)
    yield* one.kv.set("a", "2", { timeout: 30_000 })
    yield* w.expect(`#0 r${r + 1} a=2@${r + 1}`)
    yield* two.close
    assert.deepStrictEqual(yield* Effect.flip(w.next), { code: 14, details: "etcdserver: server stopped" })
    const resumed = yield* openWatching(one)
    yield* resumed.create({ key: "a", start_revision: r + 1 })
    yield* resumed.expect(`#0 r${r + 1} a=2@${r + 1}`)
  }))
