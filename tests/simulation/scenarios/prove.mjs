// Applies mutants to a copy of the tree: each test and script that names one must fail with it.
import { execFileSync, spawnSync } from "node:child_process"
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync
} from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { mutate } from "../../mutants/list.mjs"

/** @import { Mutant } from "../../mutants/list.mjs" */
/** @import { Play } from "./tests.mjs" */

/** Copies the working tree without build output. Dependencies are linked. @param {string} root */
const copyTree = (root) => {
  const copy = mkdtempSync(join(tmpdir(), "distkv-mutant-"))
  const files = execFileSync("git", ["ls-files", "--cached", "--others", "--exclude-standard", "-z"], {
    cwd: root,
    encoding: "utf8"
  })
  for (const path of files.split("\0")) {
    if (path === "" || !existsSync(join(root, path))) continue
    mkdirSync(dirname(join(copy, path)), { recursive: true })
    cpSync(join(root, path), join(copy, path))
  }
  const packages = readdirSync(join(root, "packages"))
  for (const folder of [".", "examples", "tests/harness", ...packages.map((name) => join("packages", name))]) {
    linkDependencies(
      join(root, folder, "node_modules"),
      join(copy, folder, "node_modules"),
      // The harness starts the program of the tree that it is in.
      (name) =>
        name === "harness" ? join(copy, "tests", name) : packages.includes(name) ? join(copy, "packages", name) : null
    )
  }
  return copy
}

/**
 * Links dependencies into the copy; workspace packages are linked to their copies.
 * @param {string} from
 * @param {string} to
 * @param {(name: string) => string | null} ownPackage
 */
const linkDependencies = (from, to, ownPackage) => {
  if (!existsSync(from)) return
  mkdirSync(to)
  for (const name of readdirSync(from)) {
    if (name !== "@distkv") {
      symlinkSync((name === "distkv" ? ownPackage(name) : null) ?? join(from, name), join(to, name))
      continue
    }
    mkdirSync(join(to, name))
    for (const own of readdirSync(join(from, name))) {
      symlinkSync(ownPackage(own) ?? join(from, name, own), join(to, name, own))
    }
  }
}

const escaped = (/** @type {string} */ text) => text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&")

/**
 * Parts of a name that are computed at run time match anything, as do placeholders of `it.each` and an unknown name.
 * @param {Play} play
 */
const makePattern = ({ name }) => name === "" ? ".*" : escaped(name).replace(/\\\$\\\{.*?\\\}|%[sdifjo#]/g, ".*")

/**
 * The command that runs some scripts, or some tests of one file.
 * @param {ReadonlyArray<Play>} plays
 * @returns {readonly [string, ...Array<string>]}
 */
const makeCommand = (plays) => {
  const { kind, path } = /** @type {Play} */ (plays[0])
  if (kind === "script") {
    const scripts = plays.map((play) => `=${play.path.replace(/^.*\//, "").replace(/\.script$/, "")}`)
    return [process.execPath, "packages/core/test/scripts/play.ts", "--untraced", ...scripts]
  }
  const pattern = plays.map(makePattern).join("|")
  const project = /^packages\/([^/]+)/.exec(path)?.[1] ?? "examples"
  return [
    "vitest",
    "run",
    "--config",
    "vitest.workspace.ts",
    "--project",
    project,
    path,
    `--testNamePattern=${pattern}`
  ]
}

/** @param {string} copy @param {ReadonlyArray<Play>} plays */
const runTests = (copy, plays) => {
  const [command, ...args] = makeCommand(plays)
  const result = spawnSync(command, args, { cwd: copy, encoding: "utf8", timeout: 300_000 })
  const output = `${result.stdout}${result.stderr}`
  const ran = plays[0]?.kind === "script" || / (passed|failed)\b/.test(output)
  return { failed: result.status !== 0, ran, output }
}

/**
 * The tests that fail without a mutant, and so prove nothing. Those of one file share a process, unless one fails.
 * @param {string} copy
 * @param {ReadonlyArray<Play>} plays
 */
const findFailing = (copy, plays) =>
  new Set(
    [...Map.groupBy(plays, ({ kind, path }) => kind === "script" ? kind : path).values()].flatMap((group) =>
      runTests(copy, group).failed ? group.filter((play) => runTests(copy, [play]).failed) : []
    )
  )

/**
 * Tries every pair of a test and a mutant that it names; returns how many tests do not fail.
 * @param {string} root
 * @param {ReadonlyArray<Play>} plays
 * @param {ReadonlyArray<Mutant>} mutants
 */
export const prove = (root, plays, mutants) => {
  const copy = copyTree(root)
  let wrong = 0
  try {
    const failing = findFailing(
      copy,
      plays.filter(({ failsWith }) => mutants.some(({ name }) => failsWith.includes(name)))
    )
    for (const mutant of mutants) {
      const { name } = mutant
      const concerned = plays.filter((play) => play.failsWith.includes(name))
      if (concerned.length === 0) continue
      const changed = mutate(mutant, (path) => readFileSync(join(copy, path), "utf8"))
      for (const [path, source] of changed) writeFileSync(join(copy, path), source)
      for (const play of concerned) {
        const { failed, output, ran } = runTests(copy, [play])
        const verdict = failing.has(play) ? "fails anyway" : !ran ? "did not run" : failed ? "fails" : "PASSES"
        console.log(`${verdict.padEnd(12)} ${name.padEnd(32)} ${play.path}: ${play.name.slice(0, 60)}`)
        if (failed && ran && !failing.has(play)) {
          const why = output.split("\n").find((line) => /Error|expected|I\d+:|VIOLATION|ScriptFailed/.test(line)) ?? ""
          if (process.env["DISTKV_SHOW"] !== undefined) console.log(output.split("\n").slice(0, 12).join("\n"))
          else console.log(`             ${why.trim().slice(0, 140)}`)
        } else {
          wrong++
          if (!ran) console.log(output.slice(-2000))
        }
      }
      for (const path of changed.keys()) cpSync(join(root, path), join(copy, path))
    }
  } finally {
    rmSync(copy, { recursive: true, force: true })
  }
  return wrong
}
