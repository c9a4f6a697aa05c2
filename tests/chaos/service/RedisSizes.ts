/** Large stores, without a container. */
import { renameSync, rmSync } from "node:fs"
import { atLeast, atMost, type Figure, info } from "../run/Report.ts"
import { lastRelease } from "../upgrades/Releases.ts"
import { Container, MiB } from "./Container.ts"
import { type CacheLoad, connectOnce, readInfo, sendAll, sessions } from "./RedisFilling.ts"
import { installOldRelease } from "./RedisUpgrade.ts"

type Load = Pick<CacheLoad, "command" | "perRound">

const members = 2_000_000
const hundred = <Word>(n: number, words: (i: number) => ReadonlyArray<Word>): Array<Word> =>
  Array.from({ length: 100 }, (_, i) => words(100 * n + i)).flat()
const addEntries =
  "for i = 1, 100 do redis.call('xadd', 'stream', '*', 'event', 'added', 'id', ARGV[1] .. i) end return 1"
const value = "v".repeat(1000)

/** Each has a load, and the number of its commands. */
const largeValues: Record<string, readonly [Load, number]> = {
  "hash": [{ perRound: 20, command: (n) => ["HSET", "hash", ...hundred(n, (i) => [`field:${i}`, i])] }, members / 100],
  "set": [{ perRound: 20, command: (n) => ["SADD", "set", ...hundred(n, (i) => [`member:${i}`])] }, members / 100],
  "stream": [{ perRound: 20, command: (n) => ["EVAL", addEntries, 0, n] }, members / 100],
  "2 GiB of keys": [{ perRound: 10, command: (n) => ["MSET", ...hundred(n, (i) => [`key:${i}`, value])] }, 18_400]
}

const measureSecondHalf = async (project: string, name: string): Promise<ReadonlyArray<Figure>> => {
  const [load, count] = largeValues[name]!
  const container = await Container.create(project, "large", {}, { MAX_MEMORY: "3GiB" })
  const { replica } = container
  await container.start()
  const seconds: Array<number> = []
  for (const first of [0, count / 2]) {
    const before = container.readCpuSeconds()
    await sendAll(container.port, load, [first, count / 2])
    seconds.push(container.readCpuSeconds() - before)
  }
  const { keys, usedMemory } = await container.describe()
  const peak = container.takePeakMiB()
  await replica.kill()
  await container.start()
  await sendAll(container.port, { perRound: 1, command: () => ["DBSIZE"] }, [0, 1])
  const loaded = await container.describe()
  const figures = [
    info(`${name}: memory of the keys`, usedMemory! / MiB, "MiB"),
    atMost(`${name}: most memory`, Math.max(peak, container.takePeakMiB()), 400 + 2 * usedMemory! / MiB, "MiB"),
    atMost(`${name}: CPU time of the second half, by that of the first`, seconds[1]! / seconds[0]!, 2, "times"),
    info(`${name}: CPU time of the restart`, container.readCpuSeconds(), "s"),
    atMost(`${name}: differences after it`, Number(loaded.keys !== keys || loaded.usedMemory !== usedMemory), 0, "")
  ]
  await replica.kill()
  rmSync(replica.dataDir, { recursive: true })
  console.log(`${name}: ${seconds.map((time) => time.toFixed(1)).join(" s and ")} s of CPU time`)
  return figures
}

export const growLargeValues = async (project: string): Promise<ReadonlyArray<Figure>> => {
  const figures: Array<Figure> = []
  for (const name of Object.keys(largeValues)) figures.push(...await measureSecondHalf(project, name))
  return figures
}

const mixed: Load = {
  perRound: 1000,
  command: (n) => n % 2 === 0 ? sessions.command(n) : ["HSET", `job:${n}`, ...hundred(0, (i) => [i]).slice(0, 20)]
}

/** The last release fills a cache to its limit. After each change of version, one more key may evict only a few. */
export const upgradeFullStore = async (project: string, releases?: string): Promise<ReadonlyArray<Figure>> => {
  const oldProject = installOldRelease(project, lastRelease, releases)
  const env = { POLICY: "allkeys-lru", HAS_HTTP: "true" }
  const old = await Container.create(oldProject, "full", {}, env)
  // A new store would get a smaller limit in this container.
  const current = await Container.create(project, "full", { containerMiB: 1024 }, env)
  let written = 0
  const write = ({ port }: Container, count: number): Promise<void> =>
    sendAll(port, mixed, [(written += count) - count, count])
  const read = async ({ port }: Container) => {
    const redis = connectOnce(port)
    const [keys, evicted] = [await redis.dbsize(), await readInfo(redis, "evicted_keys")]
    const [used, limit] = [await readInfo(redis, "used_memory"), await readInfo(redis, "maxmemory")]
    redis.disconnect()
    return { keys, evicted, used, limit }
  }
  const change = async (name: string, from: Container, to: Container): Promise<ReadonlyArray<Figure>> => {
    const before = await read(from)
    await from.replica.stopForUpdate(0)
    renameSync(from.replica.dataDir, to.replica.dataDir)
    await to.start()
    const after = await read(to)
    await write(to, 1)
    return [
      atMost(`${name}: keys more or less, of ${before.keys}`, Math.abs(after.keys - before.keys), 0, ""),
      atMost(`${name}: change of used_memory`, Math.abs(after.used - before.used), 0, "bytes"),
      atLeast(`${name}: maxmemory`, after.limit / MiB, 256, "MiB"),
      atMost(`${name}: keys evicted for the next one`, (await read(to)).evicted, 3, "")
    ]
  }
  await old.start()
  while ((await read(old)).evicted === 0) await write(old, 20_000)
  const figures = await change("upgrade", old, current)
  await write(current, 50_000)
  return [...figures, ...await change("rollback", current, old), ...await change("second upgrade", old, current)]
}
