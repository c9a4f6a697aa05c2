import { spawn } from "node:child_process"
import { once } from "node:events"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { text } from "node:stream/consumers"
import { assert, it } from "vitest"
import { makeDirectory } from "./Stores.ts"

it.skipIf(process.platform === "win32").each(["plain", "thread"])(
  "a node works in a process with a full pool, a preload, and no reader of its errors (%s)",
  async (mode) => {
    const cwd = makeDirectory()
    writeFileSync(join(cwd, "preload.cjs"), `require("node:fs").writeSync(1, "preloaded\\n")`)
    const preload = "--require=./preload.cjs"
    const child = spawn(process.execPath, [preload, join(import.meta.dirname, "children/rude.ts"), mode], {
      cwd,
      // The node's own thread loads modules, and so keeps NODE_OPTIONS.
      env: { ...process.env, UV_THREADPOOL_SIZE: "4", NODE_OPTIONS: mode === "plain" ? preload : "" },
      timeout: 110_000,
      killSignal: "SIGKILL"
    })
    child.stderr.destroy()
    const [output] = await Promise.all([text(child.stdout), once(child, "close")])
    assert.deepStrictEqual([output, child.exitCode], ["preloaded\nok\n", 0])
  }
)
