/** The new build and a release before the floor refuse each other's company, and neither loses anything by it. */
import { until } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"
import { type Build, type Cluster, current, expectText, fail, limitMs } from "./Cluster.ts"
import type { Load } from "./Load.ts"
import { floorRelease } from "./Releases.ts"
import { awaitWayBack } from "./Window.ts"

const reason = `before ${floorRelease}`
/** Several election timeouts, in which a node that was admitted would become ready. */
const watchMs = 4000

/** The line must also name the way, which leads through the release of the floor. */
const awaitRefusal = async (cluster: Cluster, name: string): Promise<void> => {
  const line = await until(
    `${name} logs "${reason}"`,
    limitMs,
    () => cluster.readRecentLog(name).split("\n").find((one) => one.includes(reason)),
    100
  )
  expectText(`the log of ${name}`, line, `to ${floorRelease}`)
}

const expectLeftOut = async (cluster: Cluster, name: string): Promise<void> => {
  for (const end = performance.now() + watchMs; performance.now() < end; await sleep(100)) {
    if (await cluster.isReady(name)) fail(`${name} is ready with ${cluster.describeMix()}`)
  }
  const { status } = await cluster.request(name, "/v1/kv/refused?timeout=1s", { method: "PUT", body: "" })
  if (status !== 503) fail(`a write at ${name} got the status ${status}, on which clients do not fail over`)
}

const tryOneNewNode = async (cluster: Cluster, load: Load, refused: Build): Promise<void> => {
  await load.during(async () => {
    await load.stop("n3")
    await cluster.start("n3", current)
    await awaitRefusal(cluster, "n3")
    await expectLeftOut(cluster, "n3")
    await load.awaitProgress()
    await cluster.stop("n3")
    await cluster.launch("n3", refused)
    await load.transfer("n3")
    await load.awaitProgress()
  })
  await load.audit()
  await awaitWayBack(cluster, undefined)
}

/** The operator forgets n3. The others change together, since one new node would have no quorum. */
const tryOneOldNode = async (cluster: Cluster, load: Load, floor: Build): Promise<void> => {
  cluster.serving.delete("n3")
  await cluster.recreate(current, ["n1", "n2"])
  await awaitRefusal(cluster, (await cluster.readStatus("n1")).leader ?? fail("the new nodes have no leader"))
  await load.audit(["n3"], "stale")
  await load.during(async () => {
    await expectLeftOut(cluster, "n3")
    await load.restart("n3", floor)
    await load.restart("n3", current)
  })
}

export const refuseBothWays = async (cluster: Cluster, load: Load, refused: Build, floor: Build): Promise<void> => {
  await cluster.found(refused)
  await tryOneNewNode(cluster, load, refused)
  await tryOneOldNode(cluster, load, floor)
}
