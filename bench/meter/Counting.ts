/** Runs the rows on one build under valgrind, and reads the counts. */
import { atExit, drawPort, pidOf, repository, spawnChild } from "@distkv/harness"
import { once } from "node:events"
import { existsSync, readFileSync, rmSync } from "node:fs"
import { join } from "node:path"
import { build } from "rolldown"
import { attribute } from "./Attribution.ts"
import { locateThreadMap } from "./Builds.ts"
import type { Result } from "./Counts.ts"
import type { Assignment } from "./measured.ts"
import { rows } from "./Rows.ts"
import { makeSourceFinder } from "./Sources.ts"
import { prepareCommand } from "./Valgrind.ts"

export type Plan = Pick<Assignment, "names" | "isQuick">

/** A thread that never sleeps stops the simulated clock, so only a real deadline ends such a run. */
const limitMs = 3_600_000

const drawPorts = async (): Promise<Assignment["ports"][number]> => ({
  raft: await drawPort(),
  redis: await drawPort(),
  http: await drawPort()
})

/** The examples have BullMQ and `ioredis` installed, in locked versions. */
const clients = join(repository, "examples")

/** Stripping its types under valgrind would take longer than a row. */
const bundleProgram = async (file: string): Promise<string> => {
  await build({ input: join(import.meta.dirname, "measured.ts"), platform: "node", output: { file } })
  return file
}

export const countRows = async (entry: string, folder: string, plan: Plan): Promise<Result["rows"]> => {
  const [countsFile, pollsFile] = [join(folder, "counts.txt"), join(folder, "polls.json")]
  const ports = [await drawPorts(), await drawPorts(), await drawPorts()]
  const assignment: Assignment = { ...plan, entry, clients, ports, pollsFile }
  const program = await bundleProgram(join(folder, "the-meter.mjs"))
  const child = spawnChild([...prepareCommand(folder, countsFile), program, JSON.stringify(assignment)], {
    cwd: folder,
    // Always a pipe, so that the process does the same work in a terminal.
    stdio: ["ignore", "pipe", "pipe"],
    timeout: limitMs,
    killSignal: "SIGKILL"
  })
  for (const output of [child.stdout, child.stderr]) output?.pipe(process.stderr)
  const perfMapFile = `/tmp/perf-${pidOf(child)}.map` // V8 chooses this place.
  atExit(() => rmSync(perfMapFile, { force: true }))
  await once(child, "close")
  const printed = existsSync(countsFile) ? readFileSync(countsFile, "latin1").split("end of row\n") : []
  if (!existsSync(pollsFile)) {
    const cause = child.killed ? "took more than an hour" : `ended with ${child.signalCode ?? child.exitCode}`
    throw new Error(`the measured process ${cause}\n${printed.at(-1)?.slice(-2000) ?? ""}`)
  }
  const polls = JSON.parse(readFileSync(pollsFile, "utf8")) as ReadonlyArray<number>
  const findSource = makeSourceFinder(readFileSync(perfMapFile, "utf8"), locateThreadMap(entry))
  return Object.fromEntries(plan.names.map((name, i) => {
    const calls = rows[name].steps * (rows[name].calls ?? 1) / (plan.isQuick ? 10 : 1)
    return [name, { polls: polls[i]! / calls, ...attribute(printed[i] ?? "", calls, findSource) }]
  }))
}
