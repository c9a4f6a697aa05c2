/** The life of a large store, from its import to its restore. */
import { end, maximum, until, Violation } from "@distkv/harness"
import { rmSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { MiB } from "../disks/Volumes.ts"
import { atLeast } from "../run/Report.ts"
import {
  awaitLeader,
  type Deployment,
  loaderAt,
  patienceMs,
  readMetric,
  runCommand,
  startAll,
  startNode,
  stopAll,
  type StoreNode
} from "./Deployment.ts"
import { figures, phase } from "./Phases.ts"
import { ask, takeUsage } from "./Processes.ts"
import { nowMs, type Records } from "./programs/Records.ts"

/** Below this size, the log may still have all that a new node needs. */
const snapshotBytes = 256 * MiB

export const write = async (deployment: Deployment, records: Records): Promise<void> =>
  ask(await loaderAt(deployment), "write", records)

export const scan = async (deployment: Deployment, records: Records, node?: StoreNode): Promise<void> =>
  ask(await loaderAt(deployment, node), "scan", records)

const callLeader = async (deployment: Deployment, ...args: ReadonlyArray<string>): Promise<void> =>
  runCommand(deployment, [...args, "--timeout", "60s", "--endpoint", (await awaitLeader(deployment)).leader.url])

const backupOf = ({ setup }: Deployment): string => join(setup.directory, "store.backup")

export const backUp = (deployment: Deployment): Promise<void> =>
  deployment.way === "connect"
    ? callLeader(deployment, "backup", backupOf(deployment))
    : ask(deployment.loader!, "backUp", backupOf(deployment))

export const deletePrefix = (deployment: Deployment, prefix: string): Promise<void> =>
  deployment.way === "connect"
    ? callLeader(deployment, "delete", "--prefix", prefix)
    : ask(deployment.loader!, "delete", prefix)

const scanAll = (deployment: Deployment, records: Records): Promise<unknown> =>
  phase(deployment, "scan of what is left", async () => {
    for (const node of deployment.nodes) await scan(deployment, records, node)
  })

export const startAndImport = async (deployment: Deployment, records: Records): Promise<void> => {
  await phase(deployment, "start", () => startAll(deployment), { elects: true })
  await phase(deployment, `import of ${records.count}`, () => write(deployment, records))
}

const getSome = (deployment: Deployment, records: Records): Promise<unknown> => {
  const each = Math.ceil(Math.min(30_000, records.count / 10) / deployment.nodes.length)
  return phase(deployment, `${each * deployment.nodes.length} gets`, async () => {
    for (const node of deployment.nodes) await ask(await loaderAt(deployment, node), "get", records, each, 64)
  })
}

const overwrite = async (deployment: Deployment, records: Records, stride: number): Promise<Records> => {
  const changed = { ...records, strides: [...records.strides ?? [], stride] }
  await phase(deployment, `${Math.ceil(records.count / stride)} overwrites`, () => write(deployment, changed))
  return changed
}

const killAndRestart = (deployment: Deployment): Promise<unknown> =>
  phase(deployment, "kill and restart", () => stopAll(deployment).then(() => startAll(deployment)), { elects: true })

const killLeader = async (deployment: Deployment): Promise<StoreNode> => {
  const { leader } = await awaitLeader(deployment)
  const others = { ...deployment, nodes: deployment.nodes.filter((node) => node !== leader) }
  if (others.nodes.length === 0) return await killAndRestart(deployment).then(() => leader)
  await phase(others, "kill of the leader", () => end(leader.process!).then(() => awaitLeader(others)), {
    elects: true
  })
  await phase(deployment, "its return", () => startNode(deployment, leader).then(() => awaitLeader(deployment)))
  return leader
}

const replaceFollower = async (deployment: Deployment, records: Records): Promise<void> => {
  const { leader } = await awaitLeader(deployment)
  const node = deployment.nodes.find((one) => one !== leader)!
  await phase(deployment, `replacement of ${node.name}`, async () => {
    await end(node.process!)
    rmSync(node.directory, { recursive: true })
    await startNode(deployment, node)
    await awaitLeader(deployment)
  })
  const least = records.count * records.bytes < snapshotBytes ? 0 : 1
  figures.push(atLeast("snapshots installed", await readMetric(node, "snapshots_installed_total"), least, ""))
  await phase(deployment, `scan of the new ${node.name}`, () => scan(deployment, records, node))
}

const awaitExpiry = async (deployment: Deployment, count: number, endsAt: number): Promise<void> => {
  const leftMs = Math.max(0, endsAt - nowMs())
  console.log(`  the records expire in ${Math.round(leftMs / 1000)} s`)
  await phase(deployment, "wait", () => sleep(leftMs))
  await phase(deployment, "expiry", async () => {
    for (let left = count; left > 0;) {
      left = await until(`some of ${left} records expire`, patienceMs, async () => {
        await sleep(1000)
        const now = maximum(await Promise.all(deployment.nodes.map((node) => readMetric(node, "ttl_keys"))))
        return now < left ? now : undefined
      })
    }
  })
}

const restore = async (deployment: Deployment, records: Records): Promise<void> => {
  const node = deployment.nodes[0]!
  await stopAll(deployment)
  for (const { directory } of deployment.nodes) rmSync(directory, { recursive: true })
  deployment.nodes = [node]
  // The last samples of the stopped node must not count as those of the restore.
  takeUsage()
  const args = ["restore", backupOf(deployment), "--data-dir", node.directory, "--raft", node.raft]
  await phase(deployment, "restore", () => runCommand(deployment, args, node))
  await phase(deployment, "start of the restored node", () => startAll(deployment), { elects: true })
  await phase(deployment, "scan of the restored node", () => scan(deployment, records))
}

/** The phases in which all records exist. Returns what the backup holds. */
const playUntilDeletion = async (deployment: Deployment, imported: Records): Promise<Records> => {
  await startAndImport(deployment, imported)
  await getSome(deployment, imported)
  const saved = await overwrite(deployment, imported, 10)
  await phase(deployment, "scan", () => scan(deployment, saved))
  await phase(deployment, "backup", () => backUp(deployment))
  // These give the killed node something to replay, and must be missing after the restore.
  const latest = await overwrite(deployment, saved, 47)
  const killed = await killLeader(deployment)
  await phase(deployment, `scan of the killed ${killed.name}`, () => scan(deployment, latest, killed))
  if (deployment.nodes.length > 1) await replaceFollower(deployment, latest)
  return saved
}

export const playLife = async (deployment: Deployment, records: Records): Promise<void> => {
  const saved = await playUntilDeletion(deployment, records)
  await phase(deployment, "deletion by prefix", () => deletePrefix(deployment, records.prefix))
  await scanAll(deployment, { ...records, deleted: "" })
  await restore(deployment, saved)
}

export const playExpiring = async (deployment: Deployment, records: Records): Promise<void> => {
  const { nodes, setup } = deployment
  const endsAt = nowMs() + 1000 * (setup.lifetimeSeconds ?? 90 + (1 + nodes.length) * records.count / 2500)
  const saved = await playUntilDeletion(deployment, { ...records, endsAt }).catch((cause: unknown) => {
    throw nowMs() < endsAt ? cause : new Violation("the records expired too soon: give a longer --lifetime", { cause })
  })
  await awaitExpiry(deployment, records.count, endsAt)
  await scanAll(deployment, { ...records, deleted: "" })
  await restore(deployment, saved)
}

/** Only one scan, which comes last, so that it also checks the deletion. */
export const playOrdered = async (deployment: Deployment, records: Records): Promise<void> => {
  const imported = { ...records, isOrdered: true }
  await startAndImport(deployment, imported)
  await killAndRestart(deployment)
  await getSome(deployment, imported)
  const left = { ...await overwrite(deployment, imported, 100), deleted: "0" }
  await phase(deployment, "deletion of a tenth", () => deletePrefix(deployment, left.prefix + left.deleted))
  await scanAll(deployment, left)
}
