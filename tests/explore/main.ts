/** `npm run explore`: measures how well the installed `explore` finds the bugs in `examples/partition-test/bugs`. */
import { atExit, readOutput, repository } from "@distkv/harness"
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs"
import { availableParallelism, tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { endWithUsage, readArguments } from "../../scripts/arguments.mjs"
import { Project } from "../toolchains/Project.ts"

const usage = `npm run explore -- [--shard I/N] [--only PATTERN] [--seeds N] [--packed DIRECTORY] [--workers N]

Each bug must be found from nine of ten fresh seeds, shrink to six steps at most, and repeat in another process.
A program's bug must be found from all ten. Each repair must pass 1,000 runs, within a heap of 1 GiB.

  --shard    take every Nth service, from the Ith on
  --only     take those whose kind and name match, such as "bug program" or "seats"
  --seeds    make a sample with fewer than ten seeds, of 100 runs each
  --packed   take the tarball that npm run pack has written there`

const options = readArguments(usage, {
  shard: { type: "string", default: "1/1" },
  only: { type: "string" },
  seeds: { type: "string", default: "10" },
  packed: { type: "string" },
  workers: { type: "string" }
})
const workers = Number(options.workers ?? availableParallelism())
if (!Number.isInteger(workers) || workers < 1) endWithUsage(usage, "--workers must be 1 or more")
const seeds = Number(options.seeds)
if (!Number.isInteger(seeds) || seeds < 1) endWithUsage(usage, "--seeds must be 1 or more")
const [shard = 0, shards = 0] = options.shard.split("/").map(Number)
if (!(shard >= 1 && shard <= shards)) endWithUsage(usage, "--shard must be like 1/3")

interface Task {
  readonly kind: "bug" | "repair" | "repeat"
  readonly name: string
  readonly options?: object
}

interface Result extends Task {
  readonly seed: number
  readonly cpuSeconds: number
  readonly heapBytes: number
  readonly runs?: number
  readonly message?: string
  readonly reason?: string
  readonly steps?: ReadonlyArray<unknown>
}

const limitMs = 4 * 3_600_000

const folder = mkdtempSync(join(tmpdir(), "distkv-explore-"))
atExit(() => rmSync(folder, { recursive: true, force: true }))
const file = join(folder, "results.jsonl")
const packed = resolve(options.packed ?? join(folder, "packed"))
if (options.packed === undefined) {
  await readOutput([process.execPath, join(repository, "scripts", "pack.mjs"), "--to", packed])
}
const project = new Project(join(folder, "project"))
const examples = join(repository, "examples")
const { dependencies, devDependencies } = JSON.parse(readFileSync(join(examples, "package.json"), "utf8"))
const redisClients = ["bullmq", "connect-redis", "express-session", "ioredis", "rate-limiter-flexible", "redis"]
const tools = ["@hono/node-server", "bcrypt", "express", "fastify", "hono", "jose", "pino", "zod", ...redisClients]
  .map((name) => `${name}@${dependencies[name] ?? devDependencies[name]}`)
await project.install({ template: "explore-effect", tools }, packed)
for (const part of ["partition-test", "readme"]) cpSync(join(examples, part), project.path(part), { recursive: true })
const main = join("partition-test", "bugs", "main.ts")

const readResults = ({ kind, name }: Task): ReadonlyArray<Result> =>
  readFileSync(file, "utf8").split("\n").slice(0, -1).map((line): Result => JSON.parse(line))
    .filter((result) => result.kind === kind && result.name === name)

/** A worker keeps its process, since the first runs of a process are slow. */
const runTasks = (tasks: ReadonlyArray<Task>): Promise<unknown> =>
  Promise.all(Array.from(Map.groupBy(tasks, (_, i) => i % workers).values(), (share) => {
    const texts = share.map((task) => JSON.stringify(task))
    return project.run(
      ["node", "--expose-gc", "--max-old-space-size=1024", main, file, ...texts],
      { TMPDIR: folder },
      undefined,
      limitMs
    )
  }))

const catalogue: Record<"bugs" | "repairs", ReadonlyArray<string>> = JSON.parse(await project.run(["node", main]))
const cases = [
  ...catalogue.bugs.map((name): Task => ({ kind: "bug", name })),
  ...catalogue.repairs.map((name): Task => ({ kind: "repair", name }))
].filter(({ kind, name }, i) => i % shards === shard - 1 && new RegExp(options.only ?? "").test(`${kind} ${name}`))
if (cases.length === 0) endWithUsage(usage, `no service matches ${options.only}`)

const readFindings = (name: string): ReadonlyArray<Result> =>
  readResults({ kind: "bug", name }).filter(({ message = "", reason = "" }) =>
    reason === "defect"
      ? message.includes("DecodeFailed")
      : ["always", "model", "verify", "unrecovered"].includes(reason)
  )

const findRepeat = ({ name, seed }: Result): Result | undefined =>
  readResults({ kind: "repeat", name }).find((result) => result.seed === seed)

await runTasks(cases.flatMap((task) => Array.from({ length: seeds }, () => task)))
await runTasks(
  cases.flatMap(({ kind, name }) => kind === "bug" ? readFindings(name) : [])
    .map(({ name, reason, seed, steps }) => ({
      kind: "repeat",
      name,
      options: { seed, steps, recovery: reason === "unrecovered" }
    }))
)

const readStory = (result: Result | undefined): string | undefined => result?.message?.split("\n\nFound ")[0]

const judgeBug = (name: string): readonly [isOk: boolean, text: string] => {
  const found = readFindings(name)
  const most = Math.max(0, ...found.map(({ steps }) => steps!.length))
  const repeated = found.filter((result) => readStory(findRepeat(result)) === readStory(result)).length
  return [
    found.length >= (name.startsWith("program.") ? 1 : 0.9) * seeds && most <= 6 && repeated === found.length,
    `found from ${found.length} of ${seeds} seeds, in at most ${most} steps; ${repeated} repeat their story`
  ]
}

const judgeRepair = (results: ReadonlyArray<Result>): readonly [isOk: boolean, text: string] => {
  const passed = results.reduce((sum, { runs = 0 }) => sum + runs, 0)
  const failure = results.find(({ message }) => message !== undefined)?.message
  return [failure === undefined && passed >= 100 * seeds, failure ?? `${passed} runs pass`]
}

let failed = 0
for (const task of cases) {
  const results = readResults(task)
  const [isOk, text] = task.kind === "bug" ? judgeBug(task.name) : judgeRepair(results)
  const seconds = results.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0) / results.length
  const heap = Math.round(Math.max(...results.map(({ heapBytes }) => heapBytes)) / 2 ** 20)
  const cost = `${seconds.toFixed(1)} s of CPU each, ${heap} MiB of heap`
  console.log(`${isOk ? "ok    " : "FAILED"} ${task.kind} ${task.name}: ${text} (${cost})`)
  if (!isOk) failed++
}
console.log(`${cases.length - failed} passed, ${failed} failed`)
process.exitCode = failed === 0 ? 0 : 1
