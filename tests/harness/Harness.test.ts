import { execFileSync } from "node:child_process"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterEach, assert, beforeEach, describe, expect, it } from "vitest"
import { describeError, endAll, findCommit, launchNode, maximum, minimum, until, Violation } from "./index.ts"
import { drawPort } from "./Ports.ts"

const limitMs = 300_000

describe("minimum and maximum", () => {
  it("take more values than a call can have arguments", () => {
    const values = Array.from({ length: 500_000 }, (_, i) => i - 7)
    assert.deepStrictEqual([minimum(values), maximum(values)], [-7, 499_992])
  })
})

describe("until", () => {
  it("ends at once on a violation", async () => {
    await expect(until("x", limitMs, () => Promise.reject(new Violation("diverged")))).rejects.toThrow(/^diverged$/)
  })

  it("reports the stack of an error that it retried", async () => {
    const error = await until<string>("x", 50, () => Promise.reject(new TypeError("defect"))).catch(describeError)
    assert.match(error, /^not within 0.05 s: x\ncaused by TypeError: defect\n\s+at .*Harness\.test/)
  })
})

describe("launchNode", { timeout: limitMs }, () => {
  let directory = ""
  beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), "distkv-test-"))))
  afterEach(async () => {
    await endAll()
    rmSync(directory, { recursive: true })
  })
  const launch = (script: string) =>
    launchNode({ dataDir: join(directory, "n1"), flags: [], program: [process.execPath, "-e", script, "--"] }, limitMs)

  it("ignores an old ready file, and reports the status and output of a node that exits", async () => {
    writeFileSync(join(directory, "n1.ready.json"), JSON.stringify({ nodeId: "n1", pid: 1, raft: "", http: "" }))
    await expect(launch("console.error('no space'); process.exit(3)")).rejects.toThrow(/ended with 3.*\nno space/)
  })

  it("notices a node that a signal ended", async () => {
    await expect(launch("process.kill(process.pid, 'SIGKILL')")).rejects.toThrow(/ended with SIGKILL/)
  })
})

describe("drawPort", { timeout: limitMs }, () => {
  it.runIf(process.platform === "linux")("keeps a port from other processes while nothing listens on it", async () => {
    const script = `const { reservePort } = await import(${JSON.stringify(new URL("Ports.ts", import.meta.url))})
      process.stdout.write(String(await reservePort(${await drawPort()})))`
    assert.strictEqual(String(execFileSync(process.execPath, ["--input-type=module", "-e", script])), "false")
  })
})

describe("findCommit", () => {
  it("finds nothing for an unknown version or an option of git", () => {
    assert.deepStrictEqual(["0.0.0", "--all"].map(findCommit), [undefined, undefined])
  })
})
