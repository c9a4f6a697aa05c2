/** The backup after a mistake, and what it and many replicas cost. */
import { isAlive, pidOf, readMemory, readOutput, until } from "@distkv/harness"
import { randomInt } from "node:crypto"
import { readFileSync } from "node:fs"
import { setPriority } from "node:os"
import { setTimeout as sleep } from "node:timers/promises"
import { readCluster } from "../replicas/Calls.ts"
import { dataDirIn, distkv } from "../replicas/Fleet.ts"
import type { Trial } from "../replicas/Trial.ts"
import { atLeast, atMost, info, percentile } from "../run/Report.ts"
import { secondsSince } from "../sandbox/Sandbox.ts"
import type { Platform, Scenario } from "./Platform.ts"

const MiB = 2 ** 20

/** Runs `distkv restore` into a new volume, and returns that. */
const restore = async (
  { server, url }: Platform,
  { fleet }: Trial,
  flags: ReadonlyArray<string>
): Promise<string> => {
  const volume = fleet.makeVolume()
  const env = { ...process.env, ...server.variables }
  fleet.note(await readOutput([...distkv, "restore", url, ...flags, "--data-dir", dataDirIn(volume)], { env }))
  return volume
}

export const mistake: Scenario = {
  description: "a prefix is deleted by mistake, and the second before is restored",
  run: async (platform, trial) => {
    const { writes } = trial
    const all = await platform.serve(3)
    await sleep(5000)
    const [moment, time] = [performance.now(), new Date().toISOString()]
    await sleep(1000)
    await platform.ask(all[0]!, "DELETE", "/w-")
    await platform.waitForBackup()
    await platform.stop(all)
    const volume = await restore(platform, trial, ["--at", time])
    // A time gives the last record before it.
    writes.forgetSince(moment - 2000)
    trial.figures.push(atLeast("deleted writes that must return", writes.acknowledged.length, 10, ""))
    trial.expectedClusters++
    platform.set({ BACKUP: `${platform.url}-restored` })
    await trial.waitUntilServing(await platform.start([{ volume }]))
    await platform.serve(2)
  }
}

/** The leader's share of one core during ten seconds without writes, in percent. */
const measureIdleLeader = async (trial: Trial): Promise<number> => {
  const pid = pidOf((await trial.findLeader()).child)
  const readTicks = (): number => {
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]!.split(" ")
    return Number(fields[11]) + Number(fields[12])
  }
  trial.writes.isPaused = true
  await sleep(3000)
  const before = readTicks()
  await sleep(10_000)
  trial.writes.isPaused = false
  return (readTicks() - before) / 10
}

/** All replicas share one machine, and a start takes seconds of its CPU time. */
const startsAtOnce = 5

/** Stands for a platform's reservation of CPU. An equal share of two cores is a third of what the idle leader needs. */
const favourVoters = async ({ fleet }: Trial): Promise<void> => {
  // The replica that is asked may be starting or stopping. The next call asks another.
  const view = await readCluster(fleet.running[randomInt(fleet.running.length)]!).catch(() => null)
  for (const { child, host } of fleet.running) {
    const isVoter = view?.members.some(({ address, voter }) => voter && address.startsWith(`${host.ip}:`))
    if (isVoter === true && isAlive(child)) setPriority(pidOf(child), -15)
  }
}

export const thirty: Scenario = {
  description: "30 replicas form and are updated; the leader's idle processor time beside that with three",
  run: async (platform, trial) => {
    await platform.serve(3)
    trial.figures.push(info("idle leader of 3", await measureIdleLeader(trial), "% of a core"))
    setInterval(() => void favourVoters(trial), 500).unref()
    for (let left = 27; left > 0; left -= startsAtOnce) {
      await trial.fleet.waitUntilReady(...await platform.start(Math.min(left, startsAtOnce)))
    }
    await platform.serve(0)
    trial.figures.push(info("idle leader of 30", await measureIdleLeader(trial), "% of a core"))
    await platform.roll(true, startsAtOnce)
  }
}

