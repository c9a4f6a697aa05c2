#!/usr/bin/env node
// The catalogue of scenarios, and the tests that cover them:
//
//   npm run scenarios                      prints the table of scenarios, tests, bugs and mutants
//   npm run scenarios -- --check           fails if a scenario has neither a test nor a reason, or a mutant does not
//                                          fit the source
//   npm run scenarios -- --traces [name …] runs scripts and rewrites their traces
import { spawnSync } from "node:child_process"
import { existsSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { endWithUsage } from "../../../scripts/arguments.mjs"
import { mutate, readMutants } from "../../mutants/list.mjs"
import { missingBugs } from "./bugs.mjs"
import { readCatalogue } from "./catalogue.mjs"
import { formatTable } from "./table.mjs"
import { findPlays } from "./tests.mjs"

const root = join(import.meta.dirname, "..", "..", "..")

/** @import { Mutant } from "../../mutants/list.mjs" */

/** The reasons why a mutant cannot be tried. @param {Mutant} mutant @returns {ReadonlyArray<string>} */
const findFlaws = (mutant) => {
  const { changes, fails, name } = mutant
  const found = fails.filter((path) => !existsSync(join(root, path))).map((path) => `the mutant ${name}: no ${path}`)
  if (mutant.breaks.length > 0 && !changes.every(({ path }) => /^packages\/(core|simulator)\/src\//.test(path))) {
    found.push(`the mutant ${name}: the simulation sees changes of the core and the simulator only`)
  }
  try {
    mutate(mutant, (path) => readFileSync(join(root, path), "utf8"))
  } catch (error) {
    found.push(String(error))
  }
  return found
}

/** The problems of the catalogue, its tests and the mutants. @returns {ReadonlyArray<string>} */
const findProblems = () => {
  const scenarios = readCatalogue().flatMap((chapter) => chapter.scenarios)
  const ids = new Set(scenarios.map(({ id }) => id))
  const mutants = readMutants()
  const plays = findPlays(root)
  const named = new Set(plays.flatMap(({ failsWith }) => failsWith))
  const found = missingBugs(plays, [...mutants.values()])
  for (const { absence, id, title } of scenarios) {
    const play = plays.find((one) => one.ids.includes(id))
    if (play === undefined && absence === null) {
      found.push(
        `the scenario ${id} (${title}) has no test, and tests/simulation/scenarios/catalogue.txt gives no reason`
      )
    }
    if (play !== undefined && absence !== null) {
      found.push(
        `the scenario ${id} has a test (${play.path}): remove its reason from tests/simulation/scenarios/catalogue.txt`
      )
    }
  }
  for (const { failsWith, ids: played, kind, path } of plays) {
    for (const id of kind === "script" ? played : []) {
      if (!ids.has(id)) found.push(`${path}: there is no scenario ${id}`)
    }
    for (const name of failsWith) if (!mutants.has(name)) found.push(`${path}: there is no mutant ${name}`)
  }
  for (const mutant of mutants.values()) {
    if (mutant.breaks.length + mutant.fails.length === 0 && !named.has(mutant.name)) {
      found.push(`no test or invariant is named to catch the mutant ${mutant.name}`)
    }
    for (const flaw of findFlaws(mutant)) found.push(flaw)
  }
  return found
}

const usage = "npm run scenarios -- [--check | --traces [name …]]"
const [mode, ...words] = process.argv.slice(2)

switch (mode) {
  case undefined:
    process.stdout.write(formatTable(readCatalogue(), findPlays(root), [...readMutants().values()]))
    break
  case "--check": {
    const found = findProblems()
    for (const problem of found) console.error(problem)
    if (found.length > 0) process.exitCode = 1
    break
  }
  case "--traces": {
    const args = ["packages/core/test/scripts/play.ts", "--traces", ...words]
    process.exitCode = spawnSync(process.execPath, args, { cwd: root, stdio: "inherit" }).status ?? 1
    break
  }
  case "--help":
    endWithUsage(usage)
    break
  default:
    endWithUsage(usage, `unknown option ${mode}`)
}
