/** Short jobs with `voter: false` come and go beside three replicas, which are restarted now and then. */
import { mostSilentLearners } from "@distkv/core/internal/simulator"
import { Effect } from "effect"
import type { SimNode } from "../world/SimNode.ts"
import { ReplicaWorld, T } from "./ReplicaWorld.ts"

export interface NonVoterReport {
  readonly killed: number
  readonly mostMembers: number
  /** The members, the tombstones and the size of the membership as JSON, after all jobs have ended. */
  readonly members: number
  readonly tombstones: number
  readonly bytes: number
}

/** The jobs of a batch run at the same time, and the last of each second batch is killed. */
const batch = 5
const forgetAfter = 30 * T

/** Runs so many jobs, each with one write. A fifth of them use the directory of an earlier one. */
export const simulateNonVoters = (count: number, seed = 1): NonVoterReport => {
  const settings = { forgetAfter, limits: { logEntries: 4, historyRevisions: 64 } }
  const replicas = new ReplicaWorld({ seed, settings, omitsExpect: true, checksRaft: count <= 200 })
  const random = replicas.world.random.fork("jobs")
  const voters = replicas.add(3)
  replicas.network.resolve = () => Effect.succeed(voters.map(({ address }) => address))
  replicas.awaitWhole()
  const create = (): SimNode => replicas.create(undefined, { voter: false })
  let [kept, killed] = [create(), 0]
  for (let done = batch; done <= count; done += batch) {
    const jobs = [kept, ...Array.from({ length: batch - 1 }, create)]
    for (const job of jobs) job.start()
    replicas.until("the readiness of the jobs (I230)", () => jobs.every(({ id }) => replicas.isReady(id)), 30 * T)
    for (const { id } of jobs) replicas.call(id, (kv) => kv.set("last", id))
    replicas.run(1.5 * T)
    if (done % (2 * batch) === 0) {
      jobs.at(-1)!.crash()
      killed++
    }
    if (random.chance(0.1)) {
      const voter = random.pick(voters)
      replicas.close(voter.id)
      voter.start()
      replicas.until("its return (I66)", () => replicas.isReady(voter.id), 30 * T)
    }
    replicas.close(...jobs.map(({ id }) => id))
    kept = random.pick(jobs)
    for (const job of jobs) if (job !== kept) replicas.lose(job.id)
    // The jobs of the last batches have not been silent for long enough yet.
    const { mostMembers } = replicas.view
    if (mostMembers > 3 + mostSilentLearners + 3 * batch) {
      replicas.world.violate("I230", `there are ${mostMembers} members`)
    }
  }
  replicas.until(
    "the end of all jobs' memberships (I230)",
    () => replicas.leader?.membership.members.length === 3,
    2 * forgetAfter
  )
  const { membership } = replicas.leader!
  const sizes = { members: membership.members.length, tombstones: membership.tombstones.length }
  return { ...sizes, killed, mostMembers: replicas.view.mostMembers, bytes: JSON.stringify(membership).length }
}
