/** Gets the result for this checkout, a commit, a packed file or a saved file. The same code is counted only once. */
import { cacheFolder, checkOut, describeUnknownRevision, findCommit, repository } from "@distkv/harness"
import { execFileSync } from "node:child_process"
import { createHash } from "node:crypto"
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, renameSync, writeFileSync } from "node:fs"
import { cpus } from "node:os"
import { basename, dirname, join, resolve } from "node:path"
import { readCommit, readReport } from "../report/Report.ts"
import { buildCheckout, installPacked } from "./Builds.ts"
import { countRows, type Plan } from "./Counting.ts"
import type { Result } from "./Counts.ts"
import { needValgrind } from "./Valgrind.ts"

export interface Setup {
  readonly plan: Plan
  /** A temporary directory. */
  readonly folder: string
  /** Counts even if an earlier result is kept. */
  readonly again: boolean
}

const keptResults = join(cacheFolder, "meter")

const hash = (parts: ReadonlyArray<string | Buffer>): string =>
  parts.reduce((sum, part) => sum.update(part), createHash("sha256")).digest("hex").slice(0, 12)

const hashFiles = (cwd: string, ...patterns: Array<string>): string =>
  hash(globSync(patterns, { cwd }).toSorted().map((file) => readFileSync(join(cwd, file))))

const describeConditions = ({ isQuick, names }: Plan): string => {
  const meter = hashFiles(import.meta.dirname, "native/*", "{Counts,Loads,Rows,Valgrind,measured}.ts")
  return `Node ${process.version}, ${cpus()[0]?.model}, meter ${meter}, ${isQuick ? "quick " : ""}rows ${names.join()}`
}

/** `identity` stands for all code that `build` gives. */
const countOnce = async (
  subject: string,
  identity: string,
  { again, folder, plan }: Setup,
  build: (folder: string) => Promise<string>
): Promise<Result> => {
  const conditions = describeConditions(plan)
  const file = join(keptResults, `${hash([identity, conditions])}.json`)
  if (again || !existsSync(file)) {
    needValgrind()
    console.error(`starting ${subject}`)
    const own = mkdtempSync(join(folder, "meter-"))
    const rows = await countRows(await build(own), own, plan)
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(`${file}.${process.pid}`, JSON.stringify(rows))
    renameSync(`${file}.${process.pid}`, file)
  } else console.error(`${subject} was counted before; --again repeats that`)
  return { subject, conditions, rows: JSON.parse(readFileSync(file, "utf8")) as Result["rows"] }
}

const git = (args: string, input = ""): ReadonlyArray<string> =>
  execFileSync("git", args.split(" "), { cwd: repository, encoding: "utf8", input, maxBuffer: 2 ** 28 }).trim()
    .split("\n")

const isBundled = (path: string): boolean =>
  /^(packages\/[^/]+\/(src\/|package\.json)|scripts\/bundling\/|tsconfig\.base\.json|pnpm-lock\.yaml)/.test(path)

/** The hash of what a commit's bundle is made of. */
const hashCommit = (commit: string): string =>
  hash(git(`ls-tree -r --format=%(path):%(objectname) ${commit}`).filter(isBundled).toSorted())

/** It equals that of a commit with the same files, so a change need not be counted again once it is committed. */
const hashCheckout = (): string => {
  const paths = git("ls-files --cached --others --exclude-standard")
    .filter((path) => isBundled(path) && existsSync(join(repository, path)))
  return hash(git("hash-object --stdin-paths", paths.join("\n")).map((id, i) => `${paths[i]}:${id}`).toSorted())
}

export const isSaved = (subject: string | undefined): subject is `${string}.json` => subject?.endsWith(".json") === true

export const readSaved = (file: string): Result => {
  const { raw, section } = readReport(file)
  if (section !== "meter") throw new Error(`${file} is not a result of the meter: save one with --json`)
  return raw as Result
}

/** Without a subject, it is this checkout with its uncommitted changes. */
export const findResult = async (subject: string | undefined, setup: Setup): Promise<Result> => {
  if (isSaved(subject)) return readSaved(subject)
  if (subject === undefined) {
    return await countOnce(readCommit(), hashCheckout(), setup, (to) => buildCheckout(repository, to))
  }
  if (subject.endsWith(".tgz")) {
    const file = resolve(subject)
    return await countOnce(basename(file), hash([readFileSync(file)]), setup, (to) => installPacked(file, to))
  }
  const commit = findCommit(subject)
  if (commit === undefined) throw new Error(describeUnknownRevision(subject))
  return await countOnce(subject, hashCommit(commit), setup, (to) => buildCheckout(checkOut(commit).root, to))
}
