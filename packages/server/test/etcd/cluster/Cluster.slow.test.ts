import { DistKvLayer, LogStore, MemoryLogStore, MemoryStateStore, MemoryTransport } from "@distkv/core"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { mkdtempSync, rmSync, statSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { type Client, connect, type Message, onEtcd } from "../Etcd.ts"
import { findMethod } from "../locks/Services.ts"
import { connectAs, onNodes, until } from "./Nodes.ts"

const [get, activate, deactivate] = [0, 1, 2]
const [noSpace, corrupt] = [1, 2]

const hashOf = ({ call }: Client, revision = 0) =>
  Effect.map(call("Maintenance.HashKV", { revision }), ({ hash }) => hash as number)

describe("etcd's members and status", () => {
  it.live("are the same on all nodes, as are the hashes; leadership moves to a voter", () =>
    onNodes(function*({ byRole, nodes }) {
      const [leader, follower, learner] = yield* byRole()
      yield* leader.kv.members.demote(learner!.id)
      const { revision } = yield* leader.kv.set("a", "1")
      yield* leader.kv.set("a", "2")
      const { members } = yield* leader.call("Cluster.MemberList")
      const idOf = (name: string): number => members.find((member: Message) => member.name === name).ID
      assert.strictEqual(new Set(nodes.map(({ id }) => idOf(id))).size, 3)
      for (const node of nodes) {
        const { id } = node
        assert.deepStrictEqual((yield* node.call("Cluster.MemberList", { linearizable: true })).members, members)
        const isLearner = node === learner
        const urls = { peerURLs: [`ssh://${id}.test:1`], clientURLs: [`http://${id}.test:80`] }
        assert.deepInclude(members, { ID: idOf(id), name: id, ...urls, isLearner })
        const status = yield* node.call("Maintenance.Status")
        const { applied, term } = yield* node.kv.status
        assert.deepInclude(status, { leader: idOf(leader.id), raftTerm: term, isLearner, errors: [] })
        assert.deepInclude(status.header, { member_id: idOf(id), revision: revision + 1 })
        assert.isTrue(status.raftIndex >= status.raftAppliedIndex && status.raftAppliedIndex <= applied)
        assert.isAbove(status.raftAppliedIndex, revision)
        assert.strictEqual(yield* hashOf(node), yield* hashOf(leader))
        assert.strictEqual(yield* hashOf(node, revision), yield* hashOf(leader, revision))
      }

      const move = (from: Client, targetID: number) => from.call("Maintenance.MoveLeader", { targetID })
      assert.deepStrictEqual(yield* Effect.flip(move(follower, idOf(follower.id))), {
        code: 9,
        details: "etcdserver: not leader"
      })
      for (const target of [1, idOf(learner!.id)]) {
        assert.deepStrictEqual(yield* Effect.flip(move(leader, target)), {
          code: 9,
          details: "etcdserver: bad leader transferee"
        })
      }
      yield* move(leader, idOf(leader.id))
      yield* move(leader, idOf(follower.id))
      assert.strictEqual((yield* leader.kv.status).leader, follower.id)
    }))

  it.live("are told without a leader, unless the list must be linearizable", () =>
    onNodes(function*({ byRole, isolate }) {
      const [, node] = yield* byRole()
      isolate(node)
      const status = yield* until(node.call("Maintenance.Status"), ({ leader }) => leader === 0)
      assert.deepStrictEqual(status.errors, ["etcdserver: no leader"])
      assert.lengthOf((yield* node.call("Cluster.MemberList")).members, 3)
      assert.deepStrictEqual((yield* node.call("Maintenance.Alarm")).alarms, [])
      assert.isAbove(yield* hashOf(node), 0)
      assert.strictEqual((yield* node.call(findMethod("Health.Check"))).status, 1)
      const late = yield* Effect.flip(node.call("Cluster.MemberList", { linearizable: true }, { timeoutMs: 200 }))
      assert.strictEqual(late.code, 4)
    }))

  it.live("tell a version whose promises hold, and the size of the state's file", () =>
    Effect.acquireUseRelease(
      Effect.sync(() => mkdtempSync(join(tmpdir(), "distkv-etcd-"))),
      (directory) =>
        onEtcd(function*({ call, kv }) {
          const before = yield* call("Maintenance.Status")
          const [, patch] = /^3\.5\.(\d+)$/.exec(before.version)!
          assert.isAtLeast(Number(patch), 13)
          yield* kv.set("a", new Uint8Array(1_000_000))
          const after = yield* until(call("Maintenance.Status"), ({ dbSize }) => dbSize > 1_000_000)
          assert.isAtMost(after.dbSize, statSync(join(directory, "state.mdb")).size)
          assert.strictEqual(after.dbSizeInUse, after.dbSize)
          yield* call("Maintenance.Defragment")
        }, {
          node: DistKvLayer({ start: "bootstrap", checkpointInterval: "10 millis" }).pipe(
            Layer.provide([MemoryTransport.layerAlone, LmdbStorage.layer({ directory })])
          )
        }),
      (directory) => Effect.sync(() => rmSync(directory, { recursive: true }))
    ))
})

describe("etcd's alarms", () => {
  it.live("last as long as the disk is full, and cannot be set by hand", () => {
    let left = -1
    const log = Layer.effect(LogStore, LogStore.useSync((store) => ({ ...store, spaceLeft: Effect.sync(() => left) })))
    const stores = Layer.mergeAll(
      MemoryTransport.layerAlone,
      Layer.provide(log, MemoryLogStore.layer),
      MemoryStateStore.layer
    )
    return onEtcd(function*({ call }) {
      const alarm = (action: number, more: Message = {}) => call("Maintenance.Alarm", { action, ...more })
      const { alarms, header: { member_id: memberID } } = yield* until(alarm(get), (found) => found.alarms.length > 0)
      assert.deepStrictEqual(alarms, [{ memberID, alarm: noSpace }])
      assert.include((yield* call("Maintenance.Status")).errors, `memberID:${memberID} alarm:NOSPACE `)
      assert.deepStrictEqual((yield* alarm(get, { alarm: corrupt })).alarms, [])
      const refusal = yield* Effect.flip(alarm(deactivate, alarms[0]))
      assert.deepStrictEqual([refusal.code, refusal.details.includes("still full")], [9, true])
      assert.deepStrictEqual((yield* alarm(deactivate, { memberID, alarm: corrupt })).alarms, [])

      left = 2 ** 30
      yield* until(alarm(get), (found) => found.alarms.length === 0)
      assert.deepStrictEqual((yield* alarm(deactivate, alarms[0])).alarms, [])
      assert.strictEqual((yield* Effect.flip(alarm(activate, alarms[0]))).code, 12)
      assert.strictEqual((yield* Effect.flip(alarm(7))).code, 3)
    }, { node: Layer.provide(DistKvLayer({ start: "bootstrap" }), stores) })
  })

  it.live("can be read by every token, and changed only by an admin", () =>
    onEtcd(function*(etcd) {
      const { call } = yield* connectAs(etcd, "ada", "write")
      assert.deepStrictEqual((yield* call("Maintenance.Alarm", { action: get })).alarms, [])
      for (const action of [activate, deactivate]) {
        assert.strictEqual((yield* Effect.flip(call("Maintenance.Alarm", { action, alarm: noSpace }))).code, 7)
      }
    }))
})

describe("etcd's hashes", () => {
  it.live("differ with each part of the content", () =>
    Effect.gen(function*() {
      const hashes: Array<number> = []
      const contents = [["ab", "c"], ["a", "bc"], ["ab", "d"], ["ac", "c"], ["ab", ""], ["ab", "c", 5]] as const
      for (const [key, value, lease] of [...contents, contents[0]]) {
        yield* onEtcd(function*(etcd) {
          yield* etcd.kv.leases.grant({ id: 5, ttl: "1 minute" })
          yield* etcd.kv.set(key, value, { lease })
          hashes.push(yield* hashOf(etcd))
        })
      }
      assert.strictEqual(new Set(hashes).size, contents.length)
      assert.strictEqual(hashes.at(-1), hashes[0])
    }))

  it.live("cover all pages of a store, now and at a revision that is kept", () =>
    onEtcd(function*(etcd) {
      const { call, kv } = etcd
      assert.deepInclude(yield* call("Maintenance.HashKV"), { compact_revision: -1 })
      for (let i = 0; i < 6; i++) yield* kv.set(`k${i}`, new Uint8Array(1_000_000))
      const before = yield* call("Maintenance.HashKV")
      assert.strictEqual(before.header.revision, 7)
      assert.strictEqual((yield* call("Maintenance.Hash")).hash, before.hash)
      yield* kv.set("k5", new Uint8Array(1_000_000))
      assert.notStrictEqual(yield* hashOf(etcd), before.hash)
      assert.strictEqual(yield* hashOf(etcd, -1), yield* hashOf(etcd))

      yield* kv.compact(6)
      const past = yield* call("Maintenance.HashKV", { revision: 7 })
      assert.deepStrictEqual([past.hash, past.compact_revision, past.header.revision], [before.hash, 7, 8])
      const refusal = (revision: number) => Effect.map(Effect.flip(hashOf(etcd, revision)), ({ details }) => details)
      assert.strictEqual(yield* refusal(6), "etcdserver: mvcc: required revision has been compacted")
      assert.strictEqual(yield* refusal(9), "etcdserver: mvcc: required revision is a future revision")
    }))
})

describe("gRPC's health service", () => {
  it.live("answers without a token, and only for the whole server", () =>
    onEtcd(function*(etcd) {
      yield* connectAs(etcd, "ada", "read")
      const { call, open } = yield* connect(etcd.port)
      assert.strictEqual((yield* Effect.flip(call("Maintenance.Status"))).details, "etcdserver: user name is empty")
      assert.strictEqual((yield* call(findMethod("Health.Check"))).status, 1)
      assert.strictEqual((yield* Effect.flip(call(findMethod("Health.Check"), { service: "x" }))).code, 5)
      for (const [service, status] of [["", 1], ["x", 3]]) {
        const stream = yield* open(findMethod("Health.Watch"))
        yield* stream.send({ service })
        assert.strictEqual((yield* stream.next).status, status)
      }
    }))
})

describe("methods that distkv does not serve", () => {
  it.live("name its own way", () =>
    onEtcd(function*({ call }) {
      const ways = [
        ["Cluster.MemberAdd", { peerURLs: ["http://a.test:1"] }, "distkv member"],
        ["Cluster.MemberRemove", { ID: 12 }, "distkv member"],
        ["Maintenance.Snapshot", {}, "distkv backup"],
        ["Maintenance.Downgrade", {}, "upgrading.md"],
        ["Auth.AuthEnable", {}, "distkv token"],
        ["Auth.UserAdd", { name: "ada", password: "x" }, "distkv token"],
        ["Auth.RoleList", {}, "distkv token create"]
      ] as const
      for (const [method, request, way] of ways) {
        const { code, details } = yield* Effect.flip(call(method, request))
        assert.strictEqual(code, 12)
        assert.include(details, way)
      }
    }))
})
