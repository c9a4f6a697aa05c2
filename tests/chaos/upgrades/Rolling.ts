/** An upgrade node by node and under load, its rollback, and a second upgrade. */
import { until } from "@distkv/harness"
import { type Build, type Cluster, current } from "./Cluster.ts"
import type { Load } from "./Load.ts"
import { refusedRelease, supportedReleases } from "./Releases.ts"
import { awaitWayBack, checkWindow } from "./Window.ts"

const awaitFloor = (cluster: Cluster): Promise<true> =>
  until(
    `the first new node has ended the way back to ${refusedRelease}`,
    10_000,
    async () => (await cluster.readStatus("n1")).upgrade?.rollbackTo !== refusedRelease || undefined,
    100
  )

/** With a `founder`, the cluster comes from that release, and its upgrade to `old` is never finished by hand. */
export const upgradeAndRollBack = async (cluster: Cluster, load: Load, old: Build, founder?: Build): Promise<void> => {
  await cluster.found(founder ?? old)
  await load.during(async () => {
    if (founder !== undefined) {
      await load.restartEach(old)
      await awaitWayBack(cluster, founder.name)
    }
    // Each build leads and follows the other.
    await load.transfer("n1")
    await load.restart("n3", current)
    if (founder !== undefined) await awaitFloor(cluster)
    await load.transfer("n3")
    await load.restart("n2", current)
    await load.restart("n2", old)
    await load.transfer("n1")
    await load.restart("n2", current)
    await load.restart("n1", current)
    await load.transfer("n2")
    await load.restartEach(old)
  })
  await load.audit()
  await load.during(() => load.restartEach(current))
  if (supportedReleases.includes(old.name)) await checkWindow(cluster, old)
}
