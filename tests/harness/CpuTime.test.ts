import { type ChildProcess, spawn } from "node:child_process"
import { once } from "node:events"
import { afterEach, assert, beforeEach, describe, it } from "vitest"
import { cpuMicros } from "./CpuTime.ts"

/** "start" begins a thread that takes 200 ms of CPU time and then waits, and "end" ends it. */
const program = `
  const { once } = require("node:events")
  const { Worker } = require("node:worker_threads")
  const busy = \`const began = process.cpuUsage()
    while (process.cpuUsage(began).user < 200_000);
    require("node:worker_threads").parentPort.on("message", () => {}).postMessage("done")\`
  let worker
  process.on("message", async (order) => {
    if (order === "start") await once(worker = new Worker(busy, { eval: true }), "message")
    if (order === "end") await worker.terminate()
    const { system, user } = process.cpuUsage()
    process.send(system + user)
  })`

describe.runIf(process.platform === "linux")("cpuMicros", { timeout: 300_000 }, () => {
  let child: ChildProcess
  beforeEach(() => void (child = spawn(process.execPath, ["-e", program], { stdio: ["ignore", 1, 2, "ipc"] })))
  afterEach(async () => {
    if (child.kill("SIGKILL")) await once(child, "exit")
  })

  /** Returns the CPU time that the process itself reports afterwards. */
  const ask = async (order: "start" | "end" | "report"): Promise<number> => {
    child.send(order)
    return (await once(child, "message"))[0]
  }

  it("counts a thread that began and ended between two readings", async () => {
    await ask("start")
    const before = await ask("end")
    const read = cpuMicros(child.pid!)
    assert.isAtLeast(read, before - 20_000)
    // The process reports whole microseconds.
    assert.isAtMost(read, await ask("report") + 2)
  })

  it("does not go down when a thread ends, and counts that thread once", async () => {
    await ask("start")
    const before = cpuMicros(child.pid!)
    await ask("end")
    assert.isAtLeast(cpuMicros(child.pid!), before)
    assert.isAtMost(cpuMicros(child.pid!), await ask("report") + 2)
  })
})
