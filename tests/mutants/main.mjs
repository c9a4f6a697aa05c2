#!/usr/bin/env node
// Applies each mutant to a copy of the sources, and reports which invariant or test catches it:
//
//   npm run mutants -- [--only id,id] [--seeds N] [--workers N] [--results FILE]
//   npm run mutants -- --fit
//
// The mutants, and what must catch each, are in tests/mutants/bugs; those that only scenarios catch are left to
// `npm run scenarios -- --prove`. The exit status is 1 if a mutant is not caught within the seeds, or no longer fits
// the source; `--fit` checks only that all fit. With a results file a later call continues: it skips the mutants that
// were caught, and runs only the remaining seeds of the others.
import { execFile } from "node:child_process"
import { globSync, readFileSync, rmSync } from "node:fs"
import { cp, mkdtemp, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises"
import { availableParallelism, constants, tmpdir } from "node:os"
import { dirname, join, relative } from "node:path"
import { performance } from "node:perf_hooks"
import { fileURLToPath, pathToFileURL } from "node:url"
import { promisify } from "node:util"
import { Worker } from "node:worker_threads"
import { endWithUsage, parseNumber, readArguments } from "../../scripts/arguments.mjs"
import { Findings } from "./findings.mjs"
import { isTried, mutate, readMutants } from "./list.mjs"

/** @typedef {import("./list.mjs").Mutant} Mutant */
/**
 * @typedef {object} Verdict
 * @property {Mutant} mutant
 * @property {string | null} by The invariant or test that caught it; null if none did.
 * @property {number} seeds The number of seeds that it took; 0 for a test.
 * @property {string} detail
 */

const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..")
/** A seed that takes more CPU time than this is stuck. On a busy machine, the clock would blame healthy seeds. */
const stuckAfterMs = 120_000
/** Limits each run to 12 s of faults, the phase in which bugs show. */
const tail = ".d12000"

const usage = "npm run mutants -- [--only id,id] [--seeds N] [--workers N] [--results FILE] | --fit"
const options = readArguments(usage, {
  only: { type: "string" },
  seeds: { type: "string", default: "500" },
  workers: { type: "string" },
  results: { type: "string" },
  fit: { type: "boolean", default: false }
})
const maxSeeds = parseNumber(usage, "seeds", options.seeds)
const workers = options.workers === undefined
  ? availableParallelism()
  : Math.max(1, parseNumber(usage, "workers", options.workers))

/** The changed files of a mutant; throws if it does not fit the source. @param {Mutant} mutant */
const applyMutant = (mutant) => mutate(mutant, (path) => readFileSync(join(root, path), "utf8"))

/** @param {Mutant} mutant */
const findMisfit = (mutant) => {
  try {
    applyMutant(mutant)
    return []
  } catch (error) {
    return [/** @type {Error} */ (error).message]
  }
}

/** Holds a copy for each worker, and the compiled code. It is removed however the process ends. */
const scratch = await mkdtemp(join(tmpdir(), "distkv-mutant-"))
process.once("exit", () => rmSync(scratch, { recursive: true, force: true, maxRetries: 10 }))
// Node keeps compiled code by path and content. So each worker compiles only the files that its mutant changes.
process.env["NODE_COMPILE_CACHE"] = join(scratch, "compiled")
for (const signal of /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"])) {
  process.once(signal, () => process.exit(128 + constants.signals[signal]))
}

/** Makes a worker's copy of the packages. It serves all its mutants, since copying takes as long as a test. */
const copySources = async (/** @type {string} */ directory) => {
  // The links between packages are relative, so the copies use each other.
  const filter = (/** @type {string} */ path) => !/^(packages|tests)\/[\w-]+\/dist$/.test(relative(root, path))
  for (const name of ["packages", "tests/harness"]) {
    await cp(join(root, name), join(directory, name), { recursive: true, verbatimSymlinks: true, filter })
  }
  for (const name of await readdir(root)) {
    if (/^tsconfig.*\.json$/.test(name)) await cp(join(root, name), join(directory, name))
  }
  await symlink(join(root, "node_modules"), join(directory, "node_modules"))
}

/**
 * Removes a mutant from a copy, with the report and all that its tests have built from it.
 * @param {string} directory
 * @param {Iterable<string>} changed
 */
const restore = async (directory, changed) => {
  for (const path of changed) await cp(join(root, path), join(directory, path))
  const built = globSync(["report.json", "dist", "{packages,tests}/*/dist"], { cwd: directory })
  for (const path of built) await rm(join(directory, path), { recursive: true, force: true })
}

/**
 * @param {Mutant} mutant
 * @param {string} directory
 * @param {number} done The number of seeds that earlier calls tried without success.
 * @param {number} last The last seed to try.
 * @returns {Promise<Verdict>}
 */
const simulate = (mutant, directory, done, last = maxSeeds) =>
  new Promise((resolve) => {
    const entry = pathToFileURL(join(directory, "packages/simulator/src/index.ts")).href
    const worker = new Worker(new URL("./worker.mjs", import.meta.url), {
      workerData: { entry, from: done + 1, seeds: last - done, tail },
      // Most objects of a run die young.
      resourceLimits: { maxYoungGenerationSizeMb: 192 },
      stderr: true
    })
    let seeds = done
    const end = (/** @type {string | null} */ by, /** @type {string} */ detail) => {
      clearInterval(timer)
      void worker.terminate()
      resolve({ mutant, by, seeds, detail })
    }
    let began = { seeds, atMs: 0 }
    const checkProgress = (/** @type {NodeJS.CpuUsage} */ { system, user }) => {
      const atMs = (system + user) / 1000
      if (began.seeds !== seeds) began = { seeds, atMs }
      else if (atMs - began.atMs > stuckAfterMs) end("stuck", "a seed never ended")
    }
    // A worker that has just exited has no CPU time. Its exit gives the verdict.
    const timer = setInterval(() => void worker.cpuUsage().then(checkProgress, () => {}), 5000)
    worker.on("message", ({ token, violation }) => {
      seeds++
      if (violation !== null) end(violation.invariant, `${token}: ${violation.message.split("\n")[0]}`)
    })
    worker.on("error", (error) => end("defect", error.message))
    worker.on("exit", () => end(null, ""))
  })

/** The runs of the unchanged code, by seed. */
const controls = /** @type {Map<number, Promise<Verdict>>} */ (new Map())

/** Throws if the seed that caught a mutant fails without it too. @param {Verdict} verdict */
const confirm = async ({ by, mutant, seeds }) => {
  if (by === null) return
  // A seed that did not end is not counted.
  const seed = by === "stuck" || by === "defect" ? seeds + 1 : seeds
  const control = controls.get(seed) ?? simulate(mutant, root, seed - 1, seed)
  controls.set(seed, control)
  const found = await control
  if (found.by !== null) throw new Error(`${mutant.name}: the unchanged code fails too: ${found.by} ${found.detail}`)
}

const run = promisify(execFile)

/**
 * @param {Mutant} mutant
 * @param {string} directory
 * @param {string} file
 * @returns {Promise<Verdict>}
 */
const test = async (mutant, directory, file) => {
  const vitest = join(root, "node_modules/vitest/vitest.mjs")
  const output = join(directory, "report.json")
  const project = file.split("/", 2).join("/")
  const args = [
    vitest,
    "run",
    "--root",
    join(directory, project),
    // One failure is enough, and a later test may wait forever.
    "--bail=1",
    "--reporter=json",
    `--outputFile=${output}`,
    file.slice(project.length + 1)
  ]
  // A failing test is the expected result. Other failures show in the report, or leave none.
  await run(process.execPath, args, { cwd: root, maxBuffer: 1 << 28, timeout: 600_000 }).catch(() => {})
  const report = JSON.parse(await readFile(output, "utf8"))
  /** @type {ReadonlyArray<{ status: string, fullName: string, failureMessages: ReadonlyArray<string | null> }>} */
  const tests = report.testResults.flatMap((/** @type {{ assertionResults: object }} */ each) => each.assertionResults)
  if (tests.length === 0) throw new Error(`${mutant.name}: ${file} has no tests`)
  const failed = tests.find(({ status }) => status === "failed")
  if (failed === undefined) return { mutant, by: null, seeds: 0, detail: "" }
  // The message shows whether the test failed because of the mutant. A test that fails with a value has none.
  const message = failed.failureMessages[0] ?? "it failed with a value that is no error"
  return { mutant, by: file, seeds: 0, detail: `${failed.fullName}: ${message.split("\n")[0]}` }
}

/**
 * @param {Mutant} mutant
 * @param {string} directory
 */
const judge = async (mutant, directory) => {
  const known = findings.of(mutant)
  if (known !== null && (known.by !== null || known.seeds >= maxSeeds)) return { mutant, ...known }
  const changed = applyMutant(mutant)
  try {
    for (const [path, source] of changed) await writeFile(join(directory, path), source)
    const [file] = mutant.fails
    const verdict = file === undefined
      ? await simulate(mutant, directory, known?.seeds ?? 0)
      : await test(mutant, directory, file)
    if (file === undefined) await confirm(verdict)
    findings.add(mutant, verdict)
    return verdict
  } finally {
    await restore(directory, changed.keys())
  }
}

/** @param {Mutant} mutant */
const expected = ({ breaks, fails }) => [...breaks, ...fails]

const findings = new Findings(options.results)

/** @param {Verdict} verdict */
const isNamed = ({ by, mutant }) => by !== null && expected(mutant).includes(by)

/** @param {ReadonlyArray<Verdict>} verdicts */
const summary = (verdicts) => {
  const caught = verdicts.filter(({ by }) => by !== null)
  const counts = caught.filter(({ seeds }) => seeds > 0).map(({ seeds }) => seeds).sort((a, b) => a - b)
  const median = counts[Math.floor(counts.length / 2)] ?? 0
  return `${caught.length} of ${verdicts.length} mutants caught, ${caught.filter(isNamed).length} as ` +
    `expected; by simulation after ${median} seeds at the median, ${counts.at(-1) ?? 0} at most`
}

const mutants = readMutants()
const chosen = options.only?.split(",").map((name) => {
  const mutant = mutants.get(name) ?? endWithUsage(usage, `there is no mutant ${name}`)
  if (options.fit || isTried(mutant)) return mutant
  return endWithUsage(usage, `only scenarios catch ${name}: npm run scenarios -- --prove ${name}`)
}) ?? [...mutants.values()]
const began = performance.now()
const misfits = chosen.flatMap(findMisfit)
for (const text of misfits) console.error(text)
if (options.fit || misfits.length > 0) process.exit(misfits.length > 0 ? 1 : 0)
/** @type {Array<Verdict>} */
const verdicts = []
/** @type {Array<string>} */
const broken = []
const queue = chosen.filter(isTried).values()
await Promise.all(Array.from({ length: workers }, async (_, worker) => {
  const directory = join(scratch, String(worker))
  await copySources(directory)
  for (const mutant of queue) {
    try {
      const verdict = await judge(mutant, directory)
      verdicts.push(verdict)
      const mark = verdict.by === null ? "✗" : isNamed(verdict) ? "✓" : "~"
      console.log(
        `${mark} ${mutant.name}: ${verdict.by ?? "not caught"} ` +
          `(expected ${expected(mutant).join(", ")})` +
          `${verdict.seeds > 0 ? ` after ${verdict.seeds} seeds` : ""} ${verdict.detail.slice(0, 320)}`
      )
      if (!isNamed(verdict)) console.log(`  ${mutant.says}`)
    } catch (error) {
      broken.push(mutant.name)
      console.error(`✗ ${/** @type {Error} */ (error).stack}`)
    }
  }
}))
console.log(`${summary(verdicts)} (${((performance.now() - began) / 1000).toFixed(0)} s)`)
process.exitCode = broken.length === 0 && verdicts.every(({ by }) => by !== null) ? 0 : 1
