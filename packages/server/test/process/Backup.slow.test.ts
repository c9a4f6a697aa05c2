/** Tests backups, restoring them, and checking a directory before it is used. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { execFileSync } from "node:child_process"
import * as fs from "node:fs"
import * as http from "node:http"
import type * as net from "node:net"
import * as path from "node:path"
import { runCommand } from "./Commands.ts"
import { eventually, patience, spawnProgram, startNode, temporaryDirectory, testLimitMs } from "./TestNode.ts"

/** True for a revision that only the new cluster has. */
const isFarAbove = (revision: string, old: number): boolean =>
  Number(revision) > old + 10 ** 12 && Number(revision) < 10 ** 14

/** Flips one bit in the middle of a file. */
const flip = (file: string): void => {
  const bytes = fs.readFileSync(file)
  const at = Math.floor(bytes.length / 2)
  bytes[at] = bytes[at]! ^ 4
  fs.writeFileSync(file, bytes)
}

/** Runs a command that must succeed, and parses the JSON that it prints. */
const json = (args: ReadonlyArray<string>) =>
  Effect.map(runCommand([...args, "--json"]), ({ status, stderr, stdout }) => {
    assert.strictEqual(status, 0, stderr)
    return JSON.parse(stdout)
  })

const refusal = (args: ReadonlyArray<string>, status = 1) =>
  Effect.map(runCommand(args), (ended) => {
    assert.strictEqual(ended.status, status, ended.stdout + ended.stderr)
    return ended.stderr
  })

/** Starts a node and writes to it. The node is closed again, unless it is `kept`. */
const filled = (dir: string, keys: number, backup: string) =>
  Effect.scoped(Effect.gen(function*() {
    const node = yield* startNode(dir, ["--node-id", "n1", "--bootstrap"])
    yield* node.serves
    for (let i = 0; i < keys; i++) {
      const response = yield* Effect.promise(() =>
        fetch(`${node.ready.http}/v1/kv/k${i}`, { method: "PUT", body: `v${i} `.repeat(300) })
      )
      assert.strictEqual(response.status, 200)
    }
    const made = yield* json(["backup", backup, "--endpoint", node.ready.http])
    assert.deepStrictEqual([made.keys, made.revision], [keys, String(keys + 1)], "everything acknowledged is in it")
    assert.strictEqual(fs.statSync(backup).size, made.bytes)
    assert.match(yield* refusal(["verify", "--data-dir", dir]), /in use by another process/u)
    yield* node.signal("SIGTERM")
    yield* node.ended
  }))

/** Starts a server in place of a node, and returns its URL. */
const listening = (server: http.Server) =>
  Effect.map(
    Effect.acquireRelease(
      Effect.callback<void>((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void))),
      () => Effect.sync(() => server.close().closeAllConnections())
    ),
    () => `http://127.0.0.1:${(server.address() as net.AddressInfo).port}`
  )

