/** The loss of one disk, of most, and of all. */
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { atMost, info } from "../../run/Report.ts"
import { secondsSince } from "../../sandbox/Sandbox.ts"
import { readCluster, urlFor } from "../Calls.ts"
import { dataDirIn, type Replica } from "../Fleet.ts"
import { electionTimeoutMs, type Scenario, type Trial } from "../Trial.ts"

const callAsOperator = ({ fleet }: Trial, replica: Replica, ...args: ReadonlyArray<string>): Promise<string> =>
  fleet.operate(...args, "--endpoint", urlFor(replica), "--token-file", fleet.tokenFile)

export const lostVolume: Scenario = {
  description: "the first replica returns with its name and address, but an empty disk",
  run: async (trial) => {
    const { fleet } = trial
    const first = fleet.start()
    fleet.startEmpty(2)
    await trial.waitUntilServing()
    await trial.audit()
    await trial.measureGaps("loss and return", async () => {
      await fleet.stop("SIGKILL", first)
      const began = performance.now()
      await trial.waitUntilServing([fleet.start({ host: first.host })])
      trial.figures.push(info("ready again after", secondsSince(began), "s"))
    })
  }
}

/** Longer than founding may take. */
const observationMs = 20 * electionTimeoutMs

export const lostQuorum: Scenario = {
  description: "two of three lose their disks: nothing is founded, and the advice of status works",
  run: async (trial) => {
    const { fleet, writes } = trial
    const all = await trial.found()
    // Only the leader is sure to have every acknowledged write.
    const survivor = await trial.findLeader()
    const others = all.filter((replica) => replica !== survivor)
    await fleet.stop("SIGKILL", ...others)
    // With three empty replicas, only the survivor's answer prevents a founding.
    const empty = fleet.startAll([...others.map(({ host }) => ({ host })), {}])
    await sleep(3 * electionTimeoutMs)
    const { length } = writes.acknowledged
    await sleep(observationMs)
    trial.figures.push(atMost("writes without a quorum", writes.acknowledged.length - length, 0, ""))
    for (const replica of fleet.running) {
      const { name } = replica.host
      trial.check(!await fleet.isReady(replica), `${name} is ready without a quorum`)
      const status = await callAsOperator(trial, replica, "status")
      fleet.note(status)
      trial.check(
        status.includes("stop all replicas, run distkv recover --force-new-cluster"),
        `${name} names no remedy:\n${status}`
      )
    }
    for (const { clusterId, nodeId } of await Promise.all(empty.map(readCluster))) {
      trial.check(clusterId === null, `${nodeId} has entered the cluster ${clusterId}`)
    }

    // These are the steps that status names.
    await fleet.stop("SIGTERM", ...fleet.running)
    await fleet.operate("recover", "--force-new-cluster", "--data-dir", dataDirIn(survivor.volume))
    trial.expectedClusters++
    await fleet.waitUntilReady(fleet.start({ volume: survivor.volume }))
    fleet.startEmpty(2)
    const began = performance.now()
    await trial.waitUntilServing()
    trial.figures.push(atMost("serving after the last start", secondsSince(began), 10, "s"))
  }
}

export const restore: Scenario = {
  description: "a backup is restored into one replica, and the others are empty",
  usesStart: true,
  run: async (trial) => {
    const { fleet, writes } = trial
    const file = join(trial.setup.directory, "backup")
    await trial.found()
    await sleep(3000)
    const backupTime = performance.now()
    await callAsOperator(trial, await trial.findLeader(), "backup", file)
    await fleet.stop("power loss", ...fleet.running)
    const volume = fleet.makeVolume()
    await fleet.operate("restore", file, "--data-dir", dataDirIn(volume))
    writes.forgetSince(backupTime)
    trial.figures.push(info("writes before the backup", writes.acknowledged.length, ""))
    trial.expectedClusters++
    fleet.startAll([{}, {}, { volume }])
    const began = performance.now()
    await trial.waitUntilServing()
    trial.figures.push(atMost("serving after the start", secondsSince(began), 10, "s"))
  }
}