export const cost: Scenario = {
  description: "the rate of writes with the bucket and backupInterval, beside that of the same service without backup",
  run: async (platform, trial) => {
    platform.set({ BACKUP_INTERVAL_MS: "1000" })
    const rates: Array<number> = []
    // A machine's speed varies by more than the cost, so the two sides take turns.
    const turns = ["-1", "-2", "-3", "-4", ""].flatMap((suffix) => ["", platform.url + suffix])
    for (const BACKUP of turns) {
      await platform.stop(trial.fleet.running)
      // Each cluster begins empty.
      trial.writes.forgetSince(0)
      platform.set({ BACKUP })
      await platform.serve(3)
      const leader = await trial.findLeader()
      const rounds: Array<number> = []
      for (let round = 0; round < 5; round++) {
        const began = performance.now()
        await platform.ask(leader, "POST", "/load/20000/100")
        rounds.push(20_000 / secondsSince(began))
      }
      rates.push(percentile(rounds, 50))
    }
    const [without = [], withBackup = []] = [0, 1].map((side) => rates.filter((_, turn) => turn % 2 === side))
    const costs = withBackup.map((rate, pair) => 100 * (1 - rate / without[pair]!))
    trial.expectedClusters += turns.length - 1
    trial.figures.push(
      info("writes without backup", Math.round(percentile(without, 50)), "/s"),
      info("writes with backup", Math.round(percentile(withBackup, 50)), "/s"),
      ...costs.map((one, pair) => info(`cost in pair ${pair + 1}`, one, "%")),
      info("median cost (the target is 10 %)", percentile(costs, 50), "%")
    )
  }
}

/** The most anonymous memory, in MiB, that a process has while `work` runs. */
const measurePeak = async (findPid: () => number | undefined, work: () => Promise<unknown>): Promise<number> => {
  let peak = 0
  const timer = setInterval(() => {
    const pid = findPid()
    if (pid !== undefined) peak = Math.max(peak, readMemory(pid).anonymous || 0)
  }, 50)
  await work().finally(() => clearInterval(timer))
  return peak / MiB
}

export const replay: Scenario = {
  description:
    "a replica starts from a snapshot and half as much log, at two sizes: its memory must not grow with them",
  run: async (platform, trial) => {
    const findPid = () => trial.fleet.running[0]?.child.pid
    const loadAndRestart = async (mebibytes: number): Promise<number> => {
      // In small steps, the backup never falls so far behind that it takes a snapshot instead of the log.
      for (let written = 0; written < mebibytes; written += 16) {
        await platform.waitForBackup()
        await platform.ask(trial.fleet.running[0]!, "POST", `/load/256/${64 * 1024}?prefix=${written}-`)
      }
      await platform.waitForBackup()
      await platform.stop(trial.fleet.running)
      trial.expectedClusters++
      return await measurePeak(findPid, async () => {
        const fresh = (await platform.start(1))[0]!
        await until("the data is restored", 400_000, () => platform.ask(fresh, "GET", "/status"), 500)
      })
    }
    platform.set({ DISTKV_EXPECT: "1" })
    trial.expectedVoters = 1
    await platform.serve(1)
    const empty = await measurePeak(findPid, () => sleep(500))
    const peaks: Array<number> = []
    for (const size of [128, 384]) {
      // A new cluster begins with a snapshot, and takes the next one only when the log outweighs that.
      await loadAndRestart(size)
      peaks.push(await loadAndRestart(size / 2) - empty)
      trial.figures.push(info(`further memory for ${size} MiB and ${size / 2} MiB of log`, peaks.at(-1)!, "MiB"))
    }
    trial.figures.push(atMost("growth for 384 MiB more in the bucket", peaks[1]! - peaks[0]!, 96, "MiB"))
  }
}

export const gibibyte: Scenario = {
  description: "1 GiB is saved with less than 128 MiB of further memory, and an empty replica starts from it",
  run: async (platform, trial) => {
    const { fleet } = trial
    const findPid = () => fleet.running[0]?.child.pid
    platform.set({ DISTKV_EXPECT: "1", BACKUP_INTERVAL_MS: "1000" })
    trial.expectedVoters = 1
    const replica = (await platform.serve(1))[0]!
    const empty = await measurePeak(findPid, () => sleep(500))
    // The data is written while the bucket is away, so that the memory for saving it can be told apart.
    platform.relay.setAway(true)
    await platform.ask(replica, "POST", `/load/16384/${64 * 1024}`, 280_000)
    await sleep(5000)
    const full = await measurePeak(findPid, () => sleep(500))
    platform.relay.setAway(false)
    const saving = await measurePeak(findPid, () => platform.waitForBackup(300_000))
    await platform.stop([replica])
    trial.expectedClusters++
    const began = performance.now()
    const restoring = await measurePeak(findPid, async () => {
      const fresh = (await platform.start(1))[0]!
      // The node is ready a moment before the service listens.
      await until("the data is restored", 400_000, () => platform.ask(fresh, "GET", "/status"), 500)
    })
    trial.figures.push(info("restored after", secondsSince(began), "s"))
    const count = Number(await platform.ask(fleet.running[0]!, "GET", "/load", 280_000))
    trial.figures.push(
      atLeast("restored values of 64 KiB", count, 16_384, ""),
      atMost("further memory to save", saving - full, 128, "MiB"),
      info("further memory to restore", restoring - empty, "MiB")
    )
  }
}
