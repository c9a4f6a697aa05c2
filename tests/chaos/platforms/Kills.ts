/** All replicas are killed at once, again and again, while callers write and take locks. Nothing may be lost. */
import { until } from "@distkv/harness"
import { randomInt } from "node:crypto"
import { setTimeout as sleep } from "node:timers/promises"
import { patienceMs } from "../replicas/Fleet.ts"
import { info, percentile } from "../run/Report.ts"
import { secondsSince } from "../sandbox/Sandbox.ts"
import { Locks } from "./Locks.ts"
import { type Scenario, servicePort } from "./Platform.ts"
import { usualDelayMs } from "./Relay.ts"

const kills = 20
const callersPerReplica = 8

export const killedOften = (count: number): Scenario => ({
  description:
    `${count} of ${count} replicas are killed at once under load, ${kills} times, with a delay to the bucket`,
  run: async (platform, trial) => {
    const { fleet, writes } = trial
    const locks = new Locks(platform, trial)
    platform.relay.delayMs = usualDelayMs
    platform.set({ DISTKV_EXPECT: String(count), TAKEOVER_MS: "5000" })
    trial.expectedVoters = count
    const pauses: Array<number> = []
    await platform.serve(count)
    for (let kill = 0; kill < kills; kill++) {
      const { running } = fleet
      const enough = writes.acknowledged.length + 100
      let isOver = false
      const load = Promise.all([
        locks.press(running[randomInt(count)]!, () => isOver),
        ...running.map((replica) => writes.press({ ...replica, port: servicePort }, callersPerReplica, () => isOver))
      ])
      await until("the load has begun", patienceMs, () => writes.acknowledged.length >= enough || undefined)
      await sleep(randomInt(500, 1500))
      const killedAt = performance.now()
      isOver = true
      await fleet.stop("SIGKILL", ...running)
      trial.expectedClusters++
      await Promise.all([load, platform.start(count)])
      await trial.waitUntilServing()
      pauses.push(secondsSince(killedAt))
      await trial.audit()
      await locks.audit(fleet.running[randomInt(count)]!)
    }
    locks.conclude(kills)
    trial.figures.push(info("serving again after (median)", percentile(pauses, 50), "s"))
  }
})
