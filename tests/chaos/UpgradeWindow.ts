/** The part of `npm run mixed` for an older build with a level: its rollback, and the finish (I140). */
import { until, Violation } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"

export type Build = "old" | "new"

export interface Upgrade {
  readonly rollbackTo: string
  readonly finishesAt: number | null
}

export interface MixedCluster {
  /** The version of the older build, if that is a release with a level. */
  readonly oldRelease: string | undefined
  /** What n1 says. */
  readonly readUpgrade: () => Promise<Upgrade | undefined>
  /** Stops all nodes, and starts them with this build. */
  readonly recreate: (build: Build) => Promise<void>
  /** Runs `upgrade --finish` with the command line of this build. Returns its output. */
  readonly finish: (build: Build) => string
  /** Starts an empty node of the older build that asks to join. Returns its log once it has ended. */
  readonly joinWithOld: () => Promise<string>
}

export const expectText = (what: string, text: string, expected: string): void => {
  if (!text.includes(expected)) throw new Violation(`${what} should say "${expected}", but says: ${text}`)
  console.log(`${what}: ${text.trim().split("\n").findLast((line) => line.includes(expected))}`)
}

const awaitWindow = ({ oldRelease, readUpgrade }: MixedCluster): Promise<number> =>
  until("the 24 hours begin", 10_000, async () => {
    const upgrade = await readUpgrade()
    return upgrade?.rollbackTo === oldRelease ? upgrade?.finishesAt ?? undefined : undefined
  }, 100)

/** All nodes run the new build when it begins. */
export const checkWindow = async (cluster: MixedCluster): Promise<void> => {
  const first = await awaitWindow(cluster)
  // The command of 0.5.0 finishes only its own level. Later ones finish that of the node.
  if (cluster.oldRelease === "0.5.0") {
    expectText("the old command line", cluster.finish("old"), "the upgrade is finished")
  }
  await cluster.recreate("new")
  if (await awaitWindow(cluster) !== first) throw new Violation("a restart has begun the 24 hours anew")
  // No new node sees this rollback, so the old leader itself must drop the note.
  await cluster.recreate("old")
  expectText("the new command line on old nodes", cluster.finish("new"), "the upgrade is finished")
  await sleep(2000)
  await cluster.recreate("new")
  if (await awaitWindow(cluster) <= first) throw new Violation("the 24 hours went on through a rollback")
  expectText("the new command line", cluster.finish("new"), "the upgrade is finished")
  if (await cluster.readUpgrade() !== undefined) throw new Violation("the finished upgrade is still pending")
  expectText("an old node that joins", await cluster.joinWithOld(), "it does not support level 5")
}
