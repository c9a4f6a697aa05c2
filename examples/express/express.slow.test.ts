import { execFile } from "node:child_process"
import * as fs from "node:fs"
import * as os from "node:os"
import * as path from "node:path"
import { promisify } from "node:util"
import { assert, it, onTestFinished } from "vitest"

const read = (file: string): string => fs.readFileSync(path.join(import.meta.dirname, file), "utf8")

const run = (file: string, cwd?: string) =>
  promisify(execFile)(process.execPath, [path.join(import.meta.dirname, file)], { cwd, timeout: 170_000 })

it("the code of this folder imports no Effect", () => {
  assert.notMatch(read("tour.ts") + read("main.ts"), /from "(@?effect|distkv")/)
})

it("the tour prints its results, logs nothing, and ends by itself", async () => {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), "distkv-tour-"))
  onTestFinished(() => fs.rmSync(directory, { recursive: true, force: true }))
  const { stderr, stdout } = await run("tour.ts", directory)
  assert.strictEqual(stdout.replaceAll(/\p{Cc}\[\d+m/gu, ""), "hello\n[ 'flags/new' ]\n1\nno hello\n")
  assert.notInclude(stderr, "distkv")
})

it("three replicas share their prices, invoice numbers and reports, although one is killed", async () => {
  const { stderr, stdout } = await run("demo.ts")
  assert.strictEqual(stdout, read("output.txt"), stderr)
})
