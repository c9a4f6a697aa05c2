/** Tests the targets of a backup, and their content after a failure. */
import { emptyMembership, type LogIndex, type Revision, SnapshotWriter, type Term } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect, type Scope } from "effect"
import { execFileSync, spawn } from "node:child_process"
import * as fs from "node:fs"
import * as http from "node:http"
import type * as net from "node:net"
import * as path from "node:path"
import { eventually, patience, programFile, spawnProgram, temporaryDirectory, testLimitMs } from "./TestNode.ts"

/** A copy of an empty store at this revision. */
const copyAt = (revision: number): Buffer => {
  const chunks: Array<Uint8Array> = []
  const header = {
    clusterId: null,
    last: { term: 1 as Term, index: revision as LogIndex },
    membership: emptyMembership,
    revision: revision as Revision,
    compactRevision: revision as Revision,
    historyBytes: 0,
    historyCutBytes: 0,
    keys: 0,
    digest: null
  }
  new SnapshotWriter(header, (chunk) => chunks.push(chunk)).end()
  return Buffer.concat(chunks)
}

/** A server in place of a node. It sends the first half of a copy, and the second half when `goOn` is called. */
interface Node {
  readonly endpoint: string
  readonly goOn: () => void
  readonly breakOff: () => void
}

const nodeWith = (copy: Buffer): Effect.Effect<Node, never, Scope.Scope> =>
  Effect.gen(function*() {
    let response: http.ServerResponse | undefined
    let isReleased = false
    const rest = () => {
      isReleased = true
      response?.end(copy.subarray(100))
    }
    const server = http.createServer((request, answer) => {
      if (request.url === "/livez") return void answer.end("ok")
      response = answer
      answer.write(copy.subarray(0, 100))
      if (isReleased) rest()
    })
    yield* Effect.acquireRelease(
      Effect.callback<void>((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void))),
      () => Effect.sync(() => server.close().closeAllConnections())
    )
    const endpoint = `http://127.0.0.1:${(server.address() as net.AddressInfo).port}`
    return { endpoint, goOn: rest, breakOff: () => response?.destroy() }
  })

const wholeNode = Effect.tap(nodeWith(copyAt(7)), (node) => Effect.sync(node.goOn))

/** Runs `backup -`, with this descriptor or a pipe as standard output. */
const toOutput = (args: ReadonlyArray<string>, output: number | "pipe") =>
  Effect.callback<{ readonly status: number | null; readonly bytes: Buffer; readonly stderr: string }>((resume) => {
    const child = spawn(process.execPath, [programFile, "backup", "-", ...args], { stdio: ["ignore", output, "pipe"] })
    const bytes: Array<Buffer> = []
    let stderr = ""
    child.stdout?.on("data", (piece: Buffer) => bytes.push(piece))
    child.stderr!.on("data", (piece: Buffer) => (stderr += piece.toString()))
    child.on("close", (status) => resume(Effect.succeed({ status, bytes: Buffer.concat(bytes), stderr })))
    return Effect.sync(() => child.kill("SIGKILL"))
  })

