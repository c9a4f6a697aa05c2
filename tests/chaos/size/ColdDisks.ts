/** The scenarios in which nodes have throttled devices, and none of their files is cached. */
import { system } from "@distkv/harness"
import { readdirSync } from "node:fs"
import { join } from "node:path"
import { mountImage } from "../disks/Throttles.ts"
import { MiB } from "../disks/Volumes.ts"
import { info, printFigures } from "../run/Report.ts"
import { type Deployment, loaderAt, startAll, stopAll } from "./Deployment.ts"
import { backUp, deletePrefix, scan, startAndImport, write } from "./Life.ts"
import { figures, phase } from "./Phases.ts"
import { ask } from "./Processes.ts"
import type { Records } from "./programs/Records.ts"

const compared = { isCompared: true }

/** The images are sparse, so their spare room costs nothing. */
const mountDevices = ({ nodes }: Deployment, { bytes, count }: Records): void => {
  const mebibytes = 4096 + Math.ceil(10 * count * bytes / MiB)
  for (const { directory } of nodes) mountImage(`${directory}.image`, directory, mebibytes)
}

const evictFiles = (directory: string): void => {
  system("sync", "--file-system", directory)
  for (const file of readdirSync(directory, { recursive: true, withFileTypes: true })) {
    if (file.isFile()) system("dd", `if=${join(file.parentPath, file.name)}`, "iflag=nocache", "count=0")
  }
  const cached = Number(system("fincore", "--noheadings", "--output", "PAGES", join(directory, "state.mdb")))
  if (cached !== 0) throw new Error(`${cached} pages of the state in ${directory} are still cached`)
}

/** The nodes must stop, because the kernel keeps the pages that a process has mapped. */
const stopAndEvict = async (deployment: Deployment): Promise<void> => {
  await stopAll(deployment, "SIGTERM")
  for (const { directory } of deployment.nodes) evictFiles(directory)
  deployment.isThrottled = true
}

const restartCold = (deployment: Deployment): Promise<unknown> =>
  phase(deployment, "cold restart", () => stopAndEvict(deployment).then(() => startAll(deployment)), { elects: true })

const get = async (deployment: Deployment, records: Records, gets: number, callers: number): Promise<void> =>
  ask(await loaderAt(deployment), "get", records, gets, callers)

export const playCold = async (deployment: Deployment, records: Records): Promise<void> => {
  mountDevices(deployment, records)
  await startAndImport(deployment, records)
  await restartCold(deployment)
  // They are few, so that they hardly share pages, and come together, so that their misses add up on the leader.
  const gets = Math.ceil(records.count / 200)
  const { readBytes } = await phase(deployment, `${gets} cold gets`, () => get(deployment, records, gets, 2000))
  const perGet = info("disk read for a cold get", readBytes / gets / 1000, "KB (target: 16)")
  printFigures([perGet])
  figures.push(perGet)
  await restartCold(deployment)
  await phase(deployment, "cold scan", () => scan(deployment, records))
  await restartCold(deployment)
  await phase(deployment, "cold deletion of a tenth", () => deletePrefix(deployment, `${records.prefix}0`))
  await phase(deployment, "check of the deletion", async () => {
    const left = { ...records, deleted: "0" }
    for (const node of deployment.nodes) {
      await scan(deployment, { ...records, prefix: `${records.prefix}0`, count: 0 }, node)
      await ask(await loaderAt(deployment, node), "get", left, gets, 64)
    }
  })
}

/** The reads that the kernel's read-ahead helps. Imports are not throttled, since they are not compared. */
export const playCompared = async (deployment: Deployment, records: Records): Promise<void> => {
  const small = { ...records, prefix: "small/", count: Math.ceil(records.count / 10) }
  const large = { prefix: "large/", count: Math.ceil(records.count / 2000), bytes: MiB }
  mountDevices(deployment, records)
  await startAndImport(deployment, small)
  await phase(deployment, "stop", () => stopAndEvict(deployment))
  await phase(deployment, "small store: cold start", () => startAll(deployment), { ...compared, elects: true })
  await phase(deployment, "small store: first gets", () => get(deployment, small, small.count / 4, 16), compared)
  deployment.isThrottled = false
  await phase(deployment, "restart", () => stopAll(deployment).then(() => startAll(deployment)), { elects: true })
  for (const more of [records, large]) await phase(deployment, `import of ${more.count}`, () => write(deployment, more))
  const reads = {
    "cold gets of 1 MiB": () => get(deployment, large, large.count, 4),
    "cold scan": () => scan(deployment, records),
    "cold backup": () => backUp(deployment)
  }
  for (const [name, read] of Object.entries(reads)) {
    await restartCold(deployment)
    await phase(deployment, name, read, compared)
  }
}
