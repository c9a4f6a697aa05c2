#!/usr/bin/env node
// `npm run mutants`: applies each mutant of tests/mutants/bugs to a copy of the tree, and runs what must catch it.
import { cacheFolder, describeUnknownRevision, findCommit, repository, system } from "@distkv/harness"
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs"
import { availableParallelism } from "node:os"
import { join } from "node:path"
import { endWithUsage, parseNumber, readArguments } from "../../scripts/arguments.mjs"
import { findPlays } from "../simulation/scenarios/tests.mjs"
import { Judge } from "./Judge.ts"
import { escapePattern, mutate, readMutants } from "./list.mjs"
import { TreeCopy } from "./TreeCopy.ts"

/** @import { Check } from "./Checks.ts" */
/** @import { Mutant } from "./list.mjs" */

const usage = `npm run mutants -- [--only NAME,NAME] [--changed [--since COMMIT]] [options]

  --only       these mutants, or those of these files of tests/mutants/bugs, such as elections
  --changed    those whose source, test or file of mutants differs from --since (default: HEAD)
  --controls   only run their test files and scripts, without a mutant
  --seeds N    the most simulations for one mutant (default 500)
  --timeout S  the limit of a run without a mutant, in seconds (default 900)
  --workers N  default: one for each core`

const options = readArguments(usage, {
  only: { type: "string" },
  changed: { type: "boolean", default: false },
  since: { type: "string", default: "HEAD" },
  controls: { type: "boolean", default: false },
  seeds: { type: "string", default: "500" },
  timeout: { type: "string", default: "900" },
  workers: { type: "string", default: String(availableParallelism()) }
})
const maxSeeds = parseNumber(usage, "seeds", options.seeds)
const limitMs = 1000 * parseNumber(usage, "timeout", options.timeout)
const workers = Math.max(1, parseNumber(usage, "workers", options.workers))
const plays = findPlays(repository)

/** Each of them must catch the mutant. @param {Mutant} mutant @returns {ReadonlyArray<Check>} */
const listChecks = ({ breaks, fails, name }) => [
  ...plays.filter(({ failsWith }) => failsWith.includes(name)).map(/** @returns {Check} */ (play) => {
    // The parts of a test's name that are computed at run time match anything.
    const pattern = escapePattern(play.name).replace(/^$|\\\$\\\{.*?\\\}|\\\$\w+|%[sdifjo#]/g, ".*")
    return play.kind === "script" ? { kind: "script", path: play.path } : { kind: "tests", path: play.path, pattern }
  }),
  ...fails.map((path) => /** @type {const} */ ({ kind: "tests", path })),
  ...breaks.length > 0 ? [/** @type {const} */ ({ kind: "seeds", from: 1, count: maxSeeds })] : []
]

/** @param {Mutant} mutant */
const listTestFiles = (mutant) => listChecks(mutant).flatMap((check) => "path" in check ? check.path : [])

const chooseMutants = () => {
  const all = [...readMutants().values()]
  const named = options.only?.split(",").flatMap((word) => {
    const found = all.filter(({ name, subject }) => word === name || word === subject)
    return found.length > 0 ? found : endWithUsage(usage, `there is no mutant ${word}`)
  }) ?? all
  if (!options.changed) return named
  const commit = findCommit(options.since) ?? endWithUsage(usage, describeUnknownRevision(options.since))
  const changed = [["diff", "--name-only", commit], ["ls-files", "--others", "--exclude-standard"]]
    .flatMap((args) => system("git", "-C", repository, ...args).split("\n"))
  return named.filter((mutant) =>
    [`tests/mutants/bugs/${mutant.subject}.txt`, ...mutant.changes.map(({ path }) => path), ...listTestFiles(mutant)]
      .some((path) => changed.includes(path))
  )
}

const counts = { passed: 0, failed: 0 }

/** @param {boolean} isPassed @param {string} text */
const report = (isPassed, text) => {
  counts[isPassed ? "passed" : "failed"]++
  console.log(`${isPassed ? "✓" : "✗"} ${text.slice(0, 600)}`)
}

/** Has a file for each mutant, with the test or seed that caught it last. That only saves time. */
const killers = join(cacheFolder, "mutant-killers")

/** @param {Judge} judge @param {Mutant} mutant */
const tryMutant = async (judge, mutant) => {
  const applied = { changes: mutate(mutant, judge.copy.read), hangs: mutant.hangs.length > 0 }
  const file = join(killers, `${mutant.name}.json`)
  /** @type {Record<string, Check | undefined>} */
  const known = existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : {}
  const checks = listChecks(mutant)
  if (checks.length === 0) throw new Error(`no test or invariant is named to catch the mutant ${mutant.name}`)
  for (const check of checks) {
    const key = JSON.stringify(check)
    const { detail, killer, result } = await judge.judge(applied, check, known[key])
    known[key] = killer
    const expected = "path" in check ? check.path : mutant.breaks.join(", ")
    report(result === "caught", `${mutant.name}: ${result} (${expected}) ${detail}`)
  }
  mkdirSync(killers, { recursive: true })
  writeFileSync(`${file}.${process.pid}`, JSON.stringify(known))
  renameSync(`${file}.${process.pid}`, file)
}

/**
 * The canary only adds a comment to the files of a mutant, and faces its first check. If it does not survive, the
 * other verdicts cannot be trusted.
 * @param {Judge} judge
 * @param {Mutant} mutant
 */
const tryCanary = async (judge, mutant) => {
  const changes = new Map(mutant.changes.map(({ path }) => [path, `${judge.copy.read(path)}/* The canary. */\n`]))
  const check = listChecks(mutant).find(({ kind }) => kind !== "seeds") ?? { kind: "seeds", from: 1, count: 3 }
  const { detail, result } = await judge.judge({ changes, hangs: false }, check)
  report(result === "not caught", `the canary: ${result === "not caught" ? "survived" : `${result} ${detail}`}`)
}

/** @param {Judge} judge @param {string} path */
const tryControl = async (judge, path) => {
  const { detail, ms, result } = await judge.control({ kind: path.endsWith(".script") ? "script" : "tests", path })
  const text = result === "passed" ? `${(ms / 1000).toFixed(0)} s` : `broken: ${result}: ${detail}`
  report(result === "passed", `${path}: ${text}`)
}

const chosen = chooseMutants()
/** @type {ReadonlyArray<(judge: Judge) => Promise<void>>} */
const tasks = options.controls
  ? Array.from(new Set(chosen.flatMap(listTestFiles)), (path) => (judge) => tryControl(judge, path))
  : chosen.map((mutant, i) => async (judge) => {
    await tryMutant(judge, mutant)
    // It comes last, so that it also notices what earlier mutants have left in the copy.
    if (i > 0 && i === chosen.length - 1) await tryCanary(judge, mutant)
  })
const waiting = tasks.values()
await Promise.all(Array.from({ length: Math.min(workers, tasks.length) }, async () => {
  const judge = new Judge(new TreeCopy(repository), limitMs)
  for (const task of waiting) await task(judge).catch((error) => report(false, String(error)))
}))
console.log(`${chosen.length} mutants: ${counts.passed} passed, ${counts.failed} failed`)
process.exitCode = counts.failed === 0 ? 0 : 1
