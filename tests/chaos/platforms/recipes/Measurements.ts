/** What a bucket behind the usual delay costs the installed package. Machines differ, so no figure has a bound. */
import { cpuMicros, pidOf, readOutput } from "@distkv/harness"
import { loadavg } from "node:os"
import { dirname } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import type { Replica } from "../../replicas/Fleet.ts"
import type { Trial } from "../../replicas/Trial.ts"
import { info, percentile } from "../../run/Report.ts"
import { secondsSince } from "../../sandbox/Sandbox.ts"
import { lastRelease } from "../../upgrades/Releases.ts"
import type { Platform, Scenario } from "../Platform.ts"
import { usualDelayMs } from "../Relay.ts"
import { findCommand, type Release } from "./Releases.ts"
import type { Recipe } from "./Rollout.ts"

/** Replaces the running cluster by an empty one, and pauses the steady writes. */
const found = async (platform: Platform, trial: Trial, release: Release, recipe: Recipe, count: number) => {
  const { fleet, writes } = trial
  await fleet.stop("SIGKILL", ...fleet.running)
  writes.forgetSince(0)
  writes.isPaused = false
  fleet.command = findCommand(dirname(trial.setup.directory), release, "measured.mjs")
  platform.relay.delayMs = usualDelayMs
  platform.set({ BACKUP: `${platform.url}-${trial.expectedClusters++}`, DISTKV_EXPECT: String(count), RECIPE: recipe })
  trial.expectedVoters = count
  trial.hasJob = false
  await platform.serve(count)
  await platform.waitForBackup()
  writes.isPaused = true
}

/** Returns the milliseconds that the writes took together, as the service has measured them. */
const load = async (platform: Platform, replica: Replica, callers: number, count: number): Promise<number> =>
  Number(await platform.ask(replica, "POST", `/load/${callers}/${count}`, 120_000))

/** Reports the requests and the CPU time of all replicas during `work`, for each second or for this many writes. */
const meter = async (
  { relay }: Platform,
  trial: Trial,
  name: string,
  work: () => Promise<unknown>,
  writes?: number
) => {
  const readCpuMs = () => trial.fleet.running.reduce((sum, { child }) => sum + cpuMicros(pidOf(child)), 0) / 1000
  const [before, cpuBefore, began] = [{ ...relay.requests }, readCpuMs(), performance.now()]
  await work()
  const [cpuMs, seconds] = [readCpuMs() - cpuBefore, secondsSince(began)]
  const perMinute = (kind: keyof typeof before) =>
    info(`${name}: ${kind}`, 60 * (relay.requests[kind] - before[kind]) / seconds, "/min")
  trial.figures.push(
    ...(["puts", "lists", "reads"] as const).map(perMinute),
    ...writes === undefined ? [info(`${name}: CPU time`, cpuMs / seconds, "ms/s")] : [
      info(`${name}: CPU time`, 1000 * cpuMs / writes, "µs/write"),
      info(`${name}: writes`, Math.round(writes / seconds), "/s")
    ],
    info(`${name}: the machine's load`, loadavg()[0]!, "")
  )
}

/** Returns a function that creates a small object through the relay, and answers with the milliseconds of that. */
const makePut = async ({ relay, server: { bucket, variables } }: Platform): Promise<() => Promise<number>> => {
  const endpoint = await relay.listen()
  const signing = [
    "--aws-sigv4",
    `aws:amz:${variables.AWS_REGION}:s3`,
    "--header",
    "x-amz-content-sha256: UNSIGNED-PAYLOAD"
  ]
  const user = ["--user", `${variables.AWS_ACCESS_KEY_ID}:${variables.AWS_SECRET_ACCESS_KEY}`]
  const put = ["--request", "PUT", "--header", "If-None-Match: *", "--data-binary", "x".repeat(500)]
  const flags = ["--silent", "--fail", "--noproxy", "*", "--write-out", "%{time_total}", ...signing, ...user, ...put]
  let next = 0
  return async () => 1000 * Number(await readOutput(["curl", ...flags, `${endpoint}/${bucket}/puts/${next++}`]))
}

export const latency: Scenario = {
  description: "a single write beside the bucket's own put, and the rate and requests of 1 and 256 callers",
  releases: ["current"],
  run: async (platform, trial) => {
    const put = await makePut(platform)
    for (const count of [1, 3]) {
      await found(platform, trial, "current", "bucket", count)
      const leader = await trial.findLeader()
      for (const replica of [leader, ...trial.fleet.running.filter((one) => one !== leader).slice(0, 1)]) {
        const name = `${replica === leader ? "leader" : "follower"} of ${count}`
        // This warms the code up.
        await load(platform, replica, 256, 10_000)
        const puts: Array<number> = []
        const writes: Array<number> = []
        // They take turns, so that both meet the same machine.
        for (let turn = 0; turn < 100; turn++) {
          puts.push(await put())
          writes.push(await load(platform, replica, 1, 1))
        }
        const [putMs, writeMs] = [percentile(puts, 50), percentile(writes, 50)]
        trial.figures.push(
          info(`${name}: median put`, putMs, "ms"),
          info(`${name}: median write`, writeMs, "ms"),
          info(`${name}: write ÷ put (the target is 150 %)`, Math.round(100 * writeMs / putMs), "%")
        )
        await meter(platform, trial, `${name}, 256 callers`, () => load(platform, replica, 256, 30_000), 30_000)
      }
      await meter(platform, trial, `leader of ${count}, 1 caller`, () => load(platform, leader, 1, 200), 200)
    }
    trial.writes.isPaused = false
  }
}

export const requests: Scenario = {
  description: `the requests and the CPU time of idle stores, and of a busy one with volumes, beside ${lastRelease}`,
  releases: [lastRelease, "current"],
  run: async (platform, trial) => {
    for (const recipe of ["bucket", "volumes"] as const) {
      for (const release of [lastRelease, "current"]) {
        const name = `${recipe}, ${release}`
        await found(platform, trial, release, recipe, 3)
        // The work of the start ends meanwhile.
        await sleep(10_000)
        await meter(platform, trial, `${name}, idle`, () => sleep(30_000))
        if (recipe === "bucket") continue
        const leader = await trial.findLeader()
        await load(platform, leader, 256, 20_000)
        await meter(platform, trial, `${name}, 256 callers`, () => load(platform, leader, 256, 60_000), 60_000)
      }
    }
    trial.writes.isPaused = false
  }
}