describe("a backup", () => {
  it.live("is asked of the next node where one does not answer", () =>
    Effect.gen(function*() {
      const home = yield* temporaryDirectory
      const node = yield* startNode(path.join(home, "n1"), ["--node-id", "n1", "--bootstrap"])
      yield* node.serves
      // Like a suspended process, it accepts requests and does not answer.
      const silent = yield* listening(http.createServer())
      const endpoints = ["--endpoint", silent, "--endpoint", node.ready.http]
      const made = yield* json(["backup", path.join(home, "b"), "--timeout", "1s", ...endpoints])
      assert.strictEqual(made.endpoint, node.ready.http)
    }), testLimitMs)

  it.live("becomes a new cluster, whose revisions and id are other ones", () =>
    Effect.gen(function*() {
      const home = yield* temporaryDirectory
      const [dir, file, restored] = ["n1", "b", "r1"].map((name) => path.join(home, name)) as [string, string, string]
      yield* filled(dir, 40, file)
      const old = yield* json(["verify", "--data-dir", dir])
      assert.deepStrictEqual([old.sound, old.state.keys, old.log.entries > 40], [true, 40, true])
      assert.deepStrictEqual([old.log.last, old.log.lastTerm], [String(old.log.entries), old.term])

      const made = yield* json(["restore", file, "--data-dir", restored, "--node-id", "r1"])
      assert.notStrictEqual(made.clusterId, old.clusterId)
      assert.isTrue(isFarAbove(made.revision, 40))
      const another = yield* json(["restore", file, "--data-dir", path.join(home, "r3")])
      assert.notStrictEqual(another.revision, made.revision, "nor are they those of another restore")
      const checked = yield* json(["verify", "--data-dir", restored])
      assert.deepStrictEqual([checked.clusterId, checked.state.compactRevision], [made.clusterId, made.revision])
      const other = path.join(home, "r2")
      yield* json(["init", "--data-dir", other])
      for (const [one, two] of [[restored, other], [other, restored]] as const) {
        yield* json(["keys", "authorize", path.join(one, "id_ed25519.pub"), "--data-dir", two])
      }
      const node = yield* startNode(restored, [])
      yield* node.serves
      const entry = yield* json(["get", "k7", "--endpoint", node.ready.http])
      assert.deepStrictEqual([entry.modRevision, entry.revision], ["9", made.revision])
      const set = yield* json(["set", "k7", "x", "--if-revision", "9", "--endpoint", node.ready.http])
      assert.strictEqual(set.revision, String(Number(made.revision) + 1))
      const joined = yield* startNode(other, ["--node-id", "r2", "--join", node.ready.raft])
      yield* joined.serves
      assert.strictEqual((yield* json(["get", "k7", "--endpoint", joined.ready.http])).revision, set.revision)
      assert.deepStrictEqual(fs.readdirSync(home).sort(), ["b", "n1", "r1", "r2", "r3"], "nothing is left beside them")
    }), testLimitMs)

  it.live("that is damaged, or meant for a directory in use, changes nothing", () =>
    Effect.gen(function*() {
      const home = yield* temporaryDirectory
      const [dir, file, restored] = ["n1", "b", "r1"].map((name) => path.join(home, name)) as [string, string, string]
      yield* filled(dir, 5, file)
      assert.match(yield* refusal(["restore", file, "--data-dir", dir]), /not empty/u)
      const whole = fs.readFileSync(file)
      fs.writeFileSync(file, whole.subarray(0, whole.length - 1))
      assert.match(yield* refusal(["restore", file, "--data-dir", restored]), /damaged: it is truncated/u)
      fs.writeFileSync(file, whole)
      flip(file)
      assert.match(yield* refusal(["restore", file, "--data-dir", restored]), /damaged: the checksum of chunk/u)
      const keys = [".gitignore", "authorized.keys", "id_ed25519", "id_ed25519.pub", "lock"]
      assert.deepStrictEqual(fs.readdirSync(restored).sort(), keys, "only keys are left")
      fs.writeFileSync(file, whole)
      assert.strictEqual((yield* json(["restore", file, "--data-dir", restored])).keys, 5)
    }), testLimitMs)

  // fails-with: dash-is-a-file-name
  it.live("is checked and restored from standard input, unless the pipe ends early", () =>
    Effect.gen(function*() {
      const home = yield* temporaryDirectory
      const [file, restored] = [path.join(home, "b"), path.join(home, "r1")]
      // It is larger than the buffer of a pipe.
      yield* filled(path.join(home, "n1"), 100, file)
      const input = fs.readFileSync(file)
      const verified = yield* runCommand(["verify", "-", "--json"], { input })
      assert.include(JSON.parse(verified.stdout), { sound: true, keys: 100, bytes: input.length })
      const restore = ["restore", "-", "--data-dir", restored]
      const cut = yield* runCommand(restore, { input: input.subarray(0, -1) })
      assert.deepStrictEqual([cut.status, /damaged: it is truncated/u.test(cut.stderr)], [1, true])
      assert.match((yield* runCommand(restore, { input })).stdout, /^restored 100 keys/u)
    }), testLimitMs)

  it.live.runIf(process.getuid?.() === 0)(
    "is the directory owner's, even if root's first restore was killed",
    () =>
      Effect.gen(function*() {
        const [home, restored] = [yield* temporaryDirectory, yield* temporaryDirectory]
        const [file, slow] = [path.join(home, "b"), path.join(home, "slow")]
        const listFiles = () => fs.readdirSync(restored, { recursive: true, encoding: "utf8" })
        yield* filled(path.join(home, "n1"), 5, file)
        fs.chownSync(restored, 12_345, 12_345)
        execFileSync("mkfifo", [slow])
        yield* Effect.acquireRelease(
          Effect.sync(() => fs.openSync(slow, "r+")),
          (pipe) => Effect.sync(() => fs.closeSync(pipe))
        )
        const killed = yield* spawnProgram(["restore", slow, "--data-dir", restored])
        const hasBegun = Effect.sync(() => listFiles().find((name) => name.endsWith("state.mdb")))
        yield* eventually("the new state is being made", patience, hasBegun, killed.stderr)
        yield* Effect.andThen(killed.signal("SIGKILL"), killed.ended)
        assert.strictEqual((yield* json(["restore", file, "--data-dir", restored])).keys, 5)
        assert.deepStrictEqual(listFiles().filter((name) => fs.statSync(path.join(restored, name)).uid === 0), [])
      }),
    testLimitMs
  )

  it.live("keeps a directory to itself for as long as it is being restored there", () =>
    Effect.gen(function*() {
      const home = yield* temporaryDirectory
      const [dir, file, slow, restored] = ["n1", "b", "slow", "r1"].map((name) => path.join(home, name)) as [
        string,
        string,
        string,
        string
      ]
      yield* filled(dir, 5, file)
      execFileSync("mkfifo", [slow])
      const restoring = yield* spawnProgram(["restore", slow, "--data-dir", restored])
      const pipe = yield* Effect.acquireRelease(
        Effect.promise(() => fs.promises.open(slow, "w")),
        (handle) => Effect.promise(() => handle.close())
      )
      yield* eventually(
        "the new state is being made",
        patience,
        Effect.sync(() =>
          fs.readdirSync(home, { recursive: true, encoding: "utf8" })
            .some((name) => name.startsWith("r1") && name.endsWith("state.mdb")) || undefined
        ),
        restoring.stderr
      )
      const start = ["start", "--data-dir", restored, "--bootstrap", "--raft", "127.0.0.1:0", "--http", "127.0.0.1:0"]
      assert.match(yield* refusal(start), /in use by another process/u)
      yield* Effect.promise(() => pipe.writeFile(fs.readFileSync(file)))
      yield* Effect.promise(() => pipe.close())
      const ended = yield* restoring.ended
      assert.strictEqual(ended.status, 0, ended.stderr)
      assert.strictEqual((yield* json(["verify", "--data-dir", restored])).state.keys, 5)
    }), testLimitMs)
})

