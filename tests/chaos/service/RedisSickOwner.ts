/** One replica's stalled disk, full container or lack of descriptors must not hold up the clients of Redis. */
import { atExit, system, until, Violation } from "@distkv/harness"
import { mkdirSync, readFileSync } from "node:fs"
import { setTimeout as sleep } from "node:timers/promises"
import { atLeast, atMost, type Figure, info } from "../run/Report.ts"
import { withContainers } from "./Cgroups.ts"
import { Container, MiB } from "./Container.ts"
import { StrictClient } from "./RedisClient.ts"
import { increments } from "./RedisCounters.ts"
import { connectOnce, pages, readInfo, sendAll, sessions } from "./RedisFilling.ts"
import { findOwner, startThree } from "./RedisMemory.ts"
import { stallMs } from "./Replicas.ts"

type Play = (project: string) => Promise<ReadonlyArray<Figure>>

const longestPauseMs = 2000

/** Counts in each way and adds keys on each replica, with clients that never retry. Returns their longest waits. */
const writeDuring = async (all: ReadonlyArray<Container>, fault: () => Promise<unknown>): Promise<Array<number>> => {
  const problems: Array<string> = []
  let [isOver, warmClients] = [false, 0]
  const write = async ({ replica }: Container): Promise<number> => {
    const waits = await Promise.all(
      Object.entries(increments).map(async ([name, increment]) => {
        const key = `${name}:${crypto.randomUUID()}`
        const client = new StrictClient(`${name} on ${replica.name}`, replica.redisUrl, (text) => problems.push(text))
        for (let n = 1; problems.length === 0; n++, await sleep(100)) {
          await increment(client, key, n)
          await client.check([["set", `${key}:${n}`, n], "OK"])
          if (isOver) break
          if (n > 1) continue
          // The first round, which connects and compiles Lua, comes before the fault.
          client.longestWaitMs = 0
          warmClients++
        }
        client.close()
        return client.longestWaitMs
      })
    )
    return Math.max(...waits)
  }
  const areWarm = (): true | undefined => warmClients === all.length * Object.keys(increments).length || undefined
  const played = until("all clients have written", stallMs, areWarm).then(fault).finally(() => isOver = true)
  const [waits] = await Promise.all([Promise.all(all.map(write)), played])
  if (problems.length > 0) throw new Violation(problems.join("; "))
  return waits
}

const mountLoopDevice = (directory: string, image: string, size: string): void => {
  mkdirSync(directory)
  system("mkfs.ext4", "-q", "-E", "lazy_journal_init=1", image, size)
  system("mount", "-o", "loop,noinit_itable", image, directory)
  atExit(() => system("umount", "--lazy", directory))
}

/**
 * The data's device lies in a second file system, and stalls while that one is frozen. Freezing the data's own file
 * system would stop the whole process.
 */
const mountVolume = (directory: string): void => {
  mountLoopDevice(`${directory}.volume`, `${directory}.image`, "3g")
  mountLoopDevice(directory, `${directory}.volume/image`, "2g")
}

export const stallOwners: Play = async (project) => {
  const all = await startThree(project, {}, {}, mountVolume)
  await sendAll(all[0]!.port, sessions, [0, 1000])
  const usual = await writeDuring(all, () => sleep(10_000))
  const figures: Array<Figure> = [info("without a stall: longest wait", Math.max(...usual), "ms")]
  for (let round = 1; round <= 3; round++) {
    await sleep(3000)
    const owner = await findOwner(all)
    const waits = await writeDuring(all, async () => {
      system("fsfreeze", "--freeze", `${owner.replica.dataDir}.volume`)
      const thaw = atExit(() => system("fsfreeze", "--unfreeze", `${owner.replica.dataDir}.volume`))
      await sleep(8000)
      thaw()
      await sleep(2000)
    })
    const [own] = waits.splice(all.indexOf(owner), 1)
    figures.push(
      atMost(`stall ${round}: longest wait on a healthy replica`, Math.max(...waits), longestPauseMs, "ms"),
      info(`stall ${round}: longest wait on the stalled one`, own!, "ms")
    )
  }
  return figures
}

