import { DistKvClient } from "@distkv/client"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Redacted } from "effect"
import { operator } from "../../access/Guarded.ts"
import { connect, type Message, onEtcd } from "../Etcd.ts"
import { ask, compare, del, errors, expectAnswers, get, put, send, txn } from "./Requests.ts"

const notUtf8 = Buffer.from([0x6b, 0xff])
const compact = (revision: number, physical = false): Message => ({ compact: { revision, physical } })

describe("etcd's Put and DeleteRange", () => {
  it.live("count revisions and return previous entries", () =>
    onEtcd(function*(etcd) {
      yield* expectAnswers(etcd, [
        [get("a"), "r1"],
        [put("a", "1", { prev_kv: true }), "r2"],
        [put("a", "1", { prev_kv: true }), "r3 [a=1 c2 m2 v1]"],
        [del("b"), "r3"],
        [del("b", { range_end: "c" }), "r3"],
        [del("a", { prev_kv: true }), "r4 [a=1 c2 m3 v2] deleted 1"],
        [put("a", "2"), "r5"],
        [put("b", "3"), "r6"],
        [put("c", "4"), "r7"],
        [del("c", { range_end: "a", prev_kv: true }), "r7"],
        [del("a", { range_end: "c", prev_kv: true }), "r8 [a=2 c5 m5 v1, b=3 c6 m6 v1] deleted 2"],
        [del("\0", { range_end: "\0" }), "r9 deleted 1"],
        ...[get(""), put(""), del("")].map((operation) => [operation, errors.emptyKey] as const)
      ])
    }))

  it.live("set, keep and drop the lease", () =>
    onEtcd(function*(etcd) {
      yield* etcd.kv.leases.grant({ id: 7, ttl: "1 hour" })
      yield* expectAnswers(etcd, [
        [put("a", "", { ignore_value: true }), errors.keyNotFound],
        [put("a", "1", { ignore_lease: true }), errors.keyNotFound],
        [put("a", "1", { ignore_value: true }), "3 etcdserver: value is provided"],
        [put("a", "1", { ignore_lease: true, lease: 7 }), "3 etcdserver: lease is provided"],
        ...[8, -1, "9223372036854775807"].map((lease) => [put("a", "1", { lease }), errors.noLease] as const),
        [put("a", "1", { lease: 7 }), "r2"],
        [put("a", "2", { ignore_lease: true }), "r3"],
        [put("a", "", { ignore_value: true, prev_kv: true }), "r4 [a=2 c2 m3 v2 l7]"],
        [get("a"), "r4 [a=2 c2 m4 v3] count 1"]
      ])
    }))

  it.live("refuse a key that cannot exist, which all other calls find absent", () =>
    onEtcd(function*(etcd) {
      for (const key of [notUtf8, "k".repeat(1025)]) {
        assert.match(yield* ask(etcd, put(key)), /^3 distkv: a key must be .* 1024 UTF-8 bytes/)
        assert.match(yield* ask(etcd, txn([], [put("a"), put(key)])), /^3 distkv: a key must be/)
        yield* expectAnswers(etcd, [
          [get(key), "r1"],
          [del(key, { prev_kv: true }), "r1"],
          [txn([compare(key, "version", "=", 0)], [get(key), del(key)]), "r1 then {r1; r1}"]
        ])
      }
    }))
})

describe("etcd's Range", () => {
  it.live("has all options", () =>
    onEtcd(function*(etcd) {
      for (const [key, value] of ["1d", "2c", "3b", "4a", "2e"]) yield* send(etcd, put(`k${key}`, value))
      const [k1, k2, k3, k4] = ["k1=d c2 m2 v1", "k2=e c3 m6 v2", "k3=b c4 m4 v1", "k4=a c5 m5 v1"]
      const all = { range_end: "l" }
      const rows: ReadonlyArray<readonly [string | Buffer, Message, string]> = [
        ["k1", { range_end: "k3" }, `[${k1}, ${k2}] count 2`],
        ["k3", { range_end: "k1" }, ""],
        ["k3", { range_end: "k3" }, ""],
        ["k4", { range_end: "\0", keys_only: true }, "[k4= c5 m5 v1] count 1"],
        ["k3\0", { range_end: notUtf8 }, `[${k4}] count 1`],
        [Buffer.from("k3\x80", "latin1"), all, `[${k4}] count 1`],
        ["\0", { range_end: "\0", count_only: true, limit: 1 }, "count 4"],
        ["k1", { count_only: true }, "count 1"],
        ["k1", { min_mod_revision: 3 }, "count 1"],
        ["k1", { keys_only: true, serializable: true }, "[k1= c2 m2 v1] count 1"],
        ["k", { ...all, limit: 1 }, `[${k1}] more count 4`],
        ["k3", { ...all, limit: 2 }, `[${k3}, ${k4}] count 2`],
        ["k3", { ...all, limit: -1, revision: -1 }, `[${k3}, ${k4}] count 2`],
        ["k", { ...all, limit: 1, sort_order: 2 }, `[${k4}] more count 4`],
        ["k", { ...all, limit: 1, sort_order: 9, sort_target: 4 }, `[${k1}] more count 4`],
        ["k", { ...all, sort_target: 4 }, `[${k4}, ${k3}, ${k1}, ${k2}] count 4`],
        ["k", { ...all, limit: 1, sort_target: 4, keys_only: true }, "[k4= c5 m5 v1] more count 4"],
        ["k", { ...all, limit: 2, sort_target: 1, sort_order: 2 }, `[${k2}, ${k1}] more count 4`],
        ["k", { ...all, limit: 1, sort_target: 2, sort_order: 2, max_create_revision: 4 }, `[${k3}] more count 4`],
        ["k", { ...all, limit: 1, sort_target: 3, sort_order: 2 }, `[${k2}] more count 4`],
        ["k", { ...all, limit: 1, min_mod_revision: 6 }, `[${k2}] count 4`],
        ["k", { ...all, limit: 1, min_create_revision: 4 }, `[${k3}] more count 4`],
        ["k", { ...all, max_mod_revision: 2 }, `[${k1}] count 4`]
      ]
      for (const [key, options, answer] of rows) {
        const expected = `r6 ${answer}`.trim()
        const inTxn = `r6 then {${expected}}`
        yield* expectAnswers(etcd, [
          [get(key, options), expected],
          [get(key, { ...options, revision: 6 }), expected],
          [txn([], [get(key, options)]), inTxn],
          [txn([], [get(key, { ...options, serializable: true })]), inTxn]
        ])
      }
      yield* expectAnswers(etcd, [
        [get("k2", { revision: 5 }), "r6 [k2=c c3 m3 v1] count 1"],
        [get("k", { ...all, revision: 3, limit: 1 }), `r6 [${k1}] more count 2`],
        [get("k2", { revision: 7 }), errors.future],
        [get("k2", { revision: 7, serializable: true }), errors.future],
        [get("k2", { revision: "9223372036854775807" }), errors.future],
        [get("k2", { sort_target: 9 }), "3 etcdserver: invalid sort option"]
      ])
    }))
})

