/** A process whose last writes cannot reach its bucket does not end with status 0 (I233). */
import { spawnChild } from "@distkv/harness"
import { once } from "node:events"
import { mkdirSync } from "node:fs"
import { join } from "node:path"
import { text } from "node:stream/consumers"
import { pathToFileURL } from "node:url"
import { assert, it } from "vitest"
import { makeDirectory } from "../Stores.ts"

it.for(["exit", "close", "signal"])("the process ends with 1 after %s", async (how) => {
  const bucket = join(makeDirectory(), "bucket")
  mkdirSync(bucket)
  const program = join(import.meta.dirname, "../children/unsealed.ts")
  const child = spawnChild([process.execPath, program, how, makeDirectory(), pathToFileURL(bucket).href], {
    stdio: "pipe"
  })
  const [log, [status]] = await Promise.all([text(child.stderr!), once(child, "exit")])
  assert.strictEqual(status, 1, log)
  assert.include(log, "was not sealed")
  if (how === "close") assert.match(log, /DistKvError.*code: 'StorageFailed'/s)
})
