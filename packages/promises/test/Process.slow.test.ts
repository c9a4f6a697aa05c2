/** `npm run runtimes` runs the same program on Bun and Deno. */
import { execFile } from "node:child_process"
import * as path from "node:path"
import { promisify } from "node:util"
import { assert, it } from "vitest"
import { makeDirectory } from "./Stores.ts"

it("after close, nothing keeps the process alive", async () => {
  const args = [path.join(import.meta.dirname, "children/tour.ts"), makeDirectory()]
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 110_000 })
  assert.strictEqual(stdout, "ok\n")
})

it("neither does a handler that never ends", async () => {
  const program = `
    import { open } from ${JSON.stringify(new URL("../src/index.ts", import.meta.url).href)}
    const kv = await open({ memory: true, logLevel: "none" })
    await kv.queue("q").add(1)
    await new Promise((resolve) => kv.queue("q").work(() => new Promise(() => resolve())))
    await kv.close({ timeout: 100 })
    console.log("closed")`
  const args = ["--input-type=module", "--eval", program]
  assert.strictEqual((await promisify(execFile)(process.execPath, args, { timeout: 110_000 })).stdout, "closed\n")
})
