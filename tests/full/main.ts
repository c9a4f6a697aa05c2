/** `npm run test:full`: the third tier of tests, which takes many hours. A later call continues an earlier one. */
import { atExit, isAlive, pidOf, repository } from "@distkv/harness"
import { execFileSync, spawn } from "node:child_process"
import { createHash } from "node:crypto"
import { once } from "node:events"
import { join } from "node:path"
import { parseArgs } from "node:util"
import { endWithUsage } from "../../scripts/arguments.mjs"
import { type Part, parts } from "./Parts.ts"
import { forgetParts, runParts } from "./Progress.ts"

const formatScript = ([name, ...args]: Part["script"]): string =>
  ["npm run", name, ...args.length > 0 ? ["--", ...args] : []].join(" ")

const usage = `npm run test:full -- [PART…] [--again] [--list]

Runs the named parts, or all. A name such as chaos stands for all parts that begin with it. Parts that have passed on
the same sources are skipped.

  --again   forget the earlier results of these parts
  --list    only print their names

${parts.map(({ name, script }) => `  ${name.padEnd(18)} ${formatScript(script)}`).join("\n")}`

const selectParts = (word: string): ReadonlyArray<Part> => {
  const found = parts.filter(({ name }) => name === word || name.startsWith(`${word}-`))
  return found.length > 0 ? found : endWithUsage(usage, `there is no part ${word}`)
}

const readCommandLine = (): { again: boolean; list: boolean; chosen: ReadonlyArray<Part> } => {
  if (process.argv.includes("--help")) endWithUsage(usage)
  const flag = { type: "boolean", default: false } as const
  try {
    const { positionals, values } = parseArgs({ options: { again: flag, list: flag }, allowPositionals: true })
    return { ...values, chosen: positionals.length > 0 ? positionals.flatMap(selectParts) : parts }
  } catch (error) {
    return endWithUsage(usage, (error as Error).message)
  }
}

/** The commit, and a hash of the changes that are not committed. */
const identifySources = (): string => {
  const git = (args: string, input = ""): string =>
    execFileSync("git", args.split(" "), { cwd: repository, encoding: "utf8", input, maxBuffer: 2 ** 28 })
  const changes = git("diff HEAD") + git("hash-object --stdin-paths", git("ls-files --others --exclude-standard"))
  const commit = git("rev-parse --short=8 HEAD").trim()
  return changes === "" ? commit : `${commit}-${createHash("sha256").update(changes).digest("hex").slice(0, 8)}`
}

const runScript = async (script: Part["script"]): Promise<boolean> => {
  const [name, ...args] = script
  console.log(`\n── ${formatScript(script)}`)
  // In a process group of its own, so that a signal gets past npm's shell, and the part can remove what it has made.
  const child = spawn("npm", ["run", "--silent", name, "--", ...args], {
    cwd: repository,
    stdio: ["ignore", "inherit", "inherit"],
    detached: true
  })
  atExit(() => {
    if (isAlive(child)) process.kill(-pidOf(child), "SIGTERM")
  })
  const [status]: Array<unknown> = await once(child, "exit")
  return status === 0
}

const { again, chosen, list } = readCommandLine()
if (list) {
  console.log(chosen.map(({ name }) => name).join("\n"))
} else {
  const sources = identifySources()
  const folder = join(import.meta.dirname, "results", sources)
  if (again) forgetParts(folder, chosen)
  const verdicts = await runParts(folder, chosen, runScript)
  console.log(`\nThe third tier on ${sources}:`)
  for (const { name, result, seconds } of verdicts) {
    console.log(`  ${name.padEnd(18)} ${result}${seconds > 0 ? ` in ${seconds.toFixed(0)} s` : ""}`)
  }
  const failed = verdicts.filter(({ result }) => result === "FAILED").length
  console.log(`${verdicts.length - failed} passed, ${failed} failed`)
  process.exitCode = failed === 0 ? 0 : 1
}
