import { execFile } from "node:child_process"
import { join } from "node:path"
import { promisify } from "node:util"
import { assert, it } from "vitest"
import { makeDirectory } from "../Stores.ts"

it("workers of node:cluster share none of their nodes' ports", async () => {
  const args = [join(import.meta.dirname, "../children/workers.ts"), makeDirectory()]
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 110_000 })
  assert.strictEqual(new Set(JSON.parse(stdout)).size, 4, stdout)
})
