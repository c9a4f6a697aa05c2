// `npm test`: runs all required checks, cheapest first, and stops at the first failure.
//
//   node scripts/check.mjs [--only a,b | --no-tests] [arguments for vitest …]
//
// If DISTKV_TEST_REPORT names a file, vitest also writes its results there as JSON.
import { spawn, spawnSync } from "node:child_process"
import { dirname, join } from "node:path"
import { performance } from "node:perf_hooks"
import { fileURLToPath } from "node:url"
import { endWithUsage } from "./arguments.mjs"

const root = join(dirname(fileURLToPath(import.meta.url)), "..")

/**
 * @typedef {object} Stage
 * @property {string} name
 * @property {string} finds The meaning of a failure.
 * @property {ReadonlyArray<string>} command
 * @property {boolean} [live] Shows the output while the stage runs, not only after a failure.
 */

/** @param {ReadonlyArray<string>} args */
const vitest = (args) => {
  const report = process.env["DISTKV_TEST_REPORT"]
  const json = report === undefined ? [] : ["--reporter=default", "--reporter=json", `--outputFile.json=${report}`]
  return ["vitest", "run", "--config", "vitest.workspace.ts", ...json, ...args]
}

/**
 * @param {ReadonlyArray<string>} vitestArgs
 * @returns {ReadonlyArray<Stage>}
 */
const stages = (vitestArgs) => [
  { name: "types", finds: "there are type errors", command: ["tsc", "-b", "--pretty"] },
  {
    name: "effects",
    finds: "an Effect is created but never run, or lacks a service",
    command: ["effect-tsgo", "diagnostics", "--severity", "error", "--project", "tsconfig.json"]
  },
  { name: "lint", finds: "a rule of .oxlintrc.json is broken", command: ["oxlint", "--type-aware", "--deny-warnings"] },
  { name: "tidy", finds: "a rule of scripts/tidy.mjs is broken", command: ["node", "scripts/tidy.mjs"] },
  {
    name: "format",
    finds: "files are not formatted: run `npm run fix`",
    command: ["dprint", "check", "--list-different"]
  },
  { name: "unused", finds: "an export, dependency or file is unused", command: ["knip"] },
  {
    name: "scenarios",
    finds: "a scenario has neither a test nor a reason, or a mutant does not fit the source",
    command: ["node", "scripts/scenarios.mjs", "--check"]
  },
  // After a change of the sources, the tests' processes would run from them, and start three times as slowly.
  { name: "bundle", finds: "the program cannot be bundled", command: ["node", "scripts/bundle.mjs"] },
  { name: "tests", finds: "a test failed", command: vitest(vitestArgs), live: true }
]

/**
 * Returns the exit status, and the output unless it was shown live.
 * @param {ReadonlyArray<string>} command
 * @param {boolean} live
 * @returns {Promise<{ status: number, output: string }>}
 */
const run = ([name = "", ...args], live) =>
  new Promise((resolve) => {
    const child = spawn(name, args, {
      cwd: root,
      stdio: ["ignore", live ? "inherit" : "pipe", live ? "inherit" : "pipe"]
    })
    let output = ""
    for (const stream of [child.stdout, child.stderr]) stream?.setEncoding("utf8").on("data", (text) => output += text)
    child.on("error", (error) => resolve({ status: 127, output: `${name}: ${error.message}\n` }))
    child.on("close", (code, signal) => resolve({ status: code ?? 1, output: output + (signal ?? "") }))
  })

/** @param {Stage} stage */
const passes = async ({ command, finds, live = false, name }) => {
  const began = performance.now()
  if (live) console.log(`\n── ${name}`)
  const { output, status } = await run(command, live)
  const seconds = ((performance.now() - began) / 1000).toFixed(1)
  if (status === 0) {
    console.log(`✓ ${name} (${seconds} s)`)
    return true
  }
  if (output !== "") console.log(output.trimEnd())
  console.error(`\n✗ ${name} (${seconds} s): ${finds}`)
  return false
}

/** This script's options come first. The rest is passed to vitest unchanged. */
const [first, second, ...others] = process.argv.slice(2)
const only = first === "--only" ? (second ?? "").split(",") : undefined
const vitestArgs = only === undefined ? process.argv.slice(first === "--no-tests" ? 3 : 2) : others
const all = stages(vitestArgs)
const chosen = only === undefined
  ? all.filter(({ name }) => first !== "--no-tests" || !["scenarios", "bundle", "tests"].includes(name))
  : all.filter(({ name }) => only.includes(name))
const usage =
  "npm test -- [--only a,b | --no-tests] [arguments of vitest …], or one of npm run verify, types, lint, format"
if (process.argv.includes("--help")) endWithUsage(usage)
if (only !== undefined && chosen.length !== only.length) {
  endWithUsage(usage, `the stages are ${all.map(({ name }) => name).join(", ")}`)
}
const [stray] = vitestArgs
if (stray !== undefined && !chosen.some(({ live }) => live)) {
  endWithUsage(usage, `${stray} is for the tests, which do not run`)
}

const began = performance.now()
for (const stage of chosen) {
  if (await passes(stage)) continue
  const left = chosen.slice(chosen.indexOf(stage) + 1).map(({ name }) => name)
  if (left.length > 0) console.error(`  not run: ${left.join(", ")}`)
  process.exit(1)
}
if (chosen.some(({ name }) => name === "tests") && spawnSync("promtool", ["--version"]).status !== 0) {
  console.log(
    "\nSkipped, because promtool is not on the PATH: the lint of /metrics, the tests of the alert rules, and the " +
      "syntax of the Grafana board's queries. promtool comes with Prometheus; `bash .ci/run` fetches it."
  )
}
console.log(
  `\nPassed: ${chosen.map(({ name }) => name).join(", ")} (${((performance.now() - began) / 1000).toFixed(0)} s)`
)
