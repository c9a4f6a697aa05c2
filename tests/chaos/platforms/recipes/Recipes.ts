/** What each of the manual's two recipes must survive without an operator, with the installed package. */
import { isAlive, readOutput, until } from "@distkv/harness"
import { dirname } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { urlFor } from "../../replicas/Calls.ts"
import { patienceMs } from "../../replicas/Fleet.ts"
import { serviceName } from "../../replicas/Hosts.ts"
import type { Trial } from "../../replicas/Trial.ts"
import { findWayBack, histories, type History, lastRelease } from "../../upgrades/Releases.ts"
import type { Platform, Scenario } from "../Platform.ts"
import { findDistkv, type Release } from "./Releases.ts"
import { Rollout, startMs } from "./Rollout.ts"

interface RecipeScenario {
  readonly description: string
  /** It begins with the first. */
  readonly releases: readonly [Release, ...ReadonlyArray<Release>]
  readonly run: (rollout: Rollout, trial: Trial, platform: Platform) => Promise<void>
}

const sizes: RecipeScenario = {
  description: "3, 2, 1, 2, 5, 1, 0 and 3 replicas, with a rolling update at each size",
  releases: ["current"],
  run: async (rollout) => {
    for (const count of [3, 2, 1, 2, 5, 1, 0, 3]) {
      await rollout.scale(count)
      await rollout.update()
      if (count > 0) await rollout.audit()
    }
  }
}

const next: RecipeScenario = {
  description: "next start is updated five times as one replica, and five times as three",
  releases: ["next"],
  run: async (rollout, _, platform) => {
    // With volumes, a lone replica begins without peers. It gets them with its first update.
    if (rollout.recipe === "volumes") platform.set({ DISTKV_PEERS: "" })
    for (const count of [1, 3]) {
      await rollout.scale(count)
      platform.set({ DISTKV_PEERS: `${serviceName}:12000` })
      for (let i = 0; i < 5; i++) await (i % 2 === 0 ? rollout.update() : rollout.recreate())
      await rollout.audit()
    }
  }
}

/** Starts the bad release at these ordinals, and withdraws it once one replica has thrown. */
const tryBadRelease = async (rollout: Rollout, trial: Trial, ordinals: ReadonlyArray<number>): Promise<void> => {
  rollout.use("current", "--throw")
  const bad = await rollout.start(ordinals)
  for (const replica of bad) trial.fleet.allowCrash(replica)
  const first = await until("the bad release exits", startMs, () => bad.find(({ child }) => !isAlive(child)))
  await rollout.stop(bad)
  for (const replica of bad) {
    const key = /a bad release has written (w-\w+)/.exec(replica.readLog())?.[1]
    if (key !== undefined) trial.writes.acknowledged.push({ key, at: performance.now() })
    else trial.check(replica !== first, `${replica.host.name} has ended before its write`)
  }
  // Each may have started a cluster from the bucket, and sealed it again.
  if (rollout.recipe === "bucket" && rollout.replicas.length === 0) trial.expectedClusters += bad.length
  rollout.use("current")
}

const throws: RecipeScenario = {
  description: "a release that throws after open replaces one replica, all three, and a lone one, and is rolled back",
  releases: ["current"],
  run: async (rollout, trial) => {
    for (const [count, ordinals] of [[3, [2]], [3, [0, 1, 2]], [1, [0]]] as const) {
      await rollout.scale(count)
      await rollout.scale(count - ordinals.length)
      for (let restarts = 0; restarts < 2; restarts++) await tryBadRelease(rollout, trial, ordinals)
      await rollout.scale(count)
      await rollout.audit()
    }
    await rollout.scale(3)
    await rollout.audit()
  }
}

const upgradeAfter = (history: History, description: string): RecipeScenario => ({
  description,
  releases: [...history, "current"],
  run: async (rollout, trial, platform) => {
    const old = history.at(-1)!
    const deploy = async (release: Release, how: "update" | "recreate"): Promise<void> => {
      rollout.use(release)
      await rollout[how]()
      await rollout.audit()
    }
    const awaitWayBack = (release: string | undefined): Promise<true> =>
      until(`the status names ${release ?? "no release"} as the way back`, patienceMs, async () => {
        const { upgrade } = JSON.parse(await platform.ask(rollout.replicas[0]!, "GET", "/status"))
        const isOpen = upgrade?.rollbackTo === release && upgrade?.finishesAt > Date.now()
        return (release === undefined ? upgrade === undefined : isOpen) || undefined
      }, 200)
    await rollout.scale(3)
    await rollout.audit()
    if (history.length > 1) {
      await deploy(old, "update")
      await awaitWayBack(history[0])
    }
    for (const how of ["update", "recreate"] as const) {
      await deploy("current", how)
      await awaitWayBack(findWayBack(old))
      await deploy(old, how)
    }
    await deploy("current", "update")
    const flags = ["--endpoint", urlFor(rollout.replicas[0]!), "--token-file", trial.fleet.tokenFile]
    trial.fleet.note(await readOutput([...findDistkv(dirname(trial.setup.directory)), "upgrade", "--finish", ...flags]))
    await awaitWayBack(undefined)
    // From now on, writes wait for the bucket. A backup that lagged would lose some of those in this pause.
    await sleep(2500)
    await rollout.crash()
    await rollout.audit()
    await deploy("current", "recreate")
    await awaitWayBack(undefined)
  }
})

const all = {
  sizes,
  next,
  throws,
  "upgrade": upgradeAfter(
    histories.finished,
    `${lastRelease} is upgraded and rolled back, in turn and all at once, and is then upgraded for good and killed`
  ),
  "upgrade-unfinished": upgradeAfter(histories.unfinished, "the same if its own upgrade was never finished")
}

export const recipeScenarios: ReadonlyArray<[string, Scenario]> = Object.entries(all)
  .flatMap(([name, { description, releases, run }]) =>
    (["volumes", "bucket"] as const).map((recipe): [string, Scenario] => [`${recipe}-${name}`, {
      description,
      releases,
      run: (platform, trial) => {
        const rollout = new Rollout(recipe, platform, trial)
        rollout.use(releases[0])
        return run(rollout, trial, platform)
      }
    }])
  )
