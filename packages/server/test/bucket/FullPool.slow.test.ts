import { readOutput, system } from "@distkv/harness"
import { expect, it, onTestFinished } from "@effect/vitest"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"

// fails-with: bucket-waits-in-the-pool
it.skipIf(process.platform === "win32")("a bucket on S3 works while the host keeps libuv's pool full", async () => {
  const folder = mkdtempSync(join(tmpdir(), "distkv-pool-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  system("mkfifo", join(folder, "fifo"))
  const command = [process.execPath, join(import.meta.dirname, "withFullPool.ts"), join(folder, "fifo")] as const
  const output = await readOutput(command, { env: { ...process.env, UV_THREADPOOL_SIZE: "1" }, timeout: 50_000 })
  expect(output).toBe("true,false,7,a,,")
})
