/** Tests the output and exit status of the store's commands, against a real node. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as fs from "node:fs"
import * as path from "node:path"
import { runCommand } from "./Commands.ts"
import {
  eventually,
  patience,
  type Program,
  type SpawnOptions,
  spawnProgram,
  startNode,
  temporaryDirectory
} from "./TestNode.ts"

const serving = Effect.gen(function*() {
  const node = yield* startNode(path.join(yield* temporaryDirectory, "n1"), ["--node-id", "n1", "--bootstrap"])
  yield* node.serves
  return (args: ReadonlyArray<string>, options: SpawnOptions = {}) =>
    runCommand(args, { ...options, env: { DISTKV_ENDPOINT: node.ready.http } })
})

describe("get, set, delete and list", () => {
  it.live("a value comes back byte for byte, from an argument and from standard input", () =>
    Effect.gen(function*() {
      const run = yield* serving
      assert.strictEqual((yield* run(["set", "text", "größe\n"])).stdout, "created at revision 2\n")
      assert.strictEqual((yield* run(["get", "text"])).stdout, "größe\n")
      const bytes = new Uint8Array(70_000).map((_, i) => i % 251)
      assert.strictEqual((yield* run(["set", "bytes", "-"], { input: bytes })).status, 0)
      const json = JSON.parse((yield* run(["get", "bytes", "--json"])).stdout)
      assert.strictEqual(json.value, Buffer.from(bytes).toString("base64"))
      assert.deepStrictEqual([json.key, json.modRevision, json.version], ["bytes", "3", 1])
      assert.strictEqual((yield* run(["set", "--", "-k", "-v"])).status, 0)
      assert.strictEqual((yield* run(["get", "--", "-k"])).stdout, "-v")
    }), 60_000)

  it.live("each outcome has its exit status", () =>
    Effect.gen(function*() {
      const run = yield* serving
      const status = (args: ReadonlyArray<string>) => Effect.map(run(args), (ended) => ended.status)
      assert.strictEqual(yield* status(["get", "absent"]), 3)
      assert.strictEqual(yield* status(["set", "k", "1", "--create"]), 0)
      assert.strictEqual(yield* status(["set", "k", "2", "--create"]), 4)
      assert.strictEqual(yield* status(["set", "k", "2", "--if-revision", "2"]), 0)
      assert.strictEqual(yield* status(["set", "k", "3", "--if-revision", "2"]), 4)
      assert.strictEqual(yield* status(["delete", "k", "--if-revision", "2"]), 4)
      assert.strictEqual(yield* status(["delete", "k"]), 0)
      assert.strictEqual(yield* status(["delete", "k"]), 0)
      assert.strictEqual(yield* status(["set", "k".repeat(1025), "v"]), 2)
      assert.strictEqual(yield* status(["transfer", "nobody"]), 1)
    }), 60_000)

  it.live("without a leader it is status 5", () =>
    Effect.gen(function*() {
      const node = yield* startNode(path.join(yield* temporaryDirectory, "n1"), [])
      const { status } = yield* runCommand(["set", "k", "v", "--timeout", "300ms", "--endpoint", node.ready.http])
      assert.strictEqual(status, 5)
    }), 60_000)

  it.live(
    "list prints every key under a prefix in the order of bytes, over any number of pages",
    () =>
      Effect.gen(function*() {
        const run = yield* serving
        for (const key of ["b/2", "b/1", "a", "b/\n", "c"]) yield* run(["set", key, `v ${key}`])
        assert.strictEqual((yield* run(["list", "b/"])).stdout, "b/\\n\tv b/\\n\nb/1\tv b/1\nb/2\tv b/2\n")
        assert.strictEqual((yield* run(["list", "--keys-only", "--reverse", "--limit", "2"])).stdout, "c\nb/2\n")
        const lines = (yield* run(["list", "--json"])).stdout.trim().split("\n")
        assert.deepStrictEqual(lines.map((line) => JSON.parse(line).key), ["a", "b/\n", "b/1", "b/2", "c"])
        const cleared = JSON.parse((yield* run(["delete", "--prefix", "b/", "--json"])).stdout)
        assert.strictEqual(cleared.deleted, 3)
        assert.strictEqual((yield* run(["list", "--keys-only"])).stdout, "a\nc\n")
      }),
    60_000
  )

  it.live(
    "a range of any size is deleted, and an empty prefix is not taken for all keys",
    () =>
      Effect.gen(function*() {
        const run = yield* serving
        const { stdout } = yield* run(["status", "--json"])
        const { http } = JSON.parse(stdout).members[0]
        yield* Effect.promise(async () => {
          for (let first = 0; first < 10_100; first += 100) {
            const entries = Array.from({ length: 100 }, (_, i) => [`k/${first + i}`, "v"])
            const reply = await fetch(`${http}/key`, {
              method: "POST",
              body: JSON.stringify(Object.fromEntries(entries))
            })
            assert.strictEqual(reply.status, 200)
          }
        })
        yield* run(["set", "other", "v"])
        for (
          const wrong of [["--prefix", ""], [], ["--all", "k"], ["--all", "--prefix"], ["--all", "--if-revision", "1"]]
        ) {
          const { status, stderr } = yield* run(["delete", ...wrong])
          assert.strictEqual(status, 2, wrong.join(" "))
          assert.include(stderr, "--all", wrong.join(" "))
        }
        assert.match((yield* run(["delete", "--prefix", "k/"])).stdout, /^deleted 10100 keys at revision \d+\n$/)
        assert.strictEqual((yield* run(["list", "--keys-only"])).stdout, "other\n")
        assert.strictEqual(JSON.parse((yield* run(["delete", "--all", "--json"])).stdout).deleted, 1)
      }),
    120_000
  )

  it.live(
    "watch prints each change as a line, and keys cannot control the terminal",
    () =>
      Effect.scoped(Effect.gen(function*() {
        const run = yield* serving
        const { members } = JSON.parse((yield* run(["status", "--json"])).stdout)
        const env = { DISTKV_ENDPOINT: members[0].http }
        yield* run(["set", "w/1", "old"])
        const people = yield* spawnProgram(["watch", "w/", "--initial"], { env })
        const programs = yield* spawnProgram(["watch", "w/", "--since-revision", "2", "--json"], { env })
        const lines = (program: Program, count: number) =>
          eventually(
            `${count} lines`,
            patience,
            Effect.sync(() => {
              const found = program.stdout().split("\n").slice(0, -1)
              return found.length < count ? undefined : found
            }),
            program.stderr
          )
        yield* lines(people, 1)
        yield* run(["set", "w/\u001b[2J\n", "new"])
        yield* run(["set", "other", "new"])
        yield* run(["delete", "w/1"])
        assert.deepStrictEqual(yield* lines(people, 3), [
          "2\tpresent\tw/1\told",
          "3\tset\tw/\\u001b[2J\\n\tnew",
          "5\tdeleted\tw/1"
        ])
        const messages = (yield* lines(programs, 4)).map((line) => JSON.parse(line))
        assert.deepStrictEqual(messages.map(({ revision, type }) => `${type} ${revision}`).slice(1), [
          "changes 2",
          "changes 3",
          "changes 5"
        ])
        assert.strictEqual((yield* run(["watch", "--initial", "--since-revision", "2"])).status, 2)
        yield* run(["compact", "5"])
        const gone = yield* run(["watch", "--since-revision", "2", "--json"])
        assert.deepInclude(JSON.parse(gone.stderr), { code: "Compacted", compactRevision: "5" })
      })),
    60_000
  )

  it.live("a failure is told programs as JSON on standard error, with all that is known", () =>
    Effect.gen(function*() {
      const run = yield* serving
      yield* run(["set", "k", "v"])
      const { status, stderr, stdout } = yield* run(["set", "k", "w", "--create", "--json"])
      assert.deepStrictEqual([status, stdout], [4, ""])
      const { message, ...failure } = JSON.parse(stderr)
      assert.isString(message)
      const metadata = { createRevision: "2", modRevision: "2", version: 1, lease: null, ttl: null }
      const current = { key: "k", value: "dg==", ...metadata }
      assert.deepStrictEqual(failure, { code: "CompareFailed", applied: "no", current, revision: "2" })
      const absent = JSON.parse((yield* run(["get", "absent", "--json"])).stderr)
      assert.deepStrictEqual([absent.code, absent.key, absent.applied], ["KeyNotFound", "absent", null])
    }), 60_000)

  it.live(
    "a transaction is read from a file or from standard input, and says what each operation did",
    () =>
      Effect.gen(function*() {
        const run = yield* serving
        const value = (text: string) => Buffer.from(text).toString("base64")
        const create = {
          if: [{ key: "a", target: "version", op: "=", operand: "0" }],
          then: [{ set: { key: "a", value: value("1") } }, { get: { key: "b\n" } }, { deleteRange: { prefix: "c" } }],
          else: [{ list: { count: true, limit: 1 } }, { delete: { key: "a" } }, { delete: { key: "b" } }]
        }
        const file = path.join(yield* temporaryDirectory, "txn.json")
        yield* Effect.sync(() => fs.writeFileSync(file, JSON.stringify(create)))
        const first = yield* run(["txn", file])
        assert.deepStrictEqual([first.status, first.stdout], [
          0,
          "succeeded at revision 2\ncreated a\nb\\n does not exist\ndeleted 0 keys\n"
        ])
        yield* run(["set", "b", "2"])
        const second = yield* run(["txn", "-"], { input: new TextEncoder().encode(JSON.stringify(create)) })
        assert.deepStrictEqual([second.status, second.stdout], [
          0,
          "a guard did not hold at revision 4\na\t1\n(there are more entries)\n2 keys in the range\ndeleted a\ndeleted b\n"
        ])
        const third = yield* run(["txn", file, "--json"])
        assert.deepStrictEqual(JSON.parse(third.stdout), {
          succeeded: true,
          revision: "5",
          responses: [{ created: true }, null, { deleted: 0 }]
        })
        const refused = { ...create, then: [...create.then, { delete: { key: "a" } }] }
        const twice = yield* run(["txn", "-"], { input: new TextEncoder().encode(JSON.stringify(refused)) })
        assert.strictEqual(twice.status, 2)
        assert.include(twice.stderr, 'then sets "a" twice')
        for (const wrong of ["{", '{"than":[]}', '{"then":[{"set":{"key":"a"}}]}']) {
          const { status, stderr } = yield* run(["txn", "-"], { input: new TextEncoder().encode(wrong) })
          assert.strictEqual(status, 2, wrong)
          assert.include(stderr, "standard input is not a transaction: ", wrong)
        }
        assert.strictEqual((yield* run(["txn", `${file}.absent`])).status, 1)
      }),
    60_000
  )

  it.live("the text of a transaction is never changed, and all of its answer is shown", () =>
    Effect.gen(function*() {
      const run = yield* serving
      const txn = (text: string, encoding: BufferEncoding) => run(["txn", "-"], { input: Buffer.from(text, encoding) })
      const sets =
        '{"then":[{"set":{"key":"é","value":"MQ==","previous":true}},\r\n{"set":{"key":"a","value":""}}]}\r\n'
      const refused = yield* txn(sets, "latin1")
      assert.deepStrictEqual([refused.status, refused.stderr], [2, "distkv: standard input is not text in UTF-8\n"])
      assert.include((yield* txn(`\ufeff${sets}`, "utf8")).stdout, "created é\ncreated a\n")
      assert.include((yield* txn(`\ufeff${sets}`, "utf16le")).stdout, "set é\nprevious: é\t1\nset a\n")
      const some = yield* txn('{"then":[{"deleteRange":{"all":true,"limit":1}}]}', "utf8")
      assert.include(some.stdout, "deleted 1 key\n(there are more entries)\n")
      const file = path.join(yield* temporaryDirectory, "large")
      fs.writeFileSync(file, "")
      fs.truncateSync(file, 65 * 1024 * 1024)
      assert.include((yield* run(["txn", file])).stderr, "is larger than")
    }), 60_000)

  it.live("entries can be read as they were, until the history is compacted", () =>
    Effect.gen(function*() {
      const run = yield* serving
      for (const [key, value] of [["a", "first"], ["a", "second"], ["b", "1"]] as const) yield* run(["set", key, value])
      assert.strictEqual((yield* run(["get", "a", "--at-revision", "2"])).stdout, "first")
      assert.strictEqual((yield* run(["get", "b", "--at-revision", "3"])).status, 3)
      assert.strictEqual((yield* run(["get", "a", "--at-revision", "99"])).status, 2)
      assert.strictEqual((yield* run(["list", "--at-revision", "4", "--reverse"])).stdout, "b\t1\na\tsecond\n")
      assert.strictEqual((yield* run(["list", "--at-revision", "3", "--count"])).stdout, "1\n")
      const counted = JSON.parse((yield* run(["list", "b", "--count", "--json"])).stdout)
      assert.deepStrictEqual(counted, { revision: "4", count: 1 })

      const { status, stdout } = yield* run(["compact", "3"])
      assert.deepStrictEqual([status, stdout], [0, "the store can be read from revision 3 on\n"])
      for (const gone of [["list", "--at-revision", "2"], ["compact", "3"]]) {
        const { status, stderr, stdout } = yield* run([...gone, "--json"])
        assert.deepStrictEqual([status, stdout], [1, ""], gone.join(" "))
        const { code, compactRevision } = JSON.parse(stderr)
        assert.deepStrictEqual([code, compactRevision], ["Compacted", "3"], gone.join(" "))
      }
      assert.deepStrictEqual(JSON.parse((yield* run(["compact", "4", "--json"])).stdout), { compactRevision: "4" })
    }), 120_000)

  it.live("a key that reads like yes or no is a key after every flag", () =>
    Effect.gen(function*() {
      const run = yield* serving
      for (const key of ["1", "no", "other"]) yield* run(["set", "--create", key, "v"])
      assert.strictEqual((yield* run(["list", "--keys-only", "1"])).stdout, "1\n")
      assert.strictEqual(JSON.parse((yield* run(["get", "--json", "no"])).stdout).key, "no")
      assert.strictEqual((yield* run(["delete", "--prefix", "--json=false", "no"])).status, 0)
      assert.strictEqual((yield* run(["list", "--keys-only"])).stdout, "1\nother\n")
    }), 60_000)

  it.live("status shows the member, and as JSON what the HTTP interface says", () =>
    Effect.gen(function*() {
      const run = yield* serving
      const shown = yield* run(["status"])
      assert.strictEqual(shown.status, 0)
      assert.match(shown.stdout, /leader +n1, term \d+/)
      assert.match(shown.stdout, /n1 +leader +yes/)
      const json = JSON.parse((yield* run(["status", "--json"])).stdout)
      assert.deepStrictEqual([json.nodeId, json.role, json.leader, json.failureTolerance], ["n1", "leader", "n1", 0])
    }), 60_000)
})
