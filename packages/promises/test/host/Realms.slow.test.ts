import { execFile } from "node:child_process"
import { join } from "node:path"
import { promisify } from "node:util"
import { assert, it } from "vitest"
import { makeDirectory } from "../Stores.ts"

it("every kind of store works in a context of its own, as under Jest", async () => {
  const flags = ["--experimental-vm-modules", "--experimental-import-meta-resolve"]
  const programs = ["realm.ts", "foreign.ts"].map((name) => join(import.meta.dirname, "../children", name))
  const args = [...flags, ...programs, makeDirectory()]
  assert.strictEqual((await promisify(execFile)(process.execPath, args, { timeout: 110_000 })).stdout, "ok\n")
})
