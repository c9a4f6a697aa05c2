/** Tests `bin/distkv.mjs`: the choice of Node, and how it forwards signals and exit statuses. */
import { version } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { spawnSync } from "node:child_process"
import * as fs from "node:fs"
import * as path from "node:path"
import { fileURLToPath } from "node:url"
import { runProgram, startNode, temporaryDirectory, within } from "./TestNode.ts"

const closing = Duration.seconds(20)
const bootstrap = ["--node-id", "n1", "--bootstrap"]

/** Makes Node report an older version, in the first process only. */
const olderNode = [
  "--import",
  `data:text/javascript,Object.defineProperty(process.versions, "node", { value: "20.1.0" })`
]

/** Inside the package, because the bundle has to find the two packages that are not part of it. */
const bundleDirectory = Effect.acquireRelease(
  Effect.sync(() => fs.mkdtempSync(fileURLToPath(new URL("../../dist-", import.meta.url)))),
  (dir) => Effect.sync(() => fs.rmSync(dir, { recursive: true, force: true }))
)

describe("the program's door", () => {
  it.live(
    "an older Node starts the pinned one, whose output, status and end are its own",
    () =>
      Effect.gen(function*() {
        const versioned = yield* runProgram(["--version"], { nodeFlags: olderNode })
        assert.deepStrictEqual([versioned.status, versioned.stdout], [0, `${version}\n`])
        assert.strictEqual((yield* runProgram(["frobnicate"], { nodeFlags: olderNode })).status, 2)
        const node = yield* startNode(path.join(yield* temporaryDirectory, "n1"), bootstrap, { nodeFlags: olderNode })
        yield* node.serves
        assert.notStrictEqual(node.ready.pid, node.pid, "the node is a process behind the door")
        yield* node.signal("SIGTERM")
        assert.strictEqual((yield* within("the node closes", closing, node.ended, node.stderr)).status, 0)
      }),
    60_000
  )

  it.live(
    "sizes a node's heap and V8's threads in the very process that was started, and leaves bounds alone",
    () =>
      Effect.gen(function*() {
        const directory = yield* temporaryDirectory
        const argumentsOf = (pid: number) =>
          spawnSync("ps", ["-ww", "-o", "args=", "-p", `${pid}`], { encoding: "utf8" }).stdout
        const flagsOf = (name: string, nodeFlags: ReadonlyArray<string>) =>
          Effect.gen(function*() {
            const node = yield* startNode(path.join(directory, name), bootstrap, { nodeFlags })
            assert.strictEqual(node.ready.pid, node.pid)
            return argumentsOf(node.pid).split(" ").filter((argument) => /space|pool|pretenuring/.test(argument))
          })
        const young = "--no-allocation-site-pretenuring"
        const floor = "--initial-old-space-size=128"
        const usual = ["--max-semi-space-size=16", "--v8-pool-size=1", young]
        assert.deepStrictEqual(yield* flagsOf("a", []), [...usual, floor])
        const own = ["--max_semi_space_size=4"]
        assert.deepStrictEqual(yield* flagsOf("b", own), [...own, "--v8-pool-size=1", young, floor])
        const all = ["--v8-pool-size=2", "--max-semi-space-size=8", young, "--initial-old-space-size=64"]
        assert.deepStrictEqual(yield* flagsOf("c", all), all)
        const limited = ["--max-old-space-size=200"]
        assert.deepStrictEqual(yield* flagsOf("d", limited), [...limited, ...usual])
      }),
    60_000
  )

  it.live("the bundle is the whole program", () =>
    Effect.gen(function*() {
      const dir = yield* bundleDirectory
      const script = fileURLToPath(new URL("../../../../scripts/bundle.mjs", import.meta.url))
      const built = spawnSync(process.execPath, [script, dir], { encoding: "utf8" })
      assert.deepStrictEqual([built.status, built.stderr], [0, ""])
      const file = path.join(dir, "distkv.bundle.mjs")
      const versioned = yield* runProgram(["--version"], { file })
      assert.deepStrictEqual([versioned.status, versioned.stdout], [0, `${version}\n`])
      const node = yield* startNode(path.join(yield* temporaryDirectory, "n1"), bootstrap, { file })
      yield* node.serves
      const set = yield* runProgram(["set", "k", "v", "--endpoint", node.ready.http], { file })
      assert.strictEqual(set.status, 0, set.stderr)
      assert.include(yield* Effect.promise(async () => (await fetch(node.ready.http)).text()), "Sign in to distkv")
      yield* node.signal("SIGTERM")
      assert.strictEqual((yield* within("the node closes", closing, node.ended, node.stderr)).status, 0)
    }), 60_000)
})
