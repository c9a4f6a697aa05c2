/** `distkv indexes`, and the other commands on a collection with an index, against a node in memory. */
import { Collection, DistKv, type Txn } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { onNode } from "../http/Harness.ts"
import { deleteKeys, exportKeys, importFile, readStore, run, toLine } from "./import/Importing.ts"

const makeUsers = Effect.gen(function*() {
  const users = yield* Collection.make("users/", Schema.Unknown, {
    indexes: { byMail: { on: ["mail"], unique: true } }
  })
  yield* users.index.byMail.ready()
  return users
})

const showIndexes = (...args: ReadonlyArray<string>) =>
  Effect.map(run("indexes", ...args), ({ stdout }) => stdout.trimEnd().split("\n").map((line) => line.split(/ {2,}/)))

it.live("indexes lists and counts, and --drop removes all keys of one", () =>
  onNode(Effect.fnUntraced(function*() {
    const kv = yield* DistKv
    assert.deepInclude(yield* run("indexes"), { status: 0, stdout: "" })
    yield* kv.setMany([["users/a", '{"mail":"a"}'], ["users/b", '{"mail":"a"}'], ["users/c", "{}"]])
    const users = yield* makeUsers
    const others = yield* Collection.make("o\n", Schema.Unknown, { indexes: { both: { on: ["a.b", "c"] } } })
    yield* others.index.both.ready()
    const [id, other] = (yield* showIndexes("--json")).map(([line]) => JSON.parse(line!).id as string)
    assert.deepStrictEqual(yield* showIndexes("--count"), [
      ["ID", "PREFIX", "FIELDS", "UNIQUE", "RECORDS", "ENTRIES", "STATE"],
      [id, "users/", "mail", "yes", "3", "2", "ready (has 1 duplicates)"],
      [other, "o\\n", "a.b,c", "no", "0", "0", "ready"]
    ])
    assert.lengthOf(yield* showIndexes("us"), 2)
    const unknown = yield* run("indexes", "--drop", "byMail")
    assert.deepStrictEqual([unknown.status, /there is no index byMail/.test(unknown.stderr)], [1, true])
    assert.match((yield* run("indexes", "--drop", id!)).stdout, /^dropped the unique index of "users\/"/)
    assert.isEmpty(Object.keys(yield* readStore).filter((key) => key.includes(":users/")))
    assert.include((yield* Effect.flip(users.index.byMail.list())).message, "has been dropped")
  })))

/** Unlike a collection, this declares an index whatever the records hold. */
const declare = (spec: object) =>
  DistKv.use((kv) => kv.txn({ index: { action: "declare", prefix: "users/", unique: true, ...spec } } as Txn))

// fails-with: indexes-hides-defaults
it.live("indexes shows defaults and the order of nulls", () =>
  onNode(Effect.fnUntraced(function*() {
    const spec = { on: ["team", "plan", "isActive"], defaults: [null, "free", false], nulls: "first" }
    yield* declare(spec)
    assert.strictEqual((yield* showIndexes())[1]![2], 'team,plan="free",isActive=false (nulls first)')
    assert.deepInclude(JSON.parse((yield* run("indexes", "--json")).stdout), spec)
  })))

// fails-with: indexes-counts-repaired-records
it.live("indexes stops counting a duplicate or an overlong record once it is repaired", () =>
  onNode(Effect.fnUntraced(function*() {
    const kv = yield* DistKv
    const mails = ["a", "a", "a", null, null, "x".repeat(1024), "y".repeat(1024)]
    yield* kv.setMany(mails.map((mail, n) => [`users/${n}`, JSON.stringify({ team: "red", mail })]))
    yield* declare({ on: ["team", "mail"], nulls: "first" })
    const showState = Effect.map(showIndexes(), (lines) => lines[1]!.at(-1))
    assert.strictEqual(yield* showState, "ready (has 2 duplicates, leaves out 2 overlong records)")
    yield* kv.set("users/1", '{"team":"red","mail":"b"}')
    yield* kv.set("users/5", '{"team":"red","mail":"x"}')
    assert.strictEqual(yield* showState, "ready (has 1 duplicates, leaves out 1 overlong records)")
    for (const key of ["users/2", "users/6"]) yield* kv.delete(key)
    assert.strictEqual(yield* showState, "ready")
    assert.include(JSON.parse((yield* run("indexes", "--json")).stdout), { duplicates: 0, overlong: 0 })
  })))

// fails-with: import-copies-entries
it.live("an export has the entries, which import skips, as it does a duplicate that set is refused", () =>
  onNode(Effect.fnUntraced(function*() {
    const users = yield* makeUsers
    for (const name of ["a", "b"]) yield* run("set", `users/${name}`, `{"mail":"${name}"}`)
    const [before, file] = [yield* readStore, yield* exportKeys()]
    assert.include(yield* deleteKeys, { deleted: 2 })
    assert.isEmpty((yield* users.index.byMail.list()).entries)
    const { stderr, stdout } = yield* importFile(file)
    assert.deepStrictEqual([/^2 new, .* 3 skipped/.test(stdout), stderr.includes("--include")], [true, false], stdout)
    assert.deepStrictEqual([yield* readStore, Object.keys(before).length], [before, 5])
    const refused = yield* run("set", "users/c", '{"mail":"a"}')
    assert.isAbove(refused.status, 0)
    assert.match(refused.stderr, /another record .* on \["mail"\]/)
    assert.match((yield* run("set", ".distkv/index/x", "1")).stderr, /only the store/)
    assert.deepStrictEqual(yield* readStore, before)
    const mixed = yield* importFile([toLine("users/c", '{"mail":"a"}'), toLine("users/d", '{"mail":"d"}')].join("\n"))
    assert.match(mixed.stdout, /^1 new, .* 1 skipped\nskipped 1 key whose unique value another record has: users\/c$/m)
    assert.deepStrictEqual((yield* users.list()).entries.map(({ key }) => key), ["a", "b", "d"])
  })))
