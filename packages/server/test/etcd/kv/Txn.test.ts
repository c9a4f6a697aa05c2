import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { type Message, onEtcd, wrappedNode } from "../Etcd.ts"
import { ask, compare, del, errors, expectAnswers, get, idleDeletes, put, send, txn } from "./Requests.ts"

const times = <A>(count: number, make: (place: number) => A): ReadonlyArray<A> =>
  Array.from({ length: count }, (_, place) => make(place))

const run = (...operations: ReadonlyArray<Message>): Message => txn([], operations)

const places = [{ place: "the state machine", setup: {} }, { place: "the server", setup: { node: wrappedNode } }]

describe("etcd's Txn", () => {
  it.live.each(places)(
    "compares keys and ranges in $place, also in a nested txn",
    ({ setup }) =>
      onEtcd(function*(etcd) {
        yield* etcd.kv.leases.grant({ id: 7, ttl: "1 hour" })
        for (const one of [put("a", "1"), put("b", "1", { lease: 7 }), put("a", "2")]) yield* send(etcd, one)
        const rows: ReadonlyArray<readonly [Message, boolean]> = [
          [compare("a", "version", "=", 2), true],
          [compare("a", "version", "!=", 2), false],
          [compare("a", "create_revision", "<", 2), false],
          [compare("a", "mod_revision", ">", 3), true],
          [compare("a", "mod_revision", ">", 4), false],
          [compare("a", "value", ">", "1"), true],
          [compare("a", "value", "=", "1"), false],
          [compare("b", "lease", "=", 7), true],
          [compare("x", "create_revision", "=", 0), true],
          [compare("x", "value", "!=", "1"), false],
          [compare("x", "value", "=", ""), false],
          [compare("x", "version", ">", -1), true],
          [compare("x", "version", "=", -1), false],
          [compare("b", "lease", "<", "9223372036854775807"), true],
          [{ key: "x", target: 2, version: 5 }, true],
          [compare("a", "version", ">", 0, "c"), true],
          [compare("a", "version", "=", 2, "c"), false],
          [compare("a", "value", "<", "3", "c"), true],
          [compare("a", "lease", "=", 0, "c"), false],
          [compare("a", "create_revision", "=", 0, "c"), false],
          [compare("c", "create_revision", "<", 1, "\0"), true],
          [compare("c", "version", ">", 0, "\0"), false],
          [compare("c", "value", "!=", "1", "\0"), false],
          [compare("c", "version", "=", 0, "a"), true]
        ]
        for (const [condition, holds] of rows) {
          const taken = `${holds ? "then" : "else"} {r4}`
          const branching = txn([condition], [del("x")], [del("y")])
          yield* expectAnswers(etcd, [[branching, `r4 ${taken}`], [run(branching), `r4 then {r0 ${taken}}`]])
        }
      }, setup)
  )

  it.live("creates and updates as Kubernetes does", () =>
    onEtcd(function*(etcd) {
      const swap = (revision: number, ...otherwise: ReadonlyArray<Message>) =>
        txn([compare("a", "mod_revision", "=", revision)], [put("a", `${revision}`, { prev_kv: true })], otherwise)
      yield* expectAnswers(etcd, [
        [swap(2, get("a")), "r1 else {r1}"],
        [swap(0), "r2 then {r2}"],
        [swap(0), "r2 else {}"],
        [swap(2, get("a")), "r3 then {r3 [a=0 c2 m2 v1]}"],
        [put("b"), "r4"],
        [swap(2, get("a")), "r4 else {r4 [a=2 c2 m3 v2] count 1}"],
        [swap(2, get("a", { count_only: true })), "r4 else {r4 count 1}"],
        [swap(2, get("a", { revision: 2 })), "r4 else {r4 [a=0 c2 m2 v1] count 1}"],
        [swap(2, get("b")), "r4 else {r4 [b=v c4 m4 v1] count 1}"],
        [txn([compare("b", "mod_revision", "=", 3)], [put("a")]), "r4 else {}"],
        [txn([compare("a", "mod_revision", "<", 3)], [put("a")]), "r4 else {}"],
        [txn([compare("a", "version", "=", 3)], [put("a")]), "r4 else {}"],
        [txn([compare("a", "mod_revision", "=", 3)], [put("a", "", { lease: 8 })]), errors.noLease]
      ])
    }))

  it.live("shows each operation what those before it did", () =>
    onEtcd(function*(etcd) {
      yield* expectAnswers(etcd, [
        [run(), "r1 then {}"],
        [run(del("a")), "r1 then {r1}"],
        [
          run(del("x"), get("a"), put("a", "1"), get("a"), put("b", "2")),
          "r2 then {r1; r1; r2; r2 [a=1 c2 m2 v1] count 1; r2}"
        ],
        [
          run(
            del("a", { range_end: "b", prev_kv: true }),
            del("a", { range_end: "c", prev_kv: true }),
            del("b"),
            put("c")
          ),
          "r3 then {r3 [a=1 c2 m2 v1] deleted 1; r3 [b=2 c2 m2 v1] deleted 1; r3; r3}"
        ],
        [
          run(put("n"), txn([compare("n", "version", "=", 0)], [get("n"), put("m")], [put("m", "w")])),
          "r4 then {r4; r0 then {r4 [n=v c4 m4 v1] count 1; r4}}"
        ]
      ])
    }))

  it.live("gives the same answers if it must read them from the history", () =>
    onEtcd(function*(etcd) {
      const all = { range_end: "z" }
      const operations = [
        get("a", { ...all, limit: 2 }),
        put("b", "2", { prev_kv: true }),
        del("d", { range_end: "f", prev_kv: true }),
        put("bb", "2", { prev_kv: true }),
        get("a", all),
        get("a", { ...all, limit: 2, sort_order: 2 }),
        get("a", { ...all, limit: 1, sort_target: 3, sort_order: 2 }),
        get("b"),
        get("c"),
        del("e", { range_end: "g", prev_kv: true }),
        del("c", { prev_kv: true }),
        get("a", { ...all, count_only: true })
      ]
      yield* send(etcd, run(...[..."abcdef"].map((key) => put(key, "1"))))
      const [a, b, c, d, e, f] = [..."abcdef"].map((key) => `${key}=1 c2 m2 v1`)
      const [b2, bb] = ["b=2 c2 m3 v2", "bb=2 c3 m3 v1"]
      const expected = [
        `r2 [${a}, ${b}] more count 6`,
        `r3 [${b}]`,
        `r3 [${d}, ${e}] deleted 2`,
        "r3",
        `r3 [${a}, ${b2}, ${bb}, ${c}, ${f}] count 5`,
        `r3 [${f}, ${c}] more count 5`,
        `r3 [${b2}] more count 5`,
        `r3 [${b2}] count 1`,
        `r3 [${c}] count 1`,
        `r3 [${f}] deleted 1`,
        `r3 [${c}] deleted 1`,
        "r3 count 3",
        ...idleDeletes.map(() => "r3")
      ]
      yield* expectAnswers(etcd, [[run(...operations, ...idleDeletes), `r3 then {${expected.join("; ")}}`]])
    }))

  it.live("refuses faulty requests, and changes nothing", () =>
    onEtcd(function*(etcd) {
      const absent = compare("a", "version", "=", 0)
      const faults = [
        [put("a", "1", { lease: 8 }), errors.noLease],
        [put("a", "1", { lease: -8 }), errors.noLease],
        [put("a", "", { ignore_value: true }), errors.keyNotFound],
        [get("a", { revision: 2 }), errors.future]
      ] as const
      yield* expectAnswers(etcd, [
        [run(put("a"), put("a")), errors.duplicate],
        [txn([], [], [del("a"), put("a")]), errors.duplicate],
        [run(put("b"), del("a", { range_end: "c" })), errors.duplicate],
        [run(put("b"), del("a", { range_end: "\0" })), errors.duplicate],
        [run(put("a"), txn([], [], [put("a")])), errors.duplicate],
        [run(run(put("a")), run(del("a"))), errors.duplicate],
        [run(run(put("a"), put("a"))), errors.duplicate],
        [run(...times(129, () => get("a"))), errors.tooMany],
        [txn(times(129, () => absent), []), errors.tooMany],
        [run(get("a"), run(...times(127, () => get("a")))), errors.tooMany],
        [run({}), errors.keyNotFound],
        [txn([compare("", "version", "=", 0)], []), errors.emptyKey],
        [txn([], [], [get("")]), errors.emptyKey],
        ...faults.flatMap(([fault, error]) => [
          [run(put("b"), fault), error] as const,
          [run(put("b"), run(fault)), error] as const,
          [txn([absent], [], [fault]), "r1 then {}"] as const
        ])
      ])
    }))

  it.live("takes 128 compares, and 128 operations in each branch", () =>
    onEtcd(function*(etcd) {
      const puts = times(128, (i) => put(`k${i}`))
      const guards = times(128, (i) => compare(`k${i}`, "version", "=", 0))
      const deletes = times(128, (i) => del(`k${i}`, { range_end: `k${i}\0`, prev_kv: true }))
      yield* expectAnswers(etcd, [
        [txn(guards, puts, deletes), `r2 then {${times(128, () => "r2").join("; ")}}`],
        [txn(guards, puts, deletes), `r3 else {${times(128, (i) => `r3 [k${i}=v c2 m2 v1] deleted 1`).join("; ")}}`]
      ])
    }))

  it.live.each(places)(
    "names its limits for nested writes, and for ranges compared in $place",
    ({ setup }) =>
      onEtcd(function*(etcd) {
        const many = (prefix: string) => run(...times(100, (i) => put(`${prefix}${i}`)))
        assert.match(
          yield* ask(etcd, txn([compare("a", "version", "=", 0)], [many("a"), many("b")])),
          /^12 distkv: a txn makes at most 128 puts and deletes/
        )
        yield* send(etcd, many("a"))
        const [holds, fails] = [compare("a", "version", "=", 1, "b"), compare("a", "version", "=", 2, "b")]
        assert.match(
          yield* ask(etcd, txn([holds], [del("x")])),
          "node" in setup ? /^12 distkv: the compares of a txn that writes/ : /^r2 then/
        )
        yield* expectAnswers(etcd, [[txn([holds], [get("x")]), "r2 then {r2}"], [
          txn([fails], [], [put("x")]),
          "r3 else {r3}"
        ]])
      }, setup)
  )

  it.live.each(places)(
    "lets one of many callers win a nested compare in $place, or one over a range",
    ({ setup }) =>
      onEtcd(function*(etcd) {
        const race = (make: (i: number) => Message) =>
          Effect.forEach(times(8, make), (one) => ask(etcd, one), { concurrency: "unbounded" })
        const nested = yield* race((i) => run(txn([compare("a", "version", ">", 0)], [], [put("a", `${i}`)])))
        assert.lengthOf(nested.filter((answer) => answer.includes("else")), 1)
        for (const [prefix, end] of [["0", "b"], ["b", "d"], ["e", "f"]] as const) {
          yield* send(etcd, put("c"))
          const { header } = yield* send(etcd, get("a"))
          const unchanged = compare(prefix, "mod_revision", "<", header.revision + 1, end)
          const answers = yield* race((i) => txn([unchanged], [put(prefix === "b" ? `c${i}` : `${prefix}${i}`)]))
          assert.lengthOf(answers.filter((answer) => answer.includes("then")), 1)
          assert.lengthOf(answers.filter((answer) => answer.includes("else")), 7)
        }
      }, setup)
  )
})
