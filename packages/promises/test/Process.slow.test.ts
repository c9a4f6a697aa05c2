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
