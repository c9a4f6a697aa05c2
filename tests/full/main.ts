/** `npm run test:full`: the queue of all tests that are too long for the gate. */
import { checkOut, findCommit, hasTool, releases, repository, system } from "@distkv/harness"
import { spawnSync } from "node:child_process"
import { mkdirSync, statfsSync, symlinkSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { endWithUsage, parseNumber, readCommandLine } from "../../scripts/arguments.mjs"
import type * as Parts from "./Parts.ts"
import type { Part } from "./Parts.ts"
import { runQueue } from "./Queue.ts"
import { formatRun, readRecord, updateRecord } from "./Record.ts"
import { describeRound, describeStatus } from "./Reports.ts"
import type { History } from "./Round.ts"
import { runVariantIn } from "./Running.ts"
import type { Variant } from "./Variants.ts"

const usage = `npm run test:full -- [NAME…] [--all] [--minutes N] [--background] [--status | --list]

Tests the last commit in a checkout of its own. In a round, each part runs the variants that ran longest ago. A name runs
all variants of that part, or all that begin with it, such as chaos. The results go to tests/full/record.txt.

  --all          take every variant, and not only those of the next round
  --minutes N    start only variants that should end within this time (default: a whole round)
  --background   leave out the variants that need an idle machine
  --status       only list the parts that have not passed since the last release, and the oldest variant
  --list         only list the round in its order, with times and commands`

const flag = { type: "boolean", default: false } as const
const options = { minutes: { type: "string" }, all: flag, background: flag, status: flag, list: flag } as const
const { positionals: words, values: { all, background, list, minutes, status } } = readCommandLine(usage, options)
const seconds = minutes === undefined ? Infinity : 60 * parseNumber(usage, "minutes", minutes)
const recordFile = join(import.meta.dirname, "record.txt")

const loadParts = async (root: string): Promise<ReadonlyArray<Part>> => {
  const { parts }: typeof Parts = await import(pathToFileURL(join(root, "tests/full/Parts.ts")).href)
  return parts
}

const keepVariants = (parts: ReadonlyArray<Part>, keeps: (variant: Variant, part: Part) => boolean) =>
  parts.map((part): Part => ({ ...part, variants: part.variants.filter((variant) => keeps(variant, part)) }))
    .filter(({ variants }) => variants.length > 0)

const isNamed = (word: string, { name }: Variant, part: Part): boolean =>
  part.name === word || name === word || name.startsWith(`${word}-`)

/** Variants that are asked for run whether or not it is their turn. */
const takesAll = all || words.length > 0

const selectParts = (parts: ReadonlyArray<Part>): ReadonlyArray<Part> => {
  for (const word of words) {
    const found = keepVariants(parts, (variant, part) => isNamed(word, variant, part))
    if (found.length === 0) endWithUsage(usage, `there is no part or variant ${word}`)
  }
  return keepVariants(
    parts,
    (variant, part) =>
      (words.length === 0 || words.some((word) => isNamed(word, variant, part))) &&
      !(background && variant.needs?.includes("idle"))
  )
    .map((part) => takesAll ? { ...part, perRound: part.variants.length } : part)
}

/** A commit that a rebase has replaced is unknown to git, and counts as a change. */
const hasChanged: History["hasChanged"] = (files, commit) =>
  takesAll || spawnSync("git", ["-C", repository, "diff", "--quiet", commit, "HEAD", "--", ...files]).status !== 0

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

const findLastRelease = () => {
  const [version, commit] = [...releases].at(-1)!
  // Times are compared, because a rebase may have replaced the commit of a run.
  return { version, atMs: 1000 * Number(system("git", "-C", repository, "show", "--no-patch", "--format=%ct", commit)) }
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
  const parts = await loadParts(root)
  const names = parts.flatMap(({ variants }) => variants.map(({ name }) => name))
  updateRecord(recordFile, (runs) => {
    for (const name of runs.keys()) if (!names.includes(name)) runs.delete(name)
  })
  const selected = selectParts(parts)
  const skipped = selected.flatMap(({ variants }) => variants).filter(({ needs = [] }) => !needs.every(isMet))
  for (const [need, some] of Map.groupBy(skipped, ({ needs = [] }) => needs.find((one) => !isMet(one)))) {
    console.log(`Skipped without ${need}: ${some.map(({ name }) => name).join(", ")}`)
  }
  const able = keepVariants(selected, (variant) => !skipped.includes(variant))
  const runVariant = runVariantIn(root, join(import.meta.dirname, "results"))
  const done = await runQueue(able, { recordFile, commit, hasChanged, seconds, runVariant })
  for (const [name, run] of done) console.log(formatRun(name, run))
  const failed = [...done.values()].filter(({ result }) => result === "failed").length
  console.log(`${done.size - failed} passed, ${failed} failed, ${skipped.length} skipped`)
  // A call without a time limit asks for all its parts.
  if (failed > 0 || done.size === 0 || (minutes === undefined && skipped.length > 0)) process.exitCode = 1
}

if (status || list) {
  const parts = selectParts(await loadParts(repository))
  const history = { runs: readRecord(recordFile), hasChanged }
  console.log((status ? describeStatus(parts, history, findLastRelease()) : describeRound(parts, history)).join("\n"))
} else await runDueParts()
