/** The log names the caller of each call that destroys data, reveals all of it, or changes the cluster. */
import { DistKvClient, RemoteDistKv } from "@distkv/client"
import { DistKv, DistKvLayer, Op, OutcomeUnknown } from "@distkv/core"
import { assert, it, vi } from "@effect/vitest"
import { Context, Effect, Layer, Logger, Redacted, type Scope, Stream } from "effect"
import { HttpServer } from "../../src/HttpServer.ts"
import { connect } from "../etcd/Etcd.ts"
import { ask, compare, del, txn } from "../etcd/kv/Requests.ts"
import { operator, send } from "./Guarded.ts"

/** `take` returns the lines that name a caller since its last call, without their revisions. */
const withLog = (
  body: (take: () => ReadonlyArray<string>) => Effect.Effect<void, unknown, DistKv | HttpServer | Scope.Scope>,
  node: Layer.Layer<DistKv, unknown> = DistKvLayer.memory
) => {
  const lines: Array<string> = []
  const take = () =>
    lines.splice(0).filter((line) => / by "/.test(line)).map((line) => line.replace(/ revision \d+/, " R"))
  return Effect.provide(
    Effect.scoped(body(take)),
    HttpServer.layerBound({ port: 0, drainTimeout: 0, etcd: true, operatorToken: Redacted.make(operator) }).pipe(
      Layer.provideMerge(node),
      Layer.provideMerge(Logger.layer([Logger.make(({ message }) => lines.push(String(message)))]))
    )
  )
}

const fill = DistKv.use((kv) => kv.setMany(["a/1", "a/2", "b/1", "c/1", "d/1"].map((key) => [key, "secret value"])))

const keyBytes = Buffer.concat([Buffer.from("\0\0\0\x0bssh-ed25519\0\0\0\x20"), Buffer.alloc(32, 7)])
const member = {
  id: "n2",
  address: "127.0.0.1:1",
  publicKey: `ssh-ed25519 ${keyBytes.toString("base64")}`,
  learner: true
}

const rangeTxn = {
  if: [{ key: "a/1", target: "version", op: ">", operand: 0 }],
  then: [Op.deleteRange({ all: true })],
  else: [Op.deleteRange({ prefix: "none/" }), Op.deleteRange({ from: "b", to: "c" }), Op.deleteRange({ prefix: "c/" })]
} as const

const listExpected = (by: string): ReadonlyArray<string> =>
  [
    "2 keys of a range were deleted at R",
    "2 keys of 2 ranges were deleted at R",
    "1 key of the whole store was deleted at R",
    "the history up to R was compacted",
    "a backup was started",
    `the member "n2" was added`,
    `the address of the member "n2" was changed to "127.0.0.1:2"`,
    `the member "n2" was removed`
  ].map((line) => `${line} by ${by}`)

// fails-with: log-omits-txns
it.live("over HTTP, with a token", () =>
  withLog(Effect.fnUntraced(function*(take) {
    const { url } = yield* HttpServer
    const { tokens } = yield* DistKvClient.make({ endpoints: [url], token: operator })
    const token = Redacted.value((yield* tokens.create({ name: "ci", role: "admin" })).token)
    assert.deepStrictEqual(take(), [`the token ci with the role admin was created by "operator" (operator)`])
    const call = Effect.fnUntraced(function*(line: string, body?: unknown, status: number = 200) {
      const reply = yield* send(url, token, line, { body })
      assert.strictEqual(reply.status, status, reply.text)
    })
    const { revision } = yield* fill
    yield* call("DELETE /v1/kv?prefix=a/")
    yield* call("DELETE /v1/kv?prefix=a/")
    yield* call("POST /v1/txn", rangeTxn)
    yield* call("DELETE /v1/kv?all=true")
    yield* call("POST /v1/cluster/compact", { revision })
    yield* call("GET /v1/snapshot")
    yield* call("POST /v1/cluster/members", member)
    yield* call("PATCH /v1/cluster/members/n2", { address: "127.0.0.1:2" })
    yield* call("DELETE /v1/cluster/members/n2")
    yield* call("DELETE /v1/cluster/members/unknown", undefined, 404)
    assert.deepStrictEqual(take(), listExpected(`"ci" (token)`))
    yield* tokens.revoke("ci")
    assert.deepStrictEqual(take(), [`the token ci was revoked by "operator" (operator)`])
  })))

// fails-with: log-omits-remote-clients
it.live("through the remote client", () =>
  withLog(Effect.fnUntraced(function*(take) {
    const { url } = yield* HttpServer
    const kv = Context.get(yield* Layer.build(RemoteDistKv.layer({ endpoints: [url] })), DistKv)
    const { revision } = yield* fill
    yield* kv.deleteRange({ prefix: "a/" })
    yield* kv.txn(rangeTxn)
    yield* kv.deleteRange({ all: true })
    yield* kv.compact(revision)
    yield* Stream.runDrain(kv.snapshot())
    yield* kv.members.add(member)
    yield* kv.members.updateAddress("n2", "127.0.0.1:2")
    yield* kv.members.remove("n2")
    assert.deepStrictEqual(take(), listExpected(`"loopback" (loopback)`))
  })))

it.live("through the etcd API, in every way in which it deletes a range", () =>
  withLog(Effect.fnUntraced(function*(take) {
    const etcd = yield* connect((yield* HttpServer).port)
    const range = del("a", { range_end: "b" })
    const nested = txn([compare("a/1", "version", ">", 0)], [txn([], [range])])
    for (const operation of [range, del("a", { range_end: "b", prev_kv: true }), txn([], [range]), nested]) {
      yield* fill
      yield* ask(etcd, del("d/1"))
      yield* ask(etcd, operation)
      assert.deepStrictEqual(take(), [`2 keys of a range were deleted at R by "loopback" (loopback)`])
    }
    yield* ask(etcd, { compact: { revision: (yield* fill).revision } })
    assert.deepStrictEqual(take(), [`the history up to R was compacted by "loopback" (loopback)`])
  })))

// fails-with: log-omits-unknown-outcomes, log-names-keys
it.live("an unknown outcome is logged too, without its keys and at a bounded rate", () => {
  const unknown = Effect.fail(new OutcomeUnknown({ message: "the leader has gone" }))
  const service = Effect.map(DistKv, (kv) => DistKv.of({ ...kv, deleteRange: () => unknown }))
  return withLog(
    Effect.fnUntraced(function*(take) {
      const { url } = yield* HttpServer
      const clock = vi.spyOn(performance, "now").mockReturnValue(performance.now())
      yield* Effect.addFinalizer(() => Effect.sync(() => clock.mockRestore()))
      for (let i = 0; i < 13; i++) yield* send(url, null, `DELETE /v1/kv?prefix=%0A${"k".repeat(1000)}`)
      const line = `keys of a range may have been deleted by "loopback" (loopback)`
      assert.deepStrictEqual(take(), [
        ...Array.from({ length: 10 }, () => line),
        `${line}; its next ones may be logged at the level debug`
      ])
    }),
    Layer.provide(Layer.effect(DistKv, service), DistKvLayer.memory)
  )
})
