// `npm test`: runs the static checks and the first tier of tests in rounds, and stops after a round with a failure.
//
//   node scripts/check.mjs [--slow | --full | --only a,b | --no-tests] [arguments for vitest …]
//
// `--slow` runs only the second tier: the two slowest static checks, and the files named *.slow.test.ts. `--only tests`
// chooses from all files. `--full` does too, and sets DISTKV_TESTS=full for the extended tests of the queue.
// If DISTKV_TEST_REPORT names a file, vitest also writes its results there as JSON.
import { spawn } from "node:child_process"
import { dirname, join } from "node:path"
import { performance } from "node:perf_hooks"
import { fileURLToPath } from "node:url"
import { endWithUsage } from "./arguments.mjs"
import { toCommandLine } from "./commandLine.mjs"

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
  const json = report === undefined ? [] : ["--reporter=json", `--outputFile.json=${report}`]
  const reporters = ["default", "./scripts/slowest.mjs", "./scripts/skipped.mjs"].map((name) => `--reporter=${name}`)
  return ["vitest", "run", "--config", "vitest.workspace.ts", "--includeTaskLocation", ...reporters, ...json, ...args]
}

/**
 * The stages of a round run at the same time, since none of them keeps two cores busy.
 * @param {ReadonlyArray<string>} vitestArgs
 * @returns {ReadonlyArray<ReadonlyArray<Stage>>}
 */
const listRounds = (vitestArgs) => [
  [
    { name: "types", finds: "there are type errors", command: ["tsc", "-b", "--pretty"] },
    { name: "lint", finds: "a rule of .oxlintrc.json is broken", command: ["oxlint", "--deny-warnings"] },
    { name: "tidy", finds: "a rule of scripts/tidy.mjs is broken", command: ["node", "scripts/tidy.mjs"] },
    {
      name: "format",
      finds: "files are not formatted: run `npm run fix`",
      command: ["dprint", "check", "--list-different"]
    },
    {
      name: "reference",
      finds: "the reference is out of date: run `npm run reference`",
      command: ["node", "scripts/reference/generate.ts", "--check"]
    },
    { name: "unused", finds: "an export, dependency or file is unused", command: ["knip"] },
    {
      name: "scenarios",
      finds: "a scenario has neither a test nor a reason, or a mutant does not fit the source",
      command: ["node", "tests/simulation/scenarios/main.mjs", "--check"]
    }
  ],
  [
    {
      name: "effects",
      finds: "an Effect is created but never run, or lacks a service",
      command: ["effect-tsgo", "diagnostics", "--severity", "error", "--project", "tsconfig.json"]
    },
    {
      name: "typed-lint",
      finds: "a rule of .oxlintrc.json that needs types is broken",
      command: ["oxlint", "--type-aware", "--deny-warnings"]
    },
    // After a change of the sources, the tests' processes would run from them, and start three times as slowly.
    { name: "bundle", finds: "the program cannot be bundled", command: ["node", "scripts/bundle.mjs"] },
    { name: "build", finds: "the library cannot be bundled", command: ["node", "scripts/testBuild.mjs"] }
  ],
  [{ name: "tests", finds: "a test failed", command: vitest(vitestArgs), live: true }]
]

/**
 * Returns the exit status, and the output unless it was shown live.
 * @param {ReadonlyArray<string>} command
 * @param {boolean} live
 * @returns {Promise<{ status: number, output: string }>}
 */
const run = (command, live) =>
  new Promise((resolve) => {
    const { args, file, shell } = toCommandLine(command)
    const child = spawn(file, args, {
      shell,
      cwd: root,
      stdio: ["ignore", live ? "inherit" : "pipe", live ? "inherit" : "pipe"]
    })
    let output = ""
    for (const stream of [child.stdout, child.stderr]) stream?.setEncoding("utf8").on("data", (text) => output += text)
    child.on("error", (error) => resolve({ status: 127, output: `${file}: ${error.message}\n` }))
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
const [first = "", second = ""] = process.argv.slice(2)
const mode = ["--slow", "--full", "--only", "--no-tests"].includes(first) ? first : null
const slowChecks = ["effects", "typed-lint"]
const builtTests = ["bundle", "build", "tests"]
const stagesOfModes = { "--only": second.split(","), "--slow": [...slowChecks, ...builtTests], "--full": builtTests }
const only = new Map(Object.entries(stagesOfModes)).get(first)
const leftOut = mode === null ? slowChecks : mode === "--no-tests" ? ["scenarios", ...builtTests] : []
const vitestArgs = process.argv.slice(mode === null ? 2 : mode === "--only" ? 4 : 3)
const otherTier = mode === null ? "**/*.{slow,long}.test.*" : mode === "--slow" ? "**/!(*.slow).test.*" : null
if (mode === "--full") process.env["DISTKV_TESTS"] = "full"
const rounds = listRounds([...otherTier === null ? [] : [`--exclude=${otherTier}`], ...vitestArgs])
const all = rounds.flat()
const chosen = all.filter(({ name }) => only?.includes(name) ?? !leftOut.includes(name))
const usage = "npm test -- [--full | --only a,b | --no-tests] [arguments of vitest …], " +
  "or one of npm run test:slow, test:full, verify"
if (process.argv.includes("--help")) endWithUsage(usage)
if (only !== undefined && chosen.length !== only.length) {
  endWithUsage(usage, `the stages are ${all.map(({ name }) => name).join(", ")}`)
}
const [stray] = vitestArgs
if (stray !== undefined && !chosen.some(({ live }) => live)) {
  endWithUsage(usage, `${stray} is for the tests, which do not run`)
}

// The tests use a build only if this run makes it.
if (chosen.some(({ name }) => name === "build")) process.env["TEST_BUILD"] = join(root, "tests", "dist", "distkv")
else delete process.env["TEST_BUILD"]

const began = performance.now()
for (const [i, round] of rounds.entries()) {
  const results = await Promise.all(round.filter((stage) => chosen.includes(stage)).map(passes))
  if (results.every(Boolean)) continue
  const left = rounds.slice(i + 1).flat().filter((stage) => chosen.includes(stage)).map(({ name }) => name)
  if (left.length > 0) console.error(`  not run: ${left.join(", ")}`)
  process.exit(1)
}
console.log(
  `\nPassed: ${chosen.map(({ name }) => name).join(", ")} (${((performance.now() - began) / 1000).toFixed(0)} s)`
)
