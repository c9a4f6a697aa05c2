import { DistKv, DistKvLayer, NoLeader } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import * as loader from "@grpc/proto-loader"
import { Deferred, Effect, Fiber, Layer } from "effect"
import { connect } from "node:http2"
import { join } from "node:path"
import { buffer } from "node:stream/consumers"
import { aloneWith, connectAs, onNodes, until } from "../cluster/Nodes.ts"
import { type Client, type Codec, onEtcd, protos } from "../Etcd.ts"
import { openEtcd3 } from "./Etcd3.ts"

const notFound = { code: 5, details: "etcdserver: requested lease not found" }
const noLeader = { code: 14, details: "etcdserver: no leader" }

const exactServices = loader.loadSync(join(protos, "rpc.proto"), { keepCase: true, longs: String, defaults: true })

/** A method whose 64-bit numbers are text. */
const exact = (name: string): Codec => (exactServices["etcdserverpb.Lease"] as loader.ServiceDefinition)[name]!

const keepAlive = Effect.fnUntraced(function*({ open }: Client, ID: number) {
  const stream = yield* open("Lease.LeaseKeepAlive")
  yield* stream.send({ ID })
  return (yield* stream.next).TTL as number
})

/** A node whose calls for leases are replaced. */
const withLeases = (replace: (leases: DistKv["Service"]["leases"]) => Partial<DistKv["Service"]["leases"]>) =>
  Layer.provide(
    Layer.effect(DistKv, DistKv.useSync((kv) => ({ ...kv, leases: { ...kv.leases, ...replace(kv.leases) } }))),
    DistKvLayer.memory
  )

