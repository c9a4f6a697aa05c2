/** Runs what can catch a mutant: tests, a scenario script, or simulations. */
import { type Command, runInGroup } from "@distkv/harness"
import { existsSync, readFileSync } from "node:fs"
import { basename, join } from "node:path"
import { pathToFileURL } from "node:url"
import { Worker } from "node:worker_threads"
import type { JsonTestResults } from "vitest/node"
import { escapePattern } from "./list.mjs"

export type Check =
  /** The tests of a file whose names match the pattern, or all. */
  | { readonly kind: "tests"; readonly path: string; readonly pattern?: string }
  | { readonly kind: "script"; readonly path: string }
  | { readonly kind: "seeds"; readonly from: number; readonly count: number }

export interface Outcome {
  /** With "not run", the code did not load, or all tests were skipped. */
  readonly result: "passed" | "failed" | "timeout" | "not run"
  readonly detail: string
  /** The single test or seed that did not pass. */
  readonly killer?: Check
}

/** A seed that takes more CPU time than this is stuck. On a busy machine, the clock would blame healthy seeds. */
const stuckAfterMs = 120_000

const runSeeds = (root: string, from: number, count: number): Promise<Outcome> =>
  new Promise((resolve) => {
    const worker = new Worker(new URL("./worker.mjs", import.meta.url), {
      workerData: { entry: pathToFileURL(join(root, "packages/simulator/src/internal.ts")).href, from, count },
      env: { ...process.env, NODE_COMPILE_CACHE: join(root, "compiled") },
      // Most objects of a run die young.
      resourceLimits: { maxYoungGenerationSizeMb: 192 }
    })
    let running: { readonly seed: number; beganMs?: number } | undefined
    const end = (result: Outcome["result"], detail: string): void => {
      clearInterval(timer)
      void worker.terminate()
      if (running === undefined) return resolve({ result: "not run", detail })
      const { seed } = running
      resolve({ result, detail: `seed ${seed}: ${detail}`, killer: { kind: "seeds", from: seed, count: 1 } })
    }
    const checkProgress = ({ system, user }: NodeJS.CpuUsage): void => {
      const nowMs = (system + user) / 1000
      if (running !== undefined && nowMs - (running.beganMs ??= nowMs) > stuckAfterMs) end("timeout", "it never ended")
    }
    // A worker that has just exited has no CPU time. Its exit gives the outcome.
    const timer = setInterval(() => void worker.cpuUsage().then(checkProgress, () => {}), 5000)
    worker.on("message", (message: { seed: number } | { failure: string }) => {
      if ("seed" in message) running = message
      else end("failed", message.failure)
    })
    worker.on("error", (error: Error) => end("not run", error.message))
    worker.on("exit", () => end("passed", "no invariant has broken up to it"))
  })

const runNode = async (root: string, args: Command, limitMs: number, build?: string): Promise<Outcome> => {
  const log = join(root, "report.log")
  const env = { NODE_COMPILE_CACHE: join(root, "compiled"), TEST_BUILD: build }
  const result = await runInGroup([process.execPath, ...args], { cwd: root, env, log, limitMs })
  if (result === "timeout") return { result, detail: `it did not end within ${Math.round(limitMs / 1000)} s` }
  return {
    result,
    detail: result === "passed" ? "" : /^.*(Error|Failed).*/m.exec(readFileSync(log, "utf8"))?.[0] ?? ""
  }
}

/** These files start many processes, so they get the builds that they have in the gate. */
const processTests = /^packages\/(server|promises)\/(.*\.(slow|long)|test\/process\/.*)\.test\.ts$/

const runTests = async (root: string, path: string, pattern: string, limitMs: number): Promise<Outcome> => {
  const build = processTests.test(path) ? join(root, "tests", "dist", "distkv") : undefined
  for (const script of build === undefined ? [] : ["scripts/bundle.mjs", "scripts/testBuild.mjs"]) {
    const { detail, result } = await runNode(root, [script], limitMs)
    if (result !== "passed") return { result: "not run", detail: `${script}: ${detail}` }
  }
  const report = join(root, "report.json")
  const project = path.startsWith("examples/") ? "examples" : path.split("/", 2).join("/")
  // One failure is enough, and a later test may wait forever.
  const flags = ["--bail=1", "--reporter=dot", "--reporter=json", `--outputFile.json=${report}`]
  const selection = [`--root=${join(root, project)}`, `--testNamePattern=${pattern}`, join(root, path)]
  const outcome = await runNode(root, ["node_modules/vitest/vitest.mjs", "run", ...flags, ...selection], limitMs, build)
  if (!existsSync(report)) return outcome.result === "timeout" ? outcome : { ...outcome, result: "not run" }
  const { testResults }: JsonTestResults = JSON.parse(readFileSync(report, "utf8"))
  const tests = testResults.flatMap(({ assertionResults }) => assertionResults)
  if (tests.length === 0 || (outcome.result === "passed" && tests.every(({ status }) => status !== "passed"))) {
    return { result: "not run", detail: outcome.detail || "all its tests were skipped" }
  }
  const failed = tests.find(({ status }) => status === "failed")
  const message = failed?.failureMessages?.[0]?.split("\n")[0] ?? outcome.detail
  const isTimeout = /\b(Test|Hook) timed out in \d+/.test(message)
  // A hook may have failed, or an error may have been left unhandled.
  if (failed === undefined) return isTimeout ? { ...outcome, result: "timeout" } : outcome
  return {
    result: isTimeout ? "timeout" : "failed",
    detail: `${failed.fullName}: ${message}`,
    killer: { kind: "tests", path, pattern: `${escapePattern(failed.title)}$` }
  }
}

export const runCheck = async (root: string, check: Check, limitMs: number): Promise<Outcome> => {
  if (check.kind === "seeds") return runSeeds(root, check.from, check.count)
  if (check.kind === "tests") return runTests(root, check.path, check.pattern ?? ".*", limitMs)
  // A changed trace alone is no catch.
  const args = ["packages/core/test/scripts/play.ts", "--untraced", `=${basename(check.path, ".script")}`] as const
  const outcome = await runNode(root, args, limitMs)
  return outcome.detail.includes("SyntaxError") ? { ...outcome, result: "not run" } : outcome
}
