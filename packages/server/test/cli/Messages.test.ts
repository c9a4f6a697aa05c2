/** Tests what commands print, and what they do if they cannot, against a node in this process. */
import { DistKv, DistKvLayer } from "@distkv/core"
import { HttpServer } from "@distkv/server"
import { assert, describe, it, layer } from "@effect/vitest"
import { Effect, Layer } from "effect"
import * as fs from "node:fs"
import * as path from "node:path"
import { temporaryDirectory } from "../process/TestNode.ts"
import { commands, hasVariable, runInProcess } from "./InProcess.ts"

const call = (line: string, options: Parameters<typeof runInProcess>[1] = {}) =>
  HttpServer.use(({ url }) =>
    runInProcess(line.split(" "), { ...options, env: { DISTKV_ENDPOINT: url, DISTKV_TIMEOUT: "60s", ...options.env } })
  )

const node = HttpServer.layerBound({ port: 0 }).pipe(Layer.provideMerge(DistKvLayer.memory))

layer(node, { excludeTestServices: true })("a command", (it) => {
  // fails-with: ignores-failed-output
  it.effect("fails with the cause if its output cannot be written", () =>
    Effect.gen(function*() {
      yield* call("set full 1")
      const failing = { stdout: "ENOSPC" }
      const lines = ["get full", "list", "watch --initial", "set full 2", "status", "lease grant 9s", "--help"]
      for (const line of [...lines, "--version", "--completions bash"]) {
        const { status, stderr } = yield* call(line, { failing })
        assert.strictEqual(status, 1, line)
        assert.include(stderr, "cannot write to standard output: ENOSPC", line)
      }
      const { stderr } = yield* call("set full 3 --json", { failing })
      assert.include(JSON.parse(stderr), { code: "OutputFailed", applied: "unknown" })
    }))

  it.effect("keeps its own status and effect if a reader has exited", () =>
    Effect.gen(function*() {
      const failing = { stdout: "EPIPE", stderr: "EPIPE" }
      assert.strictEqual((yield* call("get absent", { failing })).status, 3)
      assert.strictEqual((yield* call("set unread 1", { failing })).status, 0)
      assert.strictEqual((yield* call("get unread")).stdout, "1")
      assert.strictEqual((yield* call("watch --initial", { failing })).status, 0)
    }))

  // fails-with: values-control-the-terminal
  it.effect("escapes control characters on a terminal and in messages, but not in a pipe", () =>
    Effect.gen(function*() {
      const value = "\u001b]0;title\u0007\u001b[31m\u009b2J\r\\n\ttext\nend"
      yield* (yield* DistKv).set("control\u009b", value)
      assert.strictEqual((yield* call("get control\u009b")).stdout, value)
      assert.strictEqual(
        (yield* call("get control\u009b", { isTerminal: true })).stdout,
        "\\u001b]0;title\\u0007\\u001b[31m\\u009b2J\\r\\n\ttext\nend\n"
      )
      const { stdout } = yield* call("list control --json", { isTerminal: true })
      assert.notInclude(stdout, "\u009b")
      assert.strictEqual(JSON.parse(stdout).key, "control\u009b")
      for (
        const line of ["get a\u009b", "get a\u009b --json", "a\u001b[31m", "txn a\u001b[31m", "get a --timeout \u009b"]
      ) {
        const { stderr } = yield* call(line)
        assert.match(stderr, /\\u00(9b|1b)/, line)
        assert.notMatch(stderr, /[^\P{Cc}\n]/u, line)
      }
    }))

  // fails-with: ignores-the-variable-of-a-flag
  it.effect("refuses the variable of one of its flags, unless that flag is given", () =>
    Effect.gen(function*() {
      const env = { DISTKV_TTL: "1h", DISTKV_PREFIX: "true", DISTKV_CREATE: "false", DISTKV_LEASE: "" }
      const refusals = { "set user/1 a": "ttl", "delete user/1": "prefix", "token create a --role read": "prefix" }
      for (const [line, flag] of Object.entries(refusals)) {
        const { status, stderr } = yield* call(line, { env })
        assert.strictEqual(status, 2, line)
        assert.include(stderr, `DISTKV_${flag.toUpperCase()} is set, but --${flag} has no variable`)
      }
      assert.strictEqual((yield* call("get user/1", { env })).status, 3)
      assert.strictEqual((yield* call("set user/1 a --ttl 2h", { env })).stderr, "")
      assert.strictEqual((yield* (yield* DistKv).get("user/1")).ttl, 7_200_000)
    }))
})

describe("a message", () => {
  it.live("shows no password or token of a refused argument or variable", () =>
    Effect.gen(function*() {
      const urls = ["http://me:secret@a:1", "me:secret@a:1", "http://me:a secret/@@a", "http://a:1/?key=secret"]
      const calls = [
        ...urls.map((url) => runInProcess(["get", "k", "--endpoint", url])),
        ...urls.map((url) => runInProcess(["get", "k", "--json"], { env: { DISTKV_ENDPOINT: `a:1,${url}` } })),
        runInProcess(["start", "--otlp-endpoint", urls[0]!]),
        runInProcess(["get", "k", urls[0]!]),
        runInProcess(["get", "k", "dkv_secret"])
      ]
      for (const { status, stderr } of yield* Effect.all(calls)) {
        assert.strictEqual(status, 2, stderr)
        assert.include(stderr, "***")
        assert.notInclude(stderr, "secret")
      }
    }))

  it.live("suggests the command or flag that was abbreviated, misspelled or has another name", () =>
    Effect.gen(function*() {
      const meant = {
        del: "delete",
        rm: "delete",
        wacth: "watch",
        "member rm": "remove",
        "get k --token": "--token-file"
      }
      for (const [line, name] of Object.entries(meant)) {
        assert.include((yield* runInProcess(line.split(" "))).stderr, `Did you mean this?\n    ${name}\n`)
      }
    }))

  it.effect("says that a node serves no HTTP, instead of that there is no node", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      const status = runInProcess(["status", "--data-dir", dir])
      assert.include((yield* status).stderr, "name the data directory of a running node")
      fs.writeFileSync(path.join(dir, "identity.json"), "{}")
      assert.match((yield* status).stderr, /has not served HTTP.*ServerLayer/)
    }))
})

it("only the flags of nodes and connections have variables", () => {
  const shared = /^(endpoint|token-file|data-dir|ssh-.*|(ca|cert|key)-file|timeout|json)$/
  const found = commands.flatMap(({ descriptor, path }) => {
    const names = descriptor.flags.filter((flag) => hasVariable(flag) && !shared.test(flag.name)).map(({ name }) =>
      name
    )
    return path[0] === "start" || path[0] === "run" || names.length === 0
      ? []
      : [`${path.join(" ")}: ${names.toSorted().join(" ")}`]
  })
  assert.sameMembers(found, [
    "demo: http raft",
    "restore: container-memory node-id raft",
    "verify: mark-file",
    // It lowers the mark, so it must find the one that the node uses.
    "defrag: mark-file",
    "recover: container-memory mark-file"
  ], "a flag with the name of a node's setting shares its variable")
})

it("run has the variables of start, and the one for stopping that register has too", () => {
  const list = (name: string) =>
    commands.find(({ path }) => path[0] === name)!.descriptor.flags.filter(hasVariable).map((flag) => flag.name)
  assert.sameMembers(list("run"), [...list("start"), "shutdown-timeout"])
})