describe("etcd's leases", () => {
  it.live("are granted, described, listed and revoked", () =>
    onEtcd(function*({ call, kv }) {
      const granted = yield* call("Lease.LeaseGrant", { ID: 1000, TTL: 60 })
      assert.deepInclude(granted, { ID: 1000, TTL: 60, error: "" })
      assert.strictEqual(granted.header.revision, 1)
      assert.deepStrictEqual(yield* Effect.flip(call("Lease.LeaseGrant", { ID: 1000, TTL: 5 })), {
        code: 9,
        details: "etcdserver: lease already exists"
      })
      yield* call("Lease.LeaseGrant", { ID: 7, TTL: 60 })
      for (const key of ["b", "é", "a"]) yield* kv.set(key, "", { lease: 1000 })

      const described = yield* call("Lease.LeaseTimeToLive", { ID: 1000, keys: true })
      assert.deepStrictEqual([described.ID, described.grantedTTL, described.header.revision], [1000, 60, 4])
      assert.deepStrictEqual(described.keys.map(String), ["a", "b", "é"])
      assert.isTrue(described.TTL > 0 && described.TTL < 60, `${described.TTL}`)
      assert.deepStrictEqual((yield* call("Lease.LeaseTimeToLive", { ID: 1000 })).keys, [])
      assert.deepStrictEqual((yield* call("Lease.LeaseLeases")).leases, [{ ID: 1000 }, { ID: 7 }])

      assert.strictEqual((yield* call("Lease.LeaseRevoke", { ID: 1000 })).header.revision, 5)
      assert.isEmpty((yield* kv.list()).entries)
      assert.strictEqual((yield* call("Lease.LeaseRevoke", { ID: 7 })).header.revision, 5)
      assert.deepStrictEqual(yield* Effect.flip(call("Lease.LeaseRevoke", { ID: 1000 })), notFound)
      assert.deepInclude(yield* call("Lease.LeaseTimeToLive", { ID: 1000 }), { ID: 1000, TTL: -1, grantedTTL: 0 })
      const none = yield* call("Lease.LeaseLeases")
      assert.deepStrictEqual([none.leases, none.header.revision], [[], 5])
    }))

  it.live("get drawn ids with bit 31 set", () =>
    onEtcd(function*({ call }) {
      for (let i = 0; i < 30; i++) {
        const id = BigInt((yield* call(exact("LeaseGrant"), { TTL: 60 })).ID)
        assert.isTrue(id < 2n ** 53n && (id & 2n ** 31n) > 0n, `${id}`)
      }
    }))

  it.live("have the time to live that the answer tells: whole seconds, from the least to ten years", () =>
    onEtcd(function*({ call, kv }) {
      const tenYears = 315_360_000
      for (const [asked, granted] of [[-5, 5], [0, 5], [4, 5], [6, 6], [tenYears + 1, tenYears], [9e9, tenYears]]) {
        const { ID, TTL } = yield* call("Lease.LeaseGrant", { TTL: asked })
        assert.deepStrictEqual([TTL, (yield* kv.leases.get(ID)).ttl], [granted, granted! * 1000])
      }
      for (const TTL of ["9000000001", "9223372036854775807"]) {
        assert.deepStrictEqual(yield* Effect.flip(call(exact("LeaseGrant"), { TTL })), {
          code: 11,
          details: "etcdserver: too large lease TTL"
        })
      }
    }, { node: aloneWith({ electionTimeout: "3 seconds" }) }))

  it.live("refuse ids that distkv cannot hold, and do not take them for others", () =>
    onEtcd(function*({ call, open }) {
      for (const ID of ["1", "9007199254740991"]) yield* call(exact("LeaseGrant"), { ID, TTL: 60 })
      const stream = yield* open(exact("LeaseKeepAlive"))
      for (const ID of ["0", "-1", "9007199254740992", "9007199254740993", "9223372036854775807"]) {
        if (ID !== "0") {
          const { code, details } = yield* Effect.flip(call(exact("LeaseGrant"), { ID, TTL: 60 }))
          assert.strictEqual(code, 3)
          assert.include(details, "from 1 to 2^53 - 1")
        }
        assert.deepStrictEqual(yield* Effect.flip(call(exact("LeaseRevoke"), { ID })), notFound)
        assert.deepInclude(yield* call(exact("LeaseTimeToLive"), { ID }), { ID, TTL: "-1" })
        yield* stream.send({ ID })
        assert.deepInclude(yield* stream.next, { ID, TTL: "0" })
      }
      assert.deepStrictEqual((yield* call(exact("LeaseLeases"))).leases, [{ ID: "1" }, { ID: "9007199254740991" }])
    }))

  it.live("are listed whole if there are as many as a cluster can have", () => {
    const all = Array.from({ length: 200_000 }, (_, place) => ({ id: 2 ** 52 + place as never, ttl: 1000 }))
    return onEtcd(function*({ call }) {
      const { header, leases } = yield* call("Lease.LeaseLeases")
      assert.isAbove(header.member_id, 0)
      assert.strictEqual(leases.length, all.length)
      assert.isTrue(all.every(({ id }, place) => leases[place].ID === id))
    }, { node: withLeases(() => ({ list: () => Effect.succeed(all) })) })
  })

  it.live("are shown to other tokens that may read their keys, which neither renew nor revoke them", () =>
    onEtcd(function*(etcd) {
      const [ada, bob] = [yield* connectAs(etcd, "ada", "write"), yield* connectAs(etcd, "bob", "write")]
      const admin = yield* connectAs(etcd, "eve", "admin")
      const { ID } = yield* ada.call("Lease.LeaseGrant", { TTL: 60 })
      assert.deepStrictEqual(yield* Effect.forEach([ada, bob, admin], (one) => keepAlive(one, ID)), [60, 0, 60])
      yield* ada.call("KV.Put", { key: "a/1", lease: ID })
      const [inside, outside] = [
        yield* connectAs(etcd, "in", "read", "a/"),
        yield* connectAs(etcd, "out", "read", "b/")
      ]
      const denied = { code: 7, details: "etcdserver: permission denied" }
      for (const other of [bob, inside]) {
        const { grantedTTL, keys } = yield* other.call("Lease.LeaseTimeToLive", { ID, keys: true })
        assert.deepStrictEqual([grantedTTL, `${keys}`], [60, "a/1"])
      }
      assert.deepStrictEqual(yield* Effect.flip(outside.call("Lease.LeaseTimeToLive", { ID })), denied)
      assert.strictEqual((yield* outside.call("Lease.LeaseTimeToLive", { ID: 5 })).TTL, -1)
      assert.deepStrictEqual((yield* bob.call("Lease.LeaseLeases")).leases, [])
      assert.deepStrictEqual(yield* Effect.flip(bob.call("Lease.LeaseRevoke", { ID })), denied)
      assert.deepStrictEqual(yield* Effect.flip(bob.call("Lease.LeaseRevoke", { ID: 5 })), notFound)
      assert.deepStrictEqual((yield* ada.call("Lease.LeaseLeases")).leases, [{ ID }])
    }))

  it.live("work with the client etcd3", () =>
    onEtcd(function*({ kv, port }) {
      const client = yield* openEtcd3(port)
      const lease = client.lease(60, { autoKeepAlive: false })
      const id = Number(yield* Effect.promise(() => lease.grant()))
      assert.strictEqual((yield* Effect.promise(() => lease.keepaliveOnce())).TTL, "60")
      yield* kv.leases.revoke(id)
      const lost = yield* Effect.flip(Effect.tryPromise(() => lease.keepaliveOnce()))
      assert.include(String(lost.cause), "expired or revoked")
    }))
})

