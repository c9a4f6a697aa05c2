/** An upgrade node by node and under load, its rollback, and a second upgrade. */
import { until } from "@distkv/harness"
import { type Build, type Cluster, current, delayCheckpoints, names } from "./Cluster.ts"
import { Indexes } from "./Indexes.ts"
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
  const indexes = new Indexes(cluster, load, old)
  const restart = async (build: Build, ...which: ReadonlyArray<string>): Promise<void> => {
    for (const name of which) await load.restart(name, build).then(() => indexes.use())
  }
  const declareFirst = (): Promise<void> => indexes.declare(old, "n1", "byEmail", "byTeam").then(() => indexes.use())
  await cluster.found(founder ?? old)
  await load.during(async () => {
    if (founder !== undefined) {
      await load.restartEach(old)
      await awaitWayBack(cluster, founder.name)
    }
    // Each build leads and follows the other, and replays its log.
    await load.transfer("n1")
    await load.restart("n3", delayCheckpoints(old))
    if (founder === undefined) await declareFirst()
    await load.crash("n3", current)
    // The founder's level has no indexes.
    if (founder !== undefined) await awaitFloor(cluster).then(declareFirst)
    await indexes.refuseDefault("n2", "n3")
    await indexes.use()
    await load.transfer("n3")
    await restart(delayCheckpoints(current), "n2")
    await indexes.declare(current, "n2", "third", "fourth")
    await load.crash("n2", old)
    await indexes.use()
    await load.transfer("n1")
    await restart(current, "n2", "n1")
    await load.transfer("n2")
    await restart(old, ...names)
  })
  await load.audit()
  await indexes.audit()
  await load.during(() => restart(current, ...names))
  if (supportedReleases.includes(old.name)) await checkWindow(cluster, indexes, old)
  await indexes.audit()
}