describe("a command that is told to stop", () => {
  it.live("leaves no half of a backup", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      const endpoint = yield* listening(http.createServer((_, response) => response.flushHeaders()))
      const program = yield* spawnProgram(["backup", path.join(dir, "b"), "--endpoint", endpoint])
      const begun = Effect.sync(() => fs.readdirSync(dir).length > 0 || undefined)
      yield* eventually("the file is begun", patience, begun, program.stderr)
      yield* program.signal("SIGTERM")
      assert.strictEqual((yield* program.ended).status, 128 + 15)
      assert.deepStrictEqual(fs.readdirSync(dir), [])
    }), testLimitMs)

  it.live(
    "leaves a half if it is killed, which a backup of a later day removes under any name",
    () =>
      Effect.gen(function*() {
        const [home, out] = [yield* temporaryDirectory, yield* temporaryDirectory]
        yield* filled(path.join(home, "n1"), 3, path.join(home, "whole"))
        const half = fs.readFileSync(path.join(home, "whole")).subarray(0, 2000)
        const leave = (name: string, content: Uint8Array | string, hoursAgo: number): string => {
          const at = new Date(Date.now() - hoursAgo * 3_600_000)
          fs.writeFileSync(path.join(out, name), content)
          fs.utimesSync(path.join(out, name), at, at)
          return name
        }
        leave("monday.0123456789ab.tmp", half, 25)
        const kept = [
          leave("running.0123456789ab.tmp", half, 1),
          leave("notes.0123456789ab.tmp", "a file of another program ".repeat(9), 99),
          leave("sunday", half, 99)
        ]
        yield* filled(path.join(home, "n2"), 3, path.join(out, "tuesday"))
        assert.sameMembers(fs.readdirSync(out), [...kept, "tuesday"])
      }),
    testLimitMs
  )

  it.live("leaves no half of a restored state", () =>
    Effect.gen(function*() {
      const home = yield* temporaryDirectory
      const [slow, restored] = [path.join(home, "slow"), path.join(home, "r1")]
      execFileSync("mkfifo", [slow])
      const program = yield* spawnProgram(["restore", slow, "--data-dir", restored])
      const pipe = yield* Effect.promise(() => fs.promises.open(slow, "w"))
      const unfinished = path.join(restored, "replacement.unfinished")
      const begun = Effect.sync(() => fs.existsSync(path.join(unfinished, "state.mdb")) || undefined)
      yield* eventually("the state is begun", patience, begun, program.stderr)
      yield* program.signal("SIGINT")
      const removed = Effect.sync(() => fs.existsSync(unfinished) ? undefined : true)
      yield* eventually("the state is removed", patience, removed, program.stderr)
      yield* Effect.promise(() => pipe.close())
      assert.strictEqual((yield* program.ended).signal, "SIGINT")
    }), testLimitMs)
})

