/** Replicas come and go while a majority lives. */
import { maximum, until } from "@distkv/harness"
import { atLeast, info, percentile } from "../../run/Report.ts"
import { secondsSince } from "../../sandbox/Sandbox.ts"
import { readCluster } from "../Calls.ts"
import { patienceMs, type Replica, type Stop } from "../Fleet.ts"
import { readJobEvents } from "../JobAudit.ts"
import type { Scenario, Trial } from "../Trial.ts"

type Order = "stop first" | "start first"

/** The ways in which the three replicas of a rolling update stop. The first one is the leader. */
const updates: ReadonlyArray<readonly [Stop, Stop, Stop]> = [
  ["SIGTERM", "SIGTERM", "SIGTERM"],
  ["SIGKILL", "SIGTERM", "SIGTERM"],
  ["SIGTERM", "SIGKILL", "SIGTERM"],
  ["power loss", "SIGTERM", "SIGTERM"],
  ["SIGTERM", "power loss", "SIGTERM"]
]

/**
 * Replaces every replica by an empty one at a new address, and returns the seconds that each took. It waits only for
 * `/readyz`. Like a Deployment, "start first" goes on while an old replica is still closing.
 */
export const rollOut = async (
  trial: Trial,
  order: Order,
  stops: ReadonlyArray<Stop>
): Promise<ReadonlyArray<number>> => {
  const { fleet } = trial
  const leader = await trial.findLeader()
  const exits: Array<Promise<void>> = []
  const seconds: Array<number> = []
  for (const [i, old] of [leader, ...fleet.running.filter((replica) => replica !== leader)].entries()) {
    const began = performance.now()
    const stop = () => fleet.stop(stops[i] ?? "SIGTERM", old)
    if (order === "stop first") await stop()
    await fleet.waitUntilReady(fleet.start())
    if (order === "start first") exits.push(stop())
    seconds.push(secondsSince(began))
  }
  await Promise.all(exits)
  return seconds
}

export const replace: Scenario = {
  description: "30 replacements by an empty replica at a new address, in both orders of a rolling update",
  run: async (trial) => {
    await trial.found()
    const seconds: Array<number> = []
    for (const order of ["stop first", "start first"] as const) {
      await trial.measureGaps(order, async () => {
        for (const stops of updates) seconds.push(...await rollOut(trial, order, stops))
        await trial.waitUntilServing()
      })
    }
    const members = await until("at most eight silent learners are kept", patienceMs, async () => {
      const { length } = (await readCluster(await trial.findLeader())).members
      return length <= 3 + 8 ? length : undefined
    }, 200)
    trial.figures.push(
      atLeast("replacements", seconds.length, 30, ""),
      info("of them without SIGTERM", 2 * updates.flat().filter((how) => how !== "SIGTERM").length, ""),
      info("time of one, median", percentile(seconds, 50), "s"),
      info("time of one, longest", maximum(seconds), "s"),
      info("members at the end", members, "")
    )
  }
}

export const scale: Scenario = {
  description: "from 3 to 7 replicas and back, twice: first the newest four stop, then the oldest four",
  run: async (trial) => {
    const { fleet } = trial
    await trial.found()
    for (const which of ["newest", "oldest"] as const) {
      await trial.measureGaps(`${which} four stop`, async () => {
        await trial.waitUntilServing(fleet.startEmpty(4))
        await trial.audit()
        const began = performance.now()
        await fleet.stop("SIGTERM", ...which === "newest" ? fleet.running.slice(3) : fleet.running.slice(0, 4))
        trial.figures.push(info(`${which} four stop: in`, secondsSince(began), "s"))
        await trial.waitUntilServing()
        await trial.audit()
      })
    }
  }
}

/** Suspends a voter until the standby has its vote and the job runs elsewhere. It must return as a learner. */
const suspendVoter = async (trial: Trial, name: string, voter: Replica): Promise<void> => {
  const { fleet } = trial
  const { nodeId } = await readCluster(voter)
  const others = fleet.running.filter((replica) => replica !== voter)
  await trial.measureGaps(name, async () => {
    const began = performance.now()
    fleet.suspend(voter)
    await until(`the standby replaces ${nodeId}`, patienceMs, async () => {
      const voters = (await readCluster(await trial.findLeader(others))).members.filter((member) => member.voter)
      return voters.length === 3 && voters.every(({ id }) => id !== nodeId) || undefined
    }, 200)
    trial.figures.push(info(`${name}: replaced after`, secondsSince(began), "s"))
    await until("the job runs", patienceMs, () => trial.readJob().running[0], 100)
    const { term } = await readCluster(await trial.findLeader(others))
    fleet.resume(voter)
    await until(`${nodeId} is a learner`, patienceMs, async () => {
      return (await readCluster(voter)).role === "learner" || undefined
    }, 100)
    await trial.waitUntilServing()
    await trial.audit()
    trial.check((await readCluster(voter)).term === term, `the return of ${nodeId} has caused an election`)
  })
  // The audit of the job takes a suspended body for ended, so it must end once its process runs again.
  const last = readJobEvents(fleet.jobFile).findLast(({ host, type }) => host === voter.host.name && type !== "halted")
  const isOver = last?.type !== "began" || trial.readJob().running.includes(voter.host.name)
  trial.check(isOver, `the body on ${voter.host.name} still runs after its process was resumed`)
}

export const hang: Scenario = {
  description: "a voter hangs, a standby takes its place, and it returns as a learner",
  run: async (trial) => {
    const { fleet } = trial
    await trial.found()
    await trial.waitUntilServing([fleet.start()])
    const leader = await trial.findLeader()
    const followers = fleet.running.slice(0, 3).filter((replica) => replica !== leader)
    const scheduler = followers.find(({ host }) => trial.readJob().running.includes(host.name))
    await suspendVoter(trial, "a follower hangs", scheduler ?? followers[0]!)
    await suspendVoter(trial, "the leader hangs", await trial.findLeader())
  }
}
