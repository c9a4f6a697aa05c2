/** Who votes and who stays under `distkv run`: jobs with `voter: false`, and a service that hangs at a stop of all. */
import { end, until } from "@distkv/harness"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { atLeast, atMost, type Figure } from "../../run/Report.ts"
import { lastRelease } from "../../upgrades/Releases.ts"
import { installOldRelease } from "../RedisUpgrade.ts"
import { type Replica, stallMs } from "../Replicas.ts"
import type { Recipe } from "../RunScenarios.ts"
import { Deployment } from "./Deployment.ts"

const all = [0, 1, 2]

/** Lets the command end by itself, without a stop signal. */
const finish = (job: Replica): Promise<void> => job.stopBy((child) => child.kill("SIGUSR2"), 0)

/**
 * A worker runs from before the first replica to the end. A cron job runs in each gap of a rolling update, always on
 * the same directory. `versions` are the projects from which the replicas run, first and after each update.
 */
export const runJobs = async (
  project: string,
  recipe: Recipe,
  versions: ReadonlyArray<string> = [project, project]
): Promise<ReadonlyArray<Figure>> => {
  const deployment = await Deployment.make(join(project, "jobs"), recipe)
  const { replicas } = deployment
  const startAll = async (version: string): Promise<void> => {
    await Promise.all(all.map((i) => deployment.startReplica(version, i)))
    await deployment.awaitVoters()
  }
  const standings: Array<string> = []
  let lost = 0
  const check = async (job: Replica): Promise<void> => {
    lost += await deployment.countLost(job)
    standings.push(...(await deployment.listJobs(job)).map(({ standing }) => standing))
  }
  const [worker] = await Promise.all([
    deployment.startJob(project, "worker"),
    sleep(4000).then(() => startAll(versions[0]!))
  ])
  for (const version of versions.slice(1)) {
    for (const i of all) {
      await replicas[i]!.stopForUpdate(0)
      const cron = await deployment.startJob(project, "cron")
      await check(cron)
      await deployment.startReplica(version, i)
      await (i === 1 ? cron.kill() : finish(cron))
      await check(worker)
    }
    console.log("a rolling update")
  }
  await Promise.all(replicas.map((replica) => replica.stopForUpdate(0)))
  await startAll(versions.at(-1)!)
  await until(
    "the worker has joined again",
    stallMs,
    async () => (await fetch(`${worker.storeUrl}/readyz`)).ok || undefined,
    200
  )
  console.log("a stop of all at once")
  for (const replica of replicas) await check(worker).then(() => replica.stopForUpdate(0))
  await finish(worker)
  await startAll(versions.at(-1)!)
  console.log("a stop of one after another")
  lost += await deployment.countLost(replicas[0]!)
  await Promise.all(replicas.map((replica) => replica.stopForUpdate(0)))
  return [
    atLeast("standings of jobs seen", standings.length, 12, ""),
    atMost("of those, not as a permanent learner", standings.filter((one) => one !== "learner").length, 0, ""),
    atMost("acknowledged writes lost", lost, 0, "")
  ]
}

export const runJobsThroughRollback = (
  project: string,
  releases: string | undefined
): Promise<ReadonlyArray<Figure>> => {
  const old = installOldRelease(project, lastRelease, releases)
  return runJobs(project, "volumes", [old, project, old])
}

/** The replica that gets its signal last becomes the last voter. If that one hangs, no version can seal the bucket. */
const hangs = [
  { clients: "connected", signalled: "first", graceMs: 40_000 },
  { clients: "unconnected", signalled: "first", graceMs: 10_000 },
  { clients: "unconnected", signalled: "last", graceMs: 10_000 }
] as const

const stopWithHang = async (
  project: string,
  { clients, graceMs, signalled }: typeof hangs[number]
): Promise<{ readonly lost: number; readonly seals: number }> => {
  const deployment = await Deployment.make(join(project, `${clients}-${signalled}`), "bucket")
  await Promise.all(all.map((i) => deployment.startReplica(project, i, i === 0 ? { HANGS: clients } : {})))
  await deployment.awaitVoters()
  for (const replica of deployment.replicas) await deployment.countLost(replica)
  await Promise.all(deployment.replicas.map(async ({ child }, i) => {
    await sleep((i === 0) === (signalled === "first") ? 0 : 500)
    child!.kill("SIGTERM")
    await sleep(graceMs)
    await end(child!)
  }))
  const seals = Number(deployment.wasSealed)
  await deployment.startReplica(project, 1)
  const lost = await deployment.countLost(deployment.replicas[1]!)
  await deployment.replicas[1]!.stopForUpdate(0)
  return { lost, seals }
}

export const compareHangs = async (project: string, releases: string | undefined): Promise<ReadonlyArray<Figure>> => {
  const old = installOldRelease(project, lastRelease, releases)
  const figures: Array<Figure> = []
  for (const hang of hangs) {
    const [before, now] = await Promise.all([stopWithHang(old, hang), stopWithHang(project, hang)])
    const name = `${hang.clients}, signalled ${hang.signalled}`
    console.log(name, { before, now })
    figures.push(
      atMost(`${name}: writes lost, against ${lastRelease}`, now.lost, before.lost, ""),
      atLeast(`${name}: seals, against ${lastRelease}`, now.seals, before.seals, "")
    )
  }
  return figures
}
