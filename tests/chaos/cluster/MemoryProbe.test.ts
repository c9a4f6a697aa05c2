import { fork } from "node:child_process"
import { once } from "node:events"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it } from "vitest"

const MiB = 2 ** 20

/** A thread of a thread keeps 64 MiB and drops 256 MiB. Then it blocks, as a thread that waits for work may. */
const inner = `
  globalThis.kept = Buffer.alloc(${64 * MiB})
  Buffer.alloc(${256 * MiB})
  require("node:worker_threads").parentPort.postMessage("ready")
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)`
const nest = (source: string, report: string): string => `
  const { parentPort, Worker } = require("node:worker_threads")
  new Worker(${JSON.stringify(source)}, { eval: true, execArgv: [] }).on("message", (message) => ${report}(message))`

it("counts what threads keep, and not their garbage", async ({ onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), "distkv-probe-"))
  writeFileSync(join(folder, "main.cjs"), nest(nest(inner, "parentPort.postMessage"), "process.send"))
  const execArgv = ["--expose-gc", "--import", new URL("memory-probe.mjs", import.meta.url).href]
  const child = fork(join(folder, "main.cjs"), { execArgv })
  onTestFinished(() => {
    child.kill("SIGKILL")
    rmSync(folder, { recursive: true })
  })
  await once(child, "message")
  for (let round = 0; round < 2; round++) {
    child.send("memory")
    const [{ liveBytes }] = await once(child, "message")
    expect(liveBytes / MiB).toBeGreaterThan(64)
    expect(liveBytes / MiB).toBeLessThan(128)
  }
}, 60_000)
