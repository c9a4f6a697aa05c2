/** Opens, uses and closes a node while libuv's pool is full, and prints "ok". `npm run chaos -- host` tries more. */
import assert from "node:assert/strict"
import { execFileSync } from "node:child_process"
import * as fs from "node:fs"
import { resolve } from "node:path"
import { open } from "../../src/index.ts"

const pipe = resolve("pipe")
execFileSync("mkfifo", [pipe], { stdio: "pipe" })
for (let i = 0; i < 8; i++) fs.open(pipe, "r", () => undefined)
let isFull = true
fs.stat(pipe, () => isFull = false)
process.on("uncaughtExceptionMonitor", (error) => fs.writeSync(1, String(error.stack)))
// Node waits for its pool before it exits.
process.on("exit", () => fs.openSync(pipe, "r+"))

try {
  fs.writeFileSync("secret", "s".repeat(32))
  const kv = await open({
    dataDir: "data",
    thread: process.argv[2] === "thread",
    secretFile: "secret",
    bootstrap: true,
    raft: { host: "localhost", port: 0 },
    http: { host: "localhost", port: 0 },
    logLevel: "info",
    settings: { checkpointBytes: 65_536, limits: { logEntries: 5 } },
    storage: { segmentBytes: 65_536 }
  })
  for (let i = 0; i < 50; i++) await kv.set(`key ${i}`, new Uint8Array(20_000))
  if (process.platform === "linux") {
    assert.doesNotMatch(String(execFileSync("ls", ["-l", "/proc/self/fd/"], { stdio: "pipe" })), /\.mdb/)
  }
  await kv.close()
  assert(fs.statSync("data/state.mdb").size > 500_000 && isFull)
  process.stdout.write("ok\n")
} catch (error) {
  process.stdout.write(String(error))
} finally {
  fs.openSync(pipe, "r+")
}