describe("etcd's Compact", () => {
  it.live("keeps its revision readable, and not the one before", () =>
    onEtcd(function*(etcd) {
      for (const value of "123") yield* send(etcd, put("a", value))
      const reads = (revision: number) => [
        get("a", { revision }),
        get("a", { revision, range_end: "b", serializable: true }),
        get("b", { revision, range_end: "a" }),
        txn([], [get("a", { revision }), put("b")])
      ]
      yield* expectAnswers(etcd, [
        [compact(-1), errors.compacted],
        [compact(0), "r4"],
        [compact(1), "r4"],
        [compact(1), errors.compacted],
        [get("a", { revision: 1 }), "r4"],
        [compact(5), errors.future],
        [compact(3, true), "r4"],
        ...[3, 2, 1, 0].map((revision) => [compact(revision), errors.compacted] as const),
        ...[...reads(2), ...reads(1)].map((read) => [read, errors.compacted] as const),
        [get("a", { revision: 3 }), "r4 [a=2 c2 m3 v2] count 1"],
        [txn([], [get("a", { revision: 3 })], [get("a", { revision: 2 })]), "r4 then {r4 [a=2 c2 m3 v2] count 1}"],
        [compact(4), "r4"],
        [get("a", { revision: 4 }), "r4 [a=3 c2 m4 v3] count 1"]
      ])
    }))

  it.live("leaves the present readable after distkv's own compaction", () =>
    onEtcd(function*(etcd) {
      yield* etcd.kv.compact((yield* etcd.kv.set("a", "1")).revision)
      yield* expectAnswers(etcd, [
        [compact(1), errors.compacted],
        [get("a", { revision: 2, range_end: "b" }), "r2 [a=1 c2 m2 v1] count 1"],
        [txn([], [put("a", "2"), get("a", { revision: 2 })]), "r3 then {r3; r3 [a=1 c2 m2 v1] count 1}"]
      ])
    }))
})

it.live("etcd's KV calls keep to roles and prefixes, in every branch", () =>
  onEtcd(function*({ port, url }) {
    const { tokens } = yield* DistKvClient.make({ endpoints: [url], token: operator })
    const signIn = (name: string, role: "read" | "write", ...prefixes: ReadonlyArray<string>) =>
      Effect.flatMap(tokens.create({ name, role, prefixes }), ({ token }) =>
        connect(port, { token: Redacted.value(token) }))
    const [reader, writer, limited] = [
      yield* signIn("r", "read"),
      yield* signIn("w", "write"),
      yield* signIn("p", "write", "¿")
    ]
    const deny = (...operations: ReadonlyArray<Message>) =>
      operations.map((one) => [one, errors.denied] as const)
    const prefix = { range_end: Buffer.from([0xc2, 0xc0]) }
    yield* expectAnswers(limited, [
      [put("¿a"), "r2"],
      [get("¿", prefix), "r2 [¿a=v c2 m2 v1] count 1"],
      [txn([compare("¿", "version", "=", 1, prefix.range_end)], [put("¿b")]), "r3 then {r3}"],
      ...deny(get("b"), get("¿", { range_end: "\0" }), get("b", { revision: 2 }), put("b"), compact(1), compact(2)),
      ...deny(del("a", { range_end: "b" }), del("a", { range_end: "b", prev_kv: true })),
      ...deny(
        txn([], [], [get("b")]),
        txn([], [txn([], [], [put("b")])]),
        txn([compare("a", "lease", "=", 0, "b")], [])
      )
    ])
    yield* expectAnswers(reader, [
      [txn([], [get("b")]), "r3 then {r3}"],
      ...deny(put("b"), del("b"), compact(2), txn([], [], [del(notUtf8)]), txn([], [txn([], [], [put("b")])]))
    ])
    yield* expectAnswers(writer, [[compact(3), "r3"]])
  }))
