import { assert, describe, it } from "@effect/vitest"
import * as grpc from "@grpc/grpc-js"
import { Effect } from "effect"
import { operator, send } from "../../access/Guarded.ts"
import { issue } from "../../network/Certificates.ts"
import { onCertified } from "../../network/Certified.ts"
import { administer } from "../access/Admin.ts"
import { findMethod, makeCodec, openOver, transports } from "../access/Transports.ts"
import { onNodes, until } from "../cluster/Nodes.ts"
import { connect, type Ended, type Message, onEtcd } from "../Etcd.ts"

const describeEnd = ({ code, details }: Ended): string => `${code} ${details}`

const failed = "3 etcdserver: authentication failed, invalid user ID or password"

describe.each(transports)("credentials over %s", (transport) => {
  it.live("are the name and the secret of a token, with etcd's errors", () =>
    onEtcd(function*(etcd) {
      const { create, revoke, untilIdle } = yield* administer(etcd)
      const ask = (name: string, field: string, request: Message, token: string | null = null) =>
        Effect.flatMap(openOver(transport, etcd)(findMethod(name), token, request), ({ next }) =>
          Effect.match(next, { onSuccess: (reply) => `${reply[field]}`, onFailure: describeEnd }))
      const logIn = (name: string, password: string, token?: string) =>
        ask("Auth.Authenticate", "token", { name, password }, token)
      const isEnabled = (token?: string) =>
        ask("Auth.AuthStatus", "enabled", {}, token)
      assert.strictEqual(yield* logIn("root", "x"), "9 etcdserver: authentication is not enabled")
      assert.strictEqual(yield* logIn("loopback", "dkv_operator_x"), "9 etcdserver: authentication is not enabled")
      assert.strictEqual(yield* isEnabled(), "false")
      const [shop, other] = [yield* create("shop", "read"), yield* create("other", "read")]
      assert.strictEqual(yield* logIn("shop", shop, "dkv_outdated"), shop)
      assert.strictEqual(yield* logIn("operator", operator), operator)
      for (const password of ["", "x", other, operator]) {
        assert.strictEqual(yield* logIn("shop", password, shop), failed)
      }
      assert.strictEqual(yield* isEnabled(shop), "true")
      assert.strictEqual(yield* isEnabled(), "3 etcdserver: user name is empty")
      assert.strictEqual(yield* isEnabled("abc.13"), "16 etcdserver: invalid auth token")
      yield* revoke("shop")
      assert.strictEqual(yield* isEnabled(shop), "16 etcdserver: invalid auth token")
      assert.strictEqual(yield* logIn("shop", shop), failed)
      yield* untilIdle
    }))
})

it.live("a client certificate selects a token over gRPC, and a token that is sent wins", () =>
  onCertified(function*(node) {
    const dial = (pair?: { readonly cert: string; readonly key: string }) =>
      connect(
        node.port,
        {},
        grpc.credentials.createSsl(Buffer.from(node.ca), pair && Buffer.from(pair.key), pair && Buffer.from(pair.cert))
      )
    const shop = yield* dial(yield* node.certify("shop"))
    const put = (client: typeof shop, metadata = {}) =>
      Effect.match(client.call("KV.Put", { key: "shop/a" }, { metadata }), {
        onSuccess: () => "ok",
        onFailure: describeEnd
      })
    assert.strictEqual(yield* put(shop), "7 etcdserver: permission denied")
    yield* node.create("shop", "write", "shop/")
    assert.strictEqual(yield* put(shop), "ok")
    assert.strictEqual(
      yield* put(shop, { token: yield* node.create("reader", "read") }),
      "7 etcdserver: permission denied"
    )
    assert.strictEqual(yield* put(yield* dial()), "3 etcdserver: user name is empty")
    assert.match(yield* put(yield* dial(yield* issue({ subject: "CN=shop" }))), /^16 .*--tls-client-ca/)
    const keeping = yield* shop.open(makeCodec(findMethod("Lease.LeaseKeepAlive")))
    yield* Effect.andThen(keeping.send({ ID: 1 }), keeping.next)
    yield* node.tokens.revoke("shop")
    assert.strictEqual(describeEnd(yield* Effect.flip(keeping.next)), "16 etcdserver: invalid auth token")
    assert.strictEqual(yield* put(shop), "7 etcdserver: permission denied")
  }, { etcd: true }))

it.live("a node that is cut off accepts a known password, calls none wrong, and is not healthy", () =>
  onNodes(function*({ byRole, isolate }) {
    const [leader, node] = yield* byRole()
    const created = yield* send(leader.url, null, "POST /v1/tokens", { body: { name: "shop", role: "read" } })
    const password: string = JSON.parse(created.text).token
    const logIn = (given: string, timeoutMs = 60_000) =>
      node.call("Auth.Authenticate", { name: "shop", password: given }, { timeoutMs })
    yield* logIn(password)
    isolate(node)
    yield* until(node.kv.status, (status) => status.leader === null)
    assert.strictEqual((yield* logIn(password))["token"], password)
    assert.oneOf((yield* Effect.flip(logIn("dkv_created_meanwhile", 300))).code, [4, 14])
    const health = yield* send(node.url, null, "GET /health")
    assert.deepInclude(health, { status: 503, text: '{"health":"false","reason":"RAFT NO LEADER"}' })
    assert.strictEqual((yield* send(node.url, null, "GET /health?serializable=true")).status, 200)
  }))
