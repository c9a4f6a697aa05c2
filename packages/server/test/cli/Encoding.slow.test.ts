import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { spawnSync } from "node:child_process"
import * as fs from "node:fs"
import * as path from "node:path"
import { programFile, temporaryDirectory } from "../process/TestNode.ts"

/** Runs a line of the shell, the only way to hand over bytes that are no text; `distkv` in it is the program. */
const shell = (line: string, cwd: string) => {
  const call = `node=$0; program=$1; distkv() { "$node" "$program" "$@"; }; ${line}`
  const { status, stderr, stdout } = spawnSync("sh", ["-c", call, process.execPath, programFile], {
    cwd,
    encoding: "utf8",
    env: { ...process.env, DISTKV_ENDPOINT: "http://127.0.0.1:1" }
  })
  return { status, stderr, stdout }
}

// Only Linux shows what a process was started with.
describe.runIf(process.platform === "linux")("text that is not UTF-8", () => {
  it.effect("is refused in arguments, with status 2 and before anything is done", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      for (
        const line of [
          "distkv set \"$(printf 'k\\374')\" 1",
          "distkv set k \"$(printf '\\377\\376A')\"",
          "distkv init --data-dir \"$(printf 'd\\344')\"",
          "distkv start --data-dir \"$(printf 'd\\344')\""
        ]
      ) {
        const { status, stderr, stdout } = shell(line, dir)
        assert.deepStrictEqual([line, status, stdout], [line, 2, ""])
        assert.match(stderr, /^distkv: argument \d, ".*", is not UTF-8\n$/u)
      }
      assert.deepStrictEqual(fs.readdirSync(dir), [])
      const { stderr } = shell("distkv --json get \"$(printf 'k\\374')\"", dir)
      assert.deepStrictEqual(JSON.parse(stderr), {
        code: "Usage",
        message: 'argument 3, "k\ufffd", is not UTF-8',
        applied: "no"
      })
    }))

  it.effect("is refused in variables, and as the directory that relative names begin from", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      const variable = shell("DISTKV_DATA_DIR=\"$(printf 'd\\344')\" distkv init", dir)
      assert.deepStrictEqual(variable.status, 2)
      assert.include(variable.stderr, "the variable DISTKV_DATA_DIR is not UTF-8")
      const folder = shell('d=$(printf \'d\\344\'); mkdir "$d"; cd "$d"; distkv init', dir)
      assert.deepStrictEqual(folder.status, 2)
      assert.include(folder.stderr, "current directory")
    }))

  it.effect("is not what was typed as U+FFFD", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      const { status, stdout } = shell("distkv init --data-dir 'd\ufffd' --json", dir)
      assert.strictEqual(status, 0)
      assert.strictEqual(JSON.parse(stdout).file, path.join("d\ufffd", "id_ed25519"))
      assert.deepStrictEqual(fs.readdirSync(dir), ["d\ufffd"])
    }))
})