describe("a data directory", () => {
  it.live("with a damaged file is found out, whichever file it is", () =>
    Effect.gen(function*() {
      const home = yield* temporaryDirectory
      const dir = path.join(home, "n1")
      yield* filled(dir, 40, path.join(home, "b"))
      const files = fs.readdirSync(dir, { recursive: true, encoding: "utf8" })
        .filter((name) =>
          /^(state\.mdb|identity\.json|mark|log.+)$/u.test(name) && fs.statSync(path.join(dir, name)).isFile()
        )
      const found = new Set<string>()
      for (const name of files) {
        const copy = path.join(home, "copy")
        fs.cpSync(dir, copy, { recursive: true })
        const bytes = fs.readFileSync(path.join(copy, name))
        // The whole used part of the file is damaged, so the test does not depend on the positions of the records.
        const until = bytes.findLastIndex((byte) => byte !== 0)
        // One intact half of the mark is enough, so both are damaged.
        for (let at = name === "mark" ? 0 : Math.floor(until / 8); at < until; at += 64) bytes[at] = bytes[at]! ^ 4
        fs.writeFileSync(path.join(copy, name), bytes)
        const { status, stderr, stdout } = yield* runCommand(["verify", "--data-dir", copy, "--json"])
        // An unused segment contains nothing that could be lost.
        if (status === 0 && name.startsWith("log")) assert.strictEqual(JSON.parse(stdout).log.entries, 42, name)
        else assert.strictEqual(status, 1, `${name}: ${stdout}${stderr}`)
        if (status === 1) assert.isFalse(JSON.parse(stdout).sound)
        if (status === 1) found.add(name.split(path.sep)[0]!)
        fs.rmSync(copy, { recursive: true })
      }
      assert.deepStrictEqual([...found].sort(), ["identity.json", "log", "mark", "state.mdb"])
      assert.strictEqual((yield* runCommand(["verify", "--data-dir", dir])).status, 0)
      assert.match(yield* refusal(["verify", "--data-dir", path.join(home, "absent")]), /does not exist/u)
    }), testLimitMs)

  it.live("that cannot be looked at is not called damaged", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      fs.mkdirSync(path.join(dir, "lock"))
      const stderr = yield* refusal(["verify", "--data-dir", dir])
      assert.match(stderr, /cannot be locked/u)
      assert.notMatch(stderr, /damaged|member remove/u)
    }))

  // scenario: M21
  // fails-with: recovers-beside-the-living
  it.live("becomes a new cluster only by force, and not while another member answers", () =>
    Effect.gen(function*() {
      const home = yield* temporaryDirectory
      const dirs = ["n1", "n2"].map((name) => path.join(home, name)) as [string, string]
      const lines: Array<string> = []
      for (const dir of dirs) lines.push((yield* json(["init", "--data-dir", dir])).publicKey)
      for (const dir of dirs) {
        for (const line of lines) yield* runCommand(["keys", "authorize", line, "--data-dir", dir])
      }
      yield* Effect.scoped(Effect.gen(function*() {
        const one = yield* startNode(dirs[0], ["--node-id", "n1", "--bootstrap"])
        yield* one.serves
        const two = yield* startNode(dirs[1], ["--node-id", "n2", "--join", one.ready.raft])
        yield* two.serves
        for (let i = 0; i < 5; i++) yield* json(["set", `k${i}`, "v", "--endpoint", two.ready.http])
        yield* one.signal("SIGKILL")
        yield* one.ended
        assert.match(yield* refusal(["recover", "--data-dir", dirs[0]], 2), /--force-new-cluster/u)
        const refused = yield* refusal(["recover", "--data-dir", dirs[0], "--force-new-cluster"])
        assert.match(refused, /n2 at .* still responds/u)
        yield* two.signal("SIGKILL")
        yield* two.ended
      }))
      const before = yield* json(["verify", "--data-dir", dirs[0]])
      const done = yield* json(["recover", "--data-dir", dirs[0], "--force-new-cluster"])
      assert.deepStrictEqual([done.keys, done.oldClusterId], [5, before.clusterId])
      assert.isTrue(isFarAbove(done.revision, 5))
      assert.deepStrictEqual(fs.readdirSync(home).sort(), ["n1", "n2"], "a mount point has no place beside it")
      assert.strictEqual(path.dirname(done.kept), dirs[0])
      assert.strictEqual((yield* json(["verify", "--data-dir", done.kept])).clusterId, before.clusterId)
      const alone = yield* startNode(dirs[0], [])
      yield* alone.serves
      const status = yield* json(["status", "--endpoint", alone.ready.http])
      assert.deepStrictEqual([status.clusterId, status.members.length], [done.clusterId, 1])
      assert.strictEqual((yield* json(["get", "k4", "--endpoint", alone.ready.http])).revision, done.revision)
    }), testLimitMs)
})
