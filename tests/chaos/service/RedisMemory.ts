/** Redis' keys in containers, with default options. */
import { drawPort, until, Violation } from "@distkv/harness"
import { mkdirSync, rmSync } from "node:fs"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { atLeast, atMost, type Figure, info } from "../run/Report.ts"
import { withContainers } from "./Cgroups.ts"
import { Container, type Limits, MiB } from "./Container.ts"
import { type CacheLoad, connectOnce, KeptJobs, pages, readInfo, sendAll, sessions } from "./RedisFilling.ts"
import { stallMs } from "./Replicas.ts"

/** It leaves out BullMQ's mark of its last check for stalled jobs, which expires after 30 seconds. */
const countKeys = async ({ port }: Container): Promise<number> => {
  const redis = connectOnce(port)
  // A script would be stored, and so evict a key.
  const [keys, marks] = await Promise.all([redis.dbsize(), redis.exists("bull:mails:stalled-check")])
  redis.disconnect()
  return keys - marks
}

/** Kills the full node, and expects all its keys back. */
const restart = async (container: Container, name: string): Promise<ReadonlyArray<Figure>> => {
  const [keys, peak] = [await countKeys(container), container.takePeakMiB()]
  await container.replica.kill()
  await container.start()
  const figures = [
    info(`${name}: most memory`, peak, "MiB"),
    atMost(
      `${name}: keys more or less after the restart, of ${keys}`,
      Math.abs(await countKeys(container) - keys),
      0,
      ""
    ),
    info(`${name}: most memory while loading`, container.takePeakMiB(), "MiB")
  ]
  console.log(`${name}: ${keys} keys, at most ${peak.toFixed(0)} MiB`)
  return figures
}

const remove = async ({ replica }: Container): Promise<void> => {
  await replica.kill()
  rmSync(replica.dataDir, { recursive: true })
}

const churn = async (
  project: string,
  limits: Limits,
  name: string,
  load: CacheLoad
): Promise<ReadonlyArray<Figure>> => {
  const container = await Container.create(project, name, limits, { POLICY: load.policy })
  await container.start()
  const { maxMemory } = await container.describe()
  await sendAll(container.port, load, [0, Math.ceil(10 * maxMemory / load.bytes)])
  const { usedMemory } = await container.describe()
  const figures = [
    atLeast(
      `${name}: memory of the keys, with a limit of ${maxMemory / MiB}`,
      usedMemory! / MiB,
      maxMemory / MiB / 2,
      "MiB"
    ),
    info(`${name}: data directory`, container.readDiskMiB(), "MiB"),
    ...await restart(container, name)
  ]
  const full = container.readBytes()
  await sendAll(container.port, { perRound: 1, command: () => ["FLUSHALL"] }, [0, 1])
  await until(
    "the memory falls after FLUSHALL",
    stallMs,
    () => container.readBytes() < full - usedMemory! / 2 || undefined
  )
  await remove(container)
  return figures
}

const keepJobs = async (project: string, limits: Limits): Promise<ReadonlyArray<Figure>> => {
  const container = await Container.create(project, "jobs", limits, {})
  await container.start()
  const withQueue = async <Result>(use: (jobs: KeptJobs) => Promise<Result>): Promise<Result> => {
    const jobs = new KeptJobs(container.port)
    try {
      return await use(jobs)
    } finally {
      await jobs.close()
    }
  }
  const figures = [
    atLeast("jobs: completed before OOM", await withQueue((jobs) => jobs.fill()), 20_000, ""),
    ...await restart(container, "jobs"),
    ...await withQueue(async (jobs) => {
      await jobs.keepFewer()
      const copies = await jobs.fillWithCopies()
      await jobs.clean()
      return [atLeast("jobs: removed by queue.clean", copies, 20_000, "")]
    }),
    info("jobs: most memory while they are removed", container.takePeakMiB(), "MiB")
  ]
  await remove(container)
  return figures
}

