/** With `ephemeral` and a bucket, a kill loses nothing that was acknowledged (I311). */
import { end, spawnChild } from "@distkv/harness"
import { once } from "node:events"
import { mkdirSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { text } from "node:stream/consumers"
import { pathToFileURL } from "node:url"
import { assert, it, onTestFinished } from "vitest"

it.each(["Promises", "Effect"])("the successor of a killed replica has its writes and its lock: %s", async (api) => {
  const folder = mkdtempSync(join(tmpdir(), "distkv-killed-"))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const bucket = join(folder, "bucket")
  mkdirSync(bucket)
  const run = async (name: string): Promise<unknown> => {
    const program = join(import.meta.dirname, "children", `killedWith${api}.ts`)
    const child = spawnChild([process.execPath, program, join(folder, name), pathToFileURL(bucket).href], {
      stdio: "pipe"
    })
    onTestFinished(() => end(child))
    const [output, errors] = await Promise.all([text(child.stdout!), text(child.stderr!), once(child, "exit")])
    // Effect's log precedes it.
    const report = /^\{"found".*?\}/m.exec(output)?.[0]
    assert.isDefined(report, output + errors)
    return JSON.parse(report)
  }
  assert.deepStrictEqual(await run("first"), { found: 0, isGranted: true })
  assert.deepStrictEqual(await run("second"), { found: 20, isGranted: false })
}, 120_000)
