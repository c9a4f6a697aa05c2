/** A new index over the records gets ready: through a killed leader, or inside one service. */
import { end, until, Violation } from "@distkv/harness"
import { awaitLeader, type Deployment, loaderAt, patienceMs, readMetric, startNode } from "./Deployment.ts"
import { deletePrefix, startAndImport } from "./Life.ts"
import { phase } from "./Phases.ts"
import { ask } from "./Processes.ts"
import type { Records } from "./programs/Records.ts"

const checkAll = (deployment: Deployment, records: Records, count: number): Promise<unknown> =>
  phase(deployment, `lookups among ${count}`, async () => {
    for (const { url } of deployment.nodes) await ask(deployment.loader!, "checkIndex", [url], records, count)
  })

export const playIndexed = async (deployment: Deployment, plain: Records): Promise<void> => {
  const { count } = plain
  const imported = { ...plain, isJson: true }
  const changed = { ...imported, strides: [47] }
  await startAndImport(deployment, imported)
  const { leader } = await awaitLeader(deployment)
  const others = { ...deployment, nodes: deployment.nodes.filter((node) => node !== leader) }
  const urls = deployment.nodes.map(({ url }) => url)
  const countEntries = async (): Promise<number> => await readMetric(others.nodes[0]!, "kv_keys") - count
  const awaitEntries = (share: number): Promise<unknown> =>
    until("the index fills", patienceMs, async () => await countEntries() > share * count || undefined, 200)

  // The caller leaves at once. The store continues alone.
  await phase(deployment, "pass, a third of filling", async () => {
    await ask(deployment.loader!, "declareIndex", urls, imported)
    await awaitEntries(1 / 3)
  })
  await phase(others, "kill of the leader", () => end(leader.process!).then(() => awaitLeader(others)), {
    elects: true
  })
  if (await countEntries() >= count) throw new Violation("the index was ready before the kill: give a larger --scale")
  await phase(deployment, "its return", () => startNode(deployment, leader).then(() => awaitLeader(deployment)))
  await phase(deployment, "the rest, with overwrites", async () => {
    await ask(await loaderAt(deployment), "write", changed)
    await ask(deployment.loader!, "awaitIndex", urls, changed)
  })
  await checkAll(deployment, changed, count)
  await phase(deployment, "deletion by prefix", () => deletePrefix(deployment, plain.prefix))
  await checkAll(deployment, changed, 0)
}

/** The pass through the schema runs in the process that declares, so only here does it share the node's container. */
export const playIndexedService = async (deployment: Deployment, plain: Records): Promise<void> => {
  const imported = { ...plain, isJson: true }
  const changed = { ...imported, strides: [47] }
  await startAndImport(deployment, imported)
  await phase(deployment, "pass through the schema", () => ask(deployment.loader!, "declareIndex", [], imported))
  await phase(deployment, "filling, with overwrites", async () => {
    await ask(deployment.loader!, "write", changed)
    await ask(deployment.loader!, "awaitIndex", [], changed)
  })
  await checkAll(deployment, changed, plain.count)
}
