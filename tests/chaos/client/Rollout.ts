/** A rollout adds a field with a default and indexes that state it, while the old replicas keep writing. */
import { end, until } from "@distkv/harness"
import { join } from "node:path"
import { patienceMs } from "../replicas/Fleet.ts"
import { atLeast, atMost, info } from "../run/Report.ts"
import { ask } from "./Members.ts"
import type { ClusterNode } from "./Nodes.ts"
import type { Audit, Ledger } from "./programs/rollout.ts"
import type { Trial, TrialSetup } from "./Trial.ts"

/** Each replica creates so many records in each mix of versions. The pass before a declaration then needs two pages. */
const recordsPerMix = 250

const useVersion = (node: ClusterNode, { current }: TrialSetup, version: "new" | "old"): void => {
  node.program = [process.execPath, join(current.directory, "rollout.ts"), version]
  node.hasIpc = true
}

export const prepareRollout = ({ nodes }: Trial, setup: TrialSetup): void =>
  nodes.all.forEach((node) => useVersion(node, setup, "old"))

const awaitRecords = async (node: ClusterNode): Promise<void> => {
  const count = async (): Promise<number> => await ask(node, "count") as number
  const goal = await count() + recordsPerMix
  await until(`${node.id} creates records`, 2 * patienceMs, async () => await count() >= goal || undefined, 200)
}

export const playRollout = async ({ figures, nodes, problems }: Trial, setup: TrialSetup): Promise<void> => {
  const ledgers: Array<Ledger> = []
  const finish = async (node: ClusterNode): Promise<unknown> => ledgers.push(await ask(node, "finish") as Ledger)
  await Promise.all(nodes.all.map((node) => ask(node, "write").then(() => awaitRecords(node))))
  for (const node of nodes.all.toReversed()) {
    await finish(node)
    await end(node.child!, "SIGTERM")
    useVersion(node, setup, "new")
    await nodes.start(node)
    await nodes.waitUntilWhole()
    await ask(node, "write")
    // It writes only once its indexes are ready, so the old replicas have then written before, during and after that.
    await awaitRecords(node)
    await Promise.all(nodes.all.map(awaitRecords))
  }
  await Promise.all(nodes.all.map(finish))

  const [acknowledged, failures] = [ledgers.flatMap((one) => one.acknowledged), ledgers.flatMap((one) => one.failures)]
  problems.push(...failures)
  figures.push(info("acknowledged writes", acknowledged.length, ""), atMost("failed writes", failures.length, 0, ""))
  for (const node of nodes.all) {
    const { problems: found, records, withoutPlan } = await ask(node, { audit: acknowledged }) as Audit
    problems.push(...found.map((problem) => `${node.id}: ${problem}`))
    figures.push(atLeast(`${node.id}: records without the field, of ${records}`, withoutPlan, 6 * recordsPerMix, ""))
  }
}