describe("a stream of keep-alives", () => {
  it.live("answers each request in order, also after the client has finished", () =>
    onEtcd(function*({ kv, open }) {
      const ttls = new Map([[1, 60], [2, 70], [3, 0], [-4, 0]])
      for (const id of [1, 2]) yield* kv.leases.grant({ id, ttl: ttls.get(id)! * 1000 + 999 })
      const ids = Array.from({ length: 100 }, (_, place) => [...ttls.keys()][(place * place + (place >> 3)) % 4]!)
      const stream = yield* open("Lease.LeaseKeepAlive")
      for (const ID of ids) stream.raw.write({ ID })
      stream.raw.end()
      for (const id of ids) {
        const { ID, TTL } = yield* stream.next
        if (ID !== id || TTL !== ttls.get(id)) assert.fail(`${ID} has ${TTL} in place of ${id}`)
      }
      assert.strictEqual((yield* Effect.flip(stream.next)).code, 0)
    }))

  it.live("does not report a lease of less than a second as lost", () =>
    onEtcd(function*(etcd) {
      assert.strictEqual(yield* keepAlive(etcd, 1), 1)
    }, { node: withLeases(() => ({ keepAlive: () => Effect.succeed({ ttl: 300 }) })) }))

  it.live("fails if the leader cannot be asked", () =>
    onEtcd(function*(etcd) {
      assert.deepStrictEqual(yield* Effect.flip(keepAlive(etcd, 1)), noLeader)
    }, { node: withLeases(() => ({ keepAlive: () => Effect.fail(new NoLeader({ message: "none" })) })) }))

  it.live("takes a flood in batches of a bounded size", () => {
    const released = Deferred.makeUnsafe<void>()
    const counts = { running: 0, most: 0 }
    const renew = Effect.suspend(() => {
      counts.most = Math.max(counts.most, ++counts.running)
      return Effect.andThen(Deferred.await(released), Effect.yieldNow)
    }).pipe(Effect.map(() => void counts.running--), Effect.as({ ttl: 5000 }))
    return onEtcd(function*({ call, kv, url }) {
      // The headers of all answers then have one length.
      yield* kv.set("a", "")
      // grpc-js would wait for the network after each request.
      const session = yield* Effect.acquireRelease(
        Effect.sync(() => connect(url)),
        (it) => Effect.sync(() => it.destroy())
      )
      const path = "/etcdserverpb.Lease/LeaseKeepAlive"
      const stream = session.request({ ":method": "POST", ":path": path, "content-type": "application/grpc" })
      const count = 8500
      stream.end(Buffer.alloc(7 * count, Buffer.from([0, 0, 0, 0, 2, 8, 1])))
      yield* until(Effect.sync(() => counts.running), (running) => running > 0)
      // The server reads 64 requests in a turn. Each of these calls takes several turns.
      for (let i = 0; i < 40; i++) yield* call("Maintenance.Status")
      yield* Deferred.succeed(released, undefined)
      const answers = yield* Effect.promise(() => buffer(stream))
      assert.strictEqual(answers.length, count * (5 + answers.readUInt32BE(1)))
      assert.isTrue(counts.most > 64 && counts.most <= 4096, `${counts.most}`)
    }, { node: withLeases(() => ({ keepAlive: () => renew })) })
  })

  it.live("outlasts a change of the leader, and ends without one if the client asks for that", () =>
    onNodes(function*({ byRole, isolate }) {
      const [old, ...others] = yield* byRole()
      const { revision } = yield* old.kv.set("a", "1")
      const { ID, header } = yield* others[0].call("Lease.LeaseGrant", { TTL: 60 })
      assert.strictEqual(header.revision, revision)
      const lasting = yield* others[0].open("Lease.LeaseKeepAlive")
      const strict = yield* old.open("Lease.LeaseKeepAlive", { metadata: { hasleader: "true" } })
      yield* strict.send({ ID })
      assert.strictEqual((yield* strict.next).TTL, 60)

      isolate(old)
      const ended = yield* Effect.forkScoped(Effect.andThen(strict.send({ ID }), Effect.flip(strict.next)))
      yield* lasting.send({ ID })
      assert.strictEqual((yield* lasting.next).TTL, 60)
      assert.deepStrictEqual(yield* Fiber.join(ended), noLeader)
    }))
})
