/** `npm run test:full`: the queue of all tests that are too long for the gate. */
import { checkOut, findCommit, hasTool, releases, repository, runInGroup, system } from "@distkv/harness"
import { mkdirSync, readFileSync, statfsSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { endWithUsage, parseNumber, readCommandLine } from "../../scripts/arguments.mjs"
import type * as Parts from "./Parts.ts"
import type { Part } from "./Parts.ts"
import { chooseParts, runQueue } from "./Queue.ts"
import { formatRun, readRecord, type Run, updateRecord } from "./Record.ts"

const usage = `npm run test:full -- [PART…] [--minutes N] [--background] [--status | --list]

Tests the last commit in a checkout of its own: first the parts that failed, and then those that ran longest ago. A name
such as chaos stands for all parts that begin with it. The results go to tests/full/record.txt, which you commit.

  --minutes N    start only parts that should end within this time (default: run each part once)
  --background   leave out the parts that need an idle machine
  --status       only list the parts that have not passed since the last release
  --list         only list the parts with their commands, in the order in which they are due`

const flag = { type: "boolean", default: false } as const
const options = { minutes: { type: "string" }, background: flag, status: flag, list: flag } as const
const { positionals: words, values: { background, list, minutes, status } } = readCommandLine(usage, options)
const seconds = minutes === undefined ? Infinity : 60 * parseNumber(usage, "minutes", minutes)
const recordFile = join(import.meta.dirname, "record.txt")
/** A command that takes longer has failed. Otherwise one that hangs would stay the oldest, and block the queue. */
const limitMs = 3 * 3_600_000

const loadParts = async (root: string): Promise<ReadonlyArray<Part>> => {
  const { parts }: typeof Parts = await import(pathToFileURL(join(root, "tests/full/Parts.ts")).href)
  return parts
}

const selectParts = (parts: ReadonlyArray<Part>): ReadonlyArray<Part> => {
  const named = words.flatMap((word) => {
    const found = parts.filter(({ name }) => name === word || name.startsWith(`${word}-`))
    return found.length > 0 ? found : endWithUsage(usage, `there is no part ${word}`)
  })
  return [...new Set(words.length > 0 ? named : parts)].filter(({ needs = [] }) =>
    !background || !needs.includes("idle")
  )
}

const readFreeBytes = ({ bavail, bsize } = statfsSync(tmpdir())): number => bavail * bsize

const conditions: Readonly<Record<string, () => boolean>> = {
  "idle": () => true,
  "root": () => process.platform === "linux" && process.getuid?.() === 0,
  "46 GB of disk": () => readFreeBytes() >= 46e9,
  "chromium": () =>
    Boolean(process.env["DISTKV_CHROMIUM"]) || ["chromium", "google-chrome", "chromium-browser"].some(hasTool),
  "redis-server 7.0.15": () => hasTool("redis-server") && system("redis-server", "--version").includes("v=7.0.15 ")
}

const isMet = (need: string): boolean => conditions[need]?.() ?? hasTool(need)

const printStatus = (parts: ReadonlyArray<Part>): void => {
  const [version, commit] = [...releases].at(-1)!
  // Times are compared, because a rebase may have replaced the commit of a run.
  const releasedMs = 1000 * Number(system("git", "-C", repository, "show", "--no-patch", "--format=%ct", commit))
  const runs = readRecord(recordFile)
  const lines = parts.flatMap(({ name }) => {
    const run = runs.get(name)
    if (run === undefined) return `${name.padEnd(40)} never ran`
    return run.result === "passed" && Date.parse(run.endedAt) > releasedMs ? [] : formatRun(name, run)
  })
  console.log([...lines, `${lines.length} of ${parts.length} parts have not passed since ${version}`].join("\n"))
}

const runPartIn = (cwd: string) => async ({ commands, name }: Part, seed: number): Promise<Run["result"]> => {
  const log = join(import.meta.dirname, "results", `${name}.log`)
  writeFileSync(log, "")
  console.log(`── ${name}`)
  let result: Run["result"] = "passed"
  for (const command of commands.map((text) => text.replaceAll("$SEED", String(seed)))) {
    const outcome = await runInGroup(["sh", "-c", command], { cwd, log, limitMs })
    if (outcome === "passed") continue
    result = "failed"
    console.log(`${readFileSync(log, "utf8").split("\n").slice(-40).join("\n")}\n✗ ${outcome}: ${command}\n  ${log}`)
  }
  return result
}

const runDueParts = async (): Promise<void> => {
  const commit = findCommit("HEAD")!.slice(0, 8)
  console.log(`Testing ${commit}, without any uncommitted changes.`)
  const { root } = checkOut(commit)
  // Logs, reports and the fuzzer's inputs outlast the checkout.
  for (const folder of ["full", "chaos", "fuzz"].map((name) => join("tests", name, "results"))) {
    mkdirSync(join(repository, folder), { recursive: true })
    symlinkSync(join(repository, folder), join(root, folder))
  }
  const all = await loadParts(root)
  updateRecord(recordFile, (runs) => {
    for (const name of runs.keys()) if (!all.some((part) => part.name === name)) runs.delete(name)
  })
  const { able = [], skipped = [] } = Object.groupBy(
    selectParts(all),
    ({ needs = [] }) => needs.every(isMet) ? "able" : "skipped"
  )
  for (const [need, some] of Map.groupBy(skipped, ({ needs = [] }) => needs.find((one) => !isMet(one)))) {
    console.log(`Skipped without ${need}: ${some.map(({ name }) => name).join(", ")}`)
  }
  const done = await runQueue(able, { recordFile, commit, seconds, runPart: runPartIn(root) })
  for (const [name, run] of done) console.log(formatRun(name, run))
  const failed = [...done.values()].filter(({ result }) => result === "failed").length
  console.log(`${done.size - failed} passed, ${failed} failed, ${skipped.length} skipped`)
  // A call without a time limit asks for all its parts.
  if (failed > 0 || done.size === 0 || (minutes === undefined && skipped.length > 0)) process.exitCode = 1
}

if (status) printStatus(selectParts(await loadParts(repository)))
else if (list) {
  for (const part of chooseParts(selectParts(await loadParts(repository)), readRecord(recordFile), Infinity)) {
    console.log(`${part.name.padEnd(40)} ${part.commands.join("; ")}`)
  }
} else await runDueParts()
