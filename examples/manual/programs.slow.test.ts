/** Runs the manual's TypeScript examples in this process, and compares what they print with their comments. */
import { type DistKv, DistKvError, open } from "distkv/promises"
import * as fs from "node:fs"
import * as path from "node:path"
import { format } from "node:util"
import { afterAll, assert, it, onTestFinished, vi } from "vitest"
import { makeCompareAndSwap } from "./compareAndSwap.ts"
import { listPromised, makeProject, readPrograms, testedPages } from "./Pages.ts"

const project = makeProject()
afterAll(() => fs.rmSync(project, { recursive: true, force: true }))

const programs = testedPages.flatMap((page) => readPrograms(page).map((code, i) => [page, i + 1, code] as const))

const slipWarning = /a transaction |a write to the collection /

/** Returns what the program has printed, and the warnings about its transactions and lost fields. */
const runProgram = async (
  name: string,
  code: string
): Promise<Record<"printed" | "warnings", ReadonlyArray<string>>> => {
  const folder = fs.mkdtempSync(path.join(project, `${name}-`))
  const address = "http://127.0.0.1:11000"
  await using node = code.includes(address) ? await open({ dataDir: `${folder}/node`, http: { port: 0 } }) : null
  const file = path.join(folder, "example.ts")
  fs.writeFileSync(file, code.replaceAll(address, node?.url ?? "").replaceAll('"./data"', `"${folder}/data"`))

  const log = vi.spyOn(console, "log").mockReturnValue()
  const error = vi.spyOn(console, "error")
  const once = vi.spyOn(process, "once").mockReturnThis()
  onTestFinished(() => [log, error, once].forEach((spy) => spy.mockRestore()))
  await import(file)
  // An example that waits for a signal closes its store then.
  for (const [event, listener] of once.mock.calls) if (event === "SIGTERM") listener()
  const printed = log.mock.calls.map((values) => format(...values))
  // Effect's default logger uses `console.log`.
  const lines = [...printed, ...error.mock.calls.map((values) => format(...values))]
  return { printed, warnings: lines.filter((line) => slipWarning.test(line)) }
}

it.each(programs)("%s: program %i prints what its comments say", async (page, number, code) => {
  assert.deepStrictEqual(await runProgram(`${path.basename(page)}-${number}`, code), {
    printed: listPromised(code),
    warnings: []
  })
})

it("the warnings of a program with mistakes are noticed", async () => {
  const code = `import { open } from "distkv/promises"
    await using kv = await open({ memory: true })
    await kv.transaction((tx) => void tx.get("c/k"))`
  assert.match((await runProgram("mistakes", code)).warnings.join(), /read of "c\/k"/)
})

it.each(["request", "reply"])("the compare-and-swap gives the true answer if a %s is lost", async (lost) => {
  await using kv = await open({ memory: true })
  let calls = 0
  const set: DistKv["set"] = async (...args) => {
    if (++calls % 2 === 0) return await kv.set(...args)
    if (lost === "reply") await Promise.allSettled([kv.set(...args)])
    throw new DistKvError("no answer", { code: "OutcomeUnknown", applied: "unknown" })
  }
  const swap = await makeCompareAndSwap({ ...kv, set })
  assert.deepStrictEqual([await swap("owner", "ann", 0), await swap("owner", "bob", 0)], [true, false])
  const entry = await kv.get("owner")
  assert.deepStrictEqual([entry?.text(), entry?.version], ["ann", 1])
})