describe("a backup", () => {
  it.live("is whole beside another one to the same file, whichever ends last", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      const file = path.join(dir, "kv.backup")
      const [slow, quick] = [yield* nodeWith(copyAt(1)), yield* nodeWith(copyAt(2))]
      quick.goOn()
      const first = yield* spawnProgram(["backup", file, "--endpoint", slow.endpoint])
      const begun = Effect.sync(() => fs.readdirSync(dir).some((name) => fs.statSync(path.join(dir, name)).size > 0))
      yield* eventually("it has begun", patience, Effect.map(begun, (is) => is || undefined), first.stderr)
      const second = yield* (yield* spawnProgram(["backup", file, "--endpoint", quick.endpoint])).ended
      assert.strictEqual(second.status, 0, second.stderr)
      assert.isTrue(fs.readFileSync(file).equals(copyAt(2)))
      slow.goOn()
      assert.strictEqual((yield* first.ended).status, 0)
      assert.isTrue(fs.readFileSync(file).equals(copyAt(1)))
      assert.deepStrictEqual(fs.readdirSync(dir), ["kv.backup"])
    }), testLimitMs)

  it.live("that is cut short leaves the last one as it was", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      const file = path.join(dir, "kv.backup")
      fs.writeFileSync(file, "the last one")
      const node = yield* nodeWith(copyAt(1))
      const program = yield* spawnProgram(["backup", file, "--endpoint", node.endpoint])
      const begun = Effect.sync(() =>
        fs.readdirSync(dir).some((name) => fs.statSync(path.join(dir, name)).size === 100)
      )
      yield* eventually(
        "it has begun",
        patience,
        Effect.map(begun, (is) => is || undefined),
        program.stderr
      )
      node.breakOff()
      const { status, stderr } = yield* program.ended
      assert.strictEqual(status, 1)
      assert.match(stderr, /kv\.backup failed: the node closed the connection/u)
      assert.deepStrictEqual(fs.readdirSync(dir), ["kv.backup"])
      assert.strictEqual(fs.readFileSync(file, "utf8"), "the last one")
    }), testLimitMs)

  it.live("to a link is in the file that it leads to, and to a pipe goes through it", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      const [file, link, pipe] = ["kv.backup", "latest", "pipe"].map((name) => path.join(dir, name)) as [
        string,
        string,
        string
      ]
      const { endpoint } = yield* wholeNode
      fs.symlinkSync("kv.backup", link)
      assert.strictEqual((yield* (yield* spawnProgram(["backup", link, "--endpoint", endpoint])).ended).status, 0)
      assert.isTrue(fs.lstatSync(link).isSymbolicLink())
      assert.isTrue(fs.readFileSync(file).equals(copyAt(7)))
      execFileSync("mkfifo", [pipe])
      const program = yield* spawnProgram(["backup", pipe, "--endpoint", endpoint])
      assert.isTrue((yield* Effect.promise(() => fs.promises.readFile(pipe))).equals(copyAt(7)))
      assert.strictEqual((yield* program.ended).status, 0)
      assert.isTrue(fs.statSync(pipe).isFIFO())
    }), testLimitMs)

  it.live("to standard output is nothing but the backup, with or without --json", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      const { endpoint } = yield* wholeNode
      const piped = yield* toOutput(["--endpoint", endpoint], "pipe")
      assert.strictEqual(piped.status, 0, piped.stderr)
      assert.isTrue(piped.bytes.equals(copyAt(7)))
      assert.match(piped.stderr, /0 keys as of revision 7/u)
      const file = path.join(dir, "all")
      fs.writeFileSync(file, "before ")
      const output = fs.openSync(file, "a")
      const redirected = yield* toOutput(["--endpoint", endpoint, "--json"], output)
      fs.closeSync(output)
      assert.strictEqual(JSON.parse(redirected.stderr).revision, "7")
      assert.isTrue(fs.readFileSync(file).equals(Buffer.concat([Buffer.from("before "), copyAt(7)])))
      assert.deepStrictEqual(fs.readdirSync(dir), ["all"])
    }), testLimitMs)

  it.live("to a reader that ends too early fails", () =>
    Effect.gen(function*() {
      const node = yield* nodeWith(copyAt(7))
      const program = yield* spawnProgram(["backup", "-", "--endpoint", node.endpoint], { unread: true })
      assert.strictEqual((yield* program.ended).status, 1)
    }), testLimitMs)

  it.live.runIf(process.platform === "linux")("to a full disk fails", () =>
    Effect.gen(function*() {
      const node = yield* nodeWith(copyAt(7))
      const full = fs.openSync("/dev/full", "w")
      const { status, stderr } = yield* toOutput(["--endpoint", node.endpoint], full)
      fs.closeSync(full)
      assert.strictEqual(status, 1)
      assert.match(stderr, /the backup on standard output failed: .*no space left/u)
    }), testLimitMs)
})