/** The followers are filled before the second owner, so that none of them has more room at any moment. */
export const fillOwners: Play = (project) =>
  withContainers(async () => {
    const all = await startThree(project, { containerMiB: 1024 }, { POLICY: "noeviction" })
    await sendAll(all[0]!.port, pages, [0, 250])
    await sleep(3000)
    const first = await findOwner(all)
    const healthy = all.filter((one) => one !== first)
    let movedMs = 0
    const waits = await writeDuring(healthy, async () => {
      await first.tell("fill?percent=95")
      const began = performance.now()
      await findOwner(healthy)
      movedMs = performance.now() - began
      await sleep(3000)
    })
    const second = await findOwner(healthy)
    for (const one of [...all.filter((other) => other !== second), second]) await one.tell("fill?percent=94")
    const { term } = await second.describe()
    const redis = connectOnce(first.port)
    let refused = 0
    for (let i = 0; i < 70; i++, await sleep(1000)) {
      for (const one of all) await one.tell("fill?percent=94")
      await redis.set(`late:${i}`, "x".repeat(100_000)).catch((error: unknown) => {
        if (!String(error).includes("OOM")) throw error
        refused++
      })
      if (!(await second.describe()).isOwner) throw new Violation("the keys have moved between full containers")
    }
    redis.disconnect()
    return [
      atMost("one full: time until a healthy replica owns the keys", movedMs, longestPauseMs, "ms"),
      atMost("one full: longest wait on a healthy replica, without any OOM", Math.max(...waits), longestPauseMs, "ms"),
      atMost("all full: elections in 70 s", (await second.describe()).term - term, 0, ""),
      atLeast("all full: writes that got OOM", refused, 1, "")
    ]
  })

/** One node under a parent's limit of memory, and with few descriptors. */
export const exhaustOneNode: Play = (project) =>
  withContainers(async () => {
    const limits = { containerMiB: 1024, isInherited: true, descriptors: 400 }
    const node = await Container.create(project, "node", limits, { POLICY: "volatile-lru" })
    await node.start()
    await sendAll(node.port, sessions, [0, 30_000])
    const redis = connectOnce(node.port)
    await node.tell("fill?percent=95")
    const job = "j".repeat(700_000)
    for (let i = 0; i < 10; i++) {
      for (let n = 0; n < 3; n++) await redis.lpush("jobs", job)
      await redis.del("jobs")
      await node.tell("fill?percent=95")
    }
    const evicted = await readInfo(redis, "evicted_keys")
    const { maxMemory } = await node.describe()

    const leaked = Array.from({ length: 500 }, () => connectOnce(node.port))
    const pings = await Promise.allSettled(leaked.map((one) => one.ping()))
    const readLog = (): string => readFileSync(`${node.replica.dataDir}.log`, "utf8")
    await until("a warning of the limit", stallMs, () => readLog().includes("400 file descriptors") || undefined)
    await node.tell("take-descriptors")
    for (let i = 0; i < 20; i++, await sleep(100)) await redis.eval("return redis.call('incr', 'n')", 0)
    await readInfo(redis, "used_memory_rss")
    const counted = Number(await redis.get("n"))
    for (const one of [redis, ...leaked]) one.disconnect()
    return [
      atMost("default of maxMemory under the parent's limit", maxMemory / MiB, 206, "MiB"),
      atMost("sessions evicted for ten times 2 MB of jobs", evicted, 2500, ""),
      atMost(
        "leaked connections that are served",
        pings.filter(({ status }) => status === "fulfilled").length,
        240,
        ""
      ),
      atLeast("scripts that ran without a free descriptor", counted, 20, ""),
      atMost("failures of the commands' thread", readLog().split("cannot serve Redis").length - 1, 0, "")
    ]
  })
