import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { execFileSync, spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import * as fs from "node:fs"
import { hostname } from "node:os"
import { join } from "node:path"
import { createInterface } from "node:readline"
import { inject } from "vitest"
import { runChild } from "../child.ts"
import { noOps, openDirectory, temporaryDirectory } from "../directories.ts"
import { refusal, usedDirectory } from "../refusals.ts"

/** Copies the directory within this process, which opens and closes each of its files. */
const copy = (directory: string) =>
  Effect.tap(temporaryDirectory, (to) => Effect.promise(() => fs.promises.cp(directory, to, { recursive: true })))

const lockInChild = (directory: string) => Effect.map(runChild("lock.ts", [directory]), ({ stdout }) => stdout)

const byThisProcess = `in use by another process (pid ${process.pid} on ${hostname()}, since 2`

it.live("a directory that its process has copied stays locked, and the copy opens", () =>
  Effect.gen(function*() {
    const directory = yield* usedDirectory()
    const { log } = yield* openDirectory({ directory })
    const copied = yield* copy(directory)
    assert.include(yield* lockInChild(directory), byThisProcess)
    assert.include((yield* refusal({ directory })).message, `in use by this process (pid ${process.pid},`)
    yield* log.write({ hardState: null, entries: noOps(2, 21, 21) })
    yield* openDirectory({ directory: copied })
  }))

it.live("a directory is locked under a long path and a link, and after its file lock was removed", () =>
  Effect.gen(function*() {
    const parent = yield* temporaryDirectory
    const [directory, link] = [join(parent, "a".repeat(200), "ü ?#".repeat(30)), join(parent, "link")]
    yield* openDirectory({ directory })
    fs.symlinkSync(directory, link)
    assert.include(yield* lockInChild(link), byThisProcess)
    fs.rmSync(join(directory, "lock"))
    assert.include(yield* lockInChild(directory), byThisProcess)
  }))

const container = ["--map-root-user", "--pid", "--net", "--mount", "--fork", "--mount-proc"]
const hasContainers = spawnSync("unshare", [...container, "true"]).status === 0

it.live.skipIf(!hasContainers)("a process in another container is refused", () =>
  Effect.gen(function*() {
    const directory = yield* usedDirectory()
    yield* openDirectory({ directory })
    yield* copy(directory)
    const command = [...container, process.execPath, join(inject("bundledChildren"), "lock.mjs"), directory]
    assert.include(execFileSync("unshare", command, { encoding: "utf8" }), `pid ${process.pid} in another container`)
  }))

it.live.skipIf(process.platform !== "linux")(
  "a tool that opens LMDB after a copy leaves the node's readers",
  () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      yield* openDirectory({ directory })
      yield* copy(directory)
      const { stdout } = yield* runChild("readers.ts", [join(directory, "state.mdb")])
      assert.match(stdout, new RegExp(`^ *${process.pid} `, "m"))
    })
)

for (const hasFlock of [true, false]) {
  const name = `a bundle without koffi keeps a directory that it has read, ${hasFlock ? "with" : "without"} flock`
  it.live.skipIf(!hasContainers)(name, () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      const program = join(yield* copy(inject("bundledChildren")), "lock.mjs")
      const options = { encoding: "utf8", env: { PATH: hasFlock ? process.env["PATH"] : directory } } as const
      const lock = (place: string) => execFileSync(process.execPath, [program, place], options)
      const holder = spawn(process.execPath, [program, directory, "hold"], options)
      yield* Effect.addFinalizer(() => Effect.sync(() => holder.kill("SIGKILL")))
      const lines = createInterface(holder.stdout)[Symbol.asyncIterator]()
      const readLine = Effect.promise(async (): Promise<string> => (await lines.next()).value ?? "")
      assert.include(yield* readLine, "is weak, because the optional package koffi cannot be loaded")
      assert.strictEqual(yield* readLine, "locked")
      holder.kill("SIGSTOP")
      const refusals = [lock(directory), yield* lockInChild(directory)]
      if (hasFlock) {
        refusals.push(execFileSync("unshare", [...container, process.execPath, program, directory], options))
      }
      for (const text of refusals) assert.include(text, `in use by another process (pid ${holder.pid} `)
      assert.match(lock(yield* copy(directory)), /^locked$/m)
      holder.kill("SIGKILL")
      yield* Effect.promise(() => once(holder, "exit"))
      assert.match(lock(directory), /^locked$/m)
    }))
}

it.live("git ignores a directory that was new or empty, but no other files of a project", () =>
  Effect.gen(function*() {
    const cwd = yield* temporaryDirectory
    const env = { PATH: process.env["PATH"] }
    const git = (...args: Array<string>) => execFileSync("git", args, { cwd, env, encoding: "utf8", stdio: "pipe" })
    git("init")
    for (const name of ["empty", "src"]) fs.mkdirSync(join(cwd, name))
    fs.writeFileSync(join(cwd, "src/main.ts"), "")
    for (const name of ["new/data", "empty"]) yield* openDirectory({ directory: join(cwd, name) })
    assert.strictEqual(git("add", "--dry-run", "."), "add 'src/main.ts'\n")
    yield* openDirectory({ directory: join(cwd, "src") })
    assert.include(git("add", "--dry-run", "."), "src/main.ts")
  }))
