/** `distkv list --json` and `distkv import` move the records to another cluster, whose leader is killed meanwhile. */
import { type Command, end, isAlive, pidOf, readMemory, start, until, Violation } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { readFileSync, rmSync } from "node:fs"
import { join } from "node:path"
import { MiB } from "../disks/Volumes.ts"
import { atMost } from "../run/Report.ts"
import { awaitLeader, type Deployment, patienceMs, readMetric, startAll, startNode, stopAll } from "./Deployment.ts"
import { scan, startAndImport } from "./Life.ts"
import { figures, phase } from "./Phases.ts"
import { awaitSuccess } from "./Processes.ts"
import type { Records } from "./programs/Records.ts"

const commandMiB = 256

/** Runs `distkv` with all nodes as its endpoints and its output in a file, and judges its resident memory. */
const startCommand = (
  { nodes, setup }: Deployment,
  args: Command,
  output: string
): { readonly child: ChildProcess; readonly done: Promise<void> } => {
  const log = join(setup.directory, `${args[0]}.log`)
  const program = [process.execPath, setup.project.program, ...args, ...nodes.flatMap(({ url }) => ["--endpoint", url])]
  const child = start(["sh", "-c", 'exec "$@" > "$0"', output, ...program], log, { ipc: false })
  let mostBytes = 0
  const sampling = setInterval(() => mostBytes = Math.max(mostBytes, readMemory(pidOf(child)).resident || 0), 50)
  const done = awaitSuccess(child, log).finally(() => {
    clearInterval(sampling)
    figures.push(atMost(`memory of distkv ${args[0]}`, mostBytes / MiB, commandMiB, "MiB"))
  })
  return { child, done }
}

const importThroughFailover = async (deployment: Deployment, { count }: Records, file: string): Promise<void> => {
  const { leader } = await awaitLeader(deployment)
  const others = { ...deployment, nodes: deployment.nodes.filter((node) => node !== leader) }
  const result = join(deployment.setup.directory, "imported.json")
  const { child, done } = startCommand(deployment, ["import", file, "--json"], result)
  const killLeader = async (): Promise<void> => {
    await until(
      "a third is imported",
      patienceMs,
      async () => await readMetric(leader, "kv_keys") > count / 3 || undefined,
      200
    )
    if (!isAlive(child)) throw new Violation("the import ended before the kill: give a larger --scale")
    await end(leader.process!)
  }
  await phase(others, "import with a killed leader", () => Promise.all([done, killLeader()]), { elects: true })
  const counted = readFileSync(result, "utf8")
  if (JSON.parse(counted).new !== count) throw new Violation(`not all ${count} records count as new: ${counted}`)
  await phase(deployment, "its return", () => startNode(deployment, leader).then(() => awaitLeader(deployment)))
}

export const playExport = async (deployment: Deployment, records: Records): Promise<void> => {
  const file = join(deployment.setup.directory, "records.json")
  await startAndImport(deployment, records)
  await phase(deployment, "export", () => startCommand(deployment, ["list", records.prefix, "--json"], file).done)
  await stopAll(deployment)
  for (const { directory } of deployment.nodes) rmSync(directory, { recursive: true })
  await phase(deployment, "start of another cluster", () => startAll(deployment), { elects: true })
  await importThroughFailover(deployment, records, file)
  await phase(deployment, "scan", () => scan(deployment, records))
}
