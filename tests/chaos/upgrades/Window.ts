/** The way back of a cluster whose nodes all run the new build, and the finish of its upgrade (I140). */
import { ownLevel } from "@distkv/core/internal"
import { until } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"
import { type Build, type Cluster, current, expectText, fail, names } from "./Cluster.ts"
import type { Indexes } from "./Indexes.ts"
import { findWayBack } from "./Releases.ts"

/** Waits until each node names this release as the cluster's way back, or none. */
export const awaitWayBack = async (cluster: Cluster, release: string | undefined): Promise<void> => {
  for (const name of names) {
    const says = async () => (await cluster.readStatus(name)).upgrade?.rollbackTo === release || undefined
    await until(`${name} names ${release ?? "no release"} as the way back`, 10_000, says, 100)
  }
}

/** Returns the time at which the 24 hours end. */
const awaitWindow = (cluster: Cluster, old: Build): Promise<number> =>
  until("the 24 hours begin", 10_000, async () => {
    const { upgrade } = await cluster.readStatus("n1")
    return upgrade?.rollbackTo === old.name ? upgrade.finishesAt ?? undefined : undefined
  }, 100)

const finish = (cluster: Cluster, build: Build): void =>
  expectText(
    `the command line of ${build.name} with ${cluster.describeMix()}`,
    cluster.runCommand(build, "n1", "upgrade", "--finish"),
    "the upgrade is finished"
  )

/** The release has the level of the new build, so not even a finish closes the way back. */
const checkOpenWay = async (cluster: Cluster, old: Build): Promise<void> => {
  await awaitWayBack(cluster, undefined)
  for (const build of [old, current]) finish(cluster, build)
  await cluster.recreate(old)
  finish(cluster, current)
  await cluster.recreate(current)
  await awaitWayBack(cluster, undefined)
}

const checkClosingWay = async (cluster: Cluster, indexes: Indexes, old: Build): Promise<void> => {
  const first = await awaitWindow(cluster, old)
  await cluster.recreate(current)
  if (await awaitWindow(cluster, old) !== first) fail("a restart has begun the 24 hours anew")
  // No new node sees this rollback, so the old leader itself must drop the note.
  await cluster.recreate(old)
  finish(cluster, current)
  await sleep(2000)
  await cluster.recreate(current)
  if (await awaitWindow(cluster, old) <= first) fail("the 24 hours went on through a rollback")
  await indexes.checkAround(() => {
    finish(cluster, current)
    return awaitWayBack(cluster, undefined)
  })
  expectText("an old node that joins", await cluster.tryToJoin(old), `it does not support level ${ownLevel}`)
  // The orderly stop leaves the finish in the node's own data.
  await cluster.stop("n1")
  await cluster.expectAtStart("n1", old, `does not support (level ${ownLevel})`)
  await cluster.launch("n1", current)
}

/** `old` must be a release. */
export const checkWindow = (cluster: Cluster, indexes: Indexes, old: Build): Promise<void> =>
  findWayBack(old.name) === undefined ? checkOpenWay(cluster, old) : checkClosingWay(cluster, indexes, old)