export const fillOneNode = (limits: Limits) => (project: string): Promise<ReadonlyArray<Figure>> =>
  withContainers(async () => [
    ...await churn(project, limits, "pages", pages),
    ...await churn(project, limits, "sessions", sessions),
    ...await keepJobs(project, limits)
  ])

export const startThree = async (
  project: string,
  limits: Limits,
  more: Record<string, string>,
  makeDataDir?: (directory: string) => void
): Promise<Array<Container>> => {
  const ports = [await drawPort(), await drawPort(), await drawPort()]
  const shared = { PEERS: ports.map((port) => `127.0.0.1:${port}`).join(), SECRET: crypto.randomUUID() }
  return await Promise.all(ports.map(async (port) => {
    const env = { ...shared, RAFT: String(port), POLICY: "allkeys-lru", ...more }
    const container = await Container.create(project, `n${port}`, limits, env)
    makeDataDir?.(container.replica.dataDir)
    await container.start()
    return container
  }))
}

export const findOwner = (all: ReadonlyArray<Container>): Promise<Container> =>
  until("an owner", stallMs, async () => {
    const descriptions = await Promise.all(all.map((one) => one.describe()))
    return all.find((_, i) => descriptions[i]!.isOwner)
  })

const mixed = { perRound: 500, command: (n: number) => (n % 100 === 0 ? pages : sessions).command(n) }

/** The cache is full of pages and sessions. Its client is on a replica that survives. */
export const fillThreeReplicas =
  (limits: Limits, hasBucket: boolean = false) => (project: string): Promise<ReadonlyArray<Figure>> =>
    withContainers(async () => {
      const bucket = join(project, "bucket")
      mkdirSync(bucket)
      const all = await startThree(project, limits, hasBucket ? { BACKUP: pathToFileURL(bucket).href } : {})
      await countKeys(all[0]!)
      const { maxMemory } = await all[0]!.describe()
      const count = Math.ceil(maxMemory / (pages.bytes / 100 + sessions.bytes))
      await sendAll(all[0]!.port, mixed, [0, 2 * count])
      const replace = async (owner: Container): Promise<boolean> => {
        const findOutcome = async () => {
          const { isOwner, isWritingImage } = await owner.describe()
          return isOwner ? isWritingImage || undefined : false
        }
        if (!(await until("the owner writes an image", 5 * stallMs, findOutcome))) return false
        await remove(owner)
        console.log("the owner was killed during an image")
        await findOwner(all.filter((one) => one !== owner))
        await owner.start()
        const hasKeys = async () => ((await owner.describe()).usedMemory ?? 0) > maxMemory / 2 || undefined
        return await until("the empty replica has caught up under load", 5 * stallMs, hasKeys, 200)
      }
      let [owner, entrance] = all as [Container, Container]
      // A machine that is short of CPU time may change the owner by itself.
      for (let isDone = false, attempt = 1; !isDone; attempt++) {
        if (attempt > 10) throw new Violation("the owner keeps changing without a fault")
        owner = await findOwner(all)
        entrance = all.find((one) => one !== owner)!
        let isOver = false
        const load = sendAll(entrance.port, mixed, [attempt * 1e9, Infinity], () => isOver)
        ;[isDone] = await Promise.all([replace(owner).finally(() => isOver = true), load])
      }
      const redis = connectOnce(entrance.port)
      const [keys, used] = [await redis.dbsize(), await readInfo(redis, "used_memory")]
      redis.disconnect()
      for (const one of all) await one.awaitKeys(keys)
      return [
        atLeast(`memory of the ${keys} keys on each replica`, used / MiB, maxMemory / MiB / 2, "MiB"),
        info("most memory of the killed owner and its replacement", owner.takePeakMiB(), "MiB"),
        ...all.filter((one) => one !== owner).map((one) => info("most memory of a survivor", one.takePeakMiB(), "MiB"))
      ]
    })
