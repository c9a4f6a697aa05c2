/** Members with `voter: false` (I228 to I230). */
import { clustersOf, ReplicaWorld, simulateNonVoters, T } from "@distkv/simulator/internal"
import { Effect } from "effect"
import { assert, describe, it } from "vitest"
import type { SettingsInput } from "../../src/DistKvSettings.ts"
import { checkSettings } from "../../src/replicas/CheckSettings.ts"
import { followerOf, sparesOf, standingOf, waitingOf, wholeCluster } from "./worlds.ts"

const three = ["r1", "r2", "r3"]

const startJob = (replicas: ReplicaWorld): string => {
  const job = replicas.create(undefined, { voter: false })
  job.start()
  return job.id
}

const awaitReady = (replicas: ReplicaWorld, id: string): string => {
  replicas.until(`the readiness of ${id}`, () => replicas.isReady(id), 10 * T)
  return id
}

const awaitStanding = (replicas: ReplicaWorld, id: string, standing: string | undefined, ms = 5 * T): void =>
  replicas.until(
    `${id} as ${standing}`,
    () => replicas.leader !== undefined && standingOf(replicas, id) === standing,
    ms
  )

describe("beside running voters, a member with voter: false", () => {
  const startCluster = (count = 3): ReplicaWorld => {
    const replicas = new ReplicaWorld({ omitsExpect: true })
    replicas.add(count)
    replicas.awaitWhole()
    return replicas
  }

  it("gets no vote while all replicas stop one after another, so they start again without it", () => {
    const replicas = startCluster()
    const job = startJob(replicas)
    replicas.until("its admission", () => standingOf(replicas, job) !== undefined, 5 * T)
    assert.strictEqual(standingOf(replicas, job), "learner")
    replicas.call(awaitReady(replicas, job), (kv) => kv.set("order", "paid"))
    for (const id of [...three, job]) {
      replicas.close(id)
      replicas.run(2 * T)
    }
    replicas.lose(job)
    for (const id of three) replicas.node(id).start()
    replicas.awaitWhole()
    assert.strictEqual(replicas.call("r1", (kv) => kv.list()).entries[0]?.key, "order")
  })

  it("serves beside a dead voter, is forgotten after its close, and can return with its directory", () => {
    const replicas = startCluster()
    replicas.lose(followerOf(replicas))
    const job = awaitReady(replicas, startJob(replicas))
    replicas.run(12 * T)
    replicas.close(job)
    awaitStanding(replicas, job, undefined, 3 * T)
    assert.isEmpty(replicas.leader!.membership.tombstones)
    replicas.node(job).start()
    replicas.call(awaitReady(replicas, job), (kv) => kv.set("a", ""))
    assert.strictEqual(standingOf(replicas, job), "learner")
  })

  it("is not promoted if its directory stood by for a vote that is now vacant", () => {
    const replicas = startCluster(4)
    const spare = sparesOf(replicas)[0]!
    replicas.close(spare)
    replicas.call(replicas.leader!.id, (kv) => kv.members.demote(followerOf(replicas)))
    replicas.startWithVoter(spare, false)
    awaitStanding(replicas, spare, "learner")
    assert.lengthOf(replicas.voters, 2)
  })

  it("gives up the vote of its directory, which gets it back in a run without the option", () => {
    const replicas = startCluster()
    replicas.close("r1")
    replicas.startWithVoter("r1", false)
    awaitStanding(replicas, "r1", "learner")
    replicas.node("r1").crash()
    replicas.startWithVoter("r1", true)
    awaitReady(replicas, "r1")
    assert.include(replicas.voters, "r1")
    replicas.awaitWhole()
    replicas.run(4 * T)
    replicas.call("r2", (kv) => kv.members.demote("r1"))
    replicas.close("r1")
    replicas.node("r1").start()
    replicas.run(5 * T)
    assert.strictEqual(standingOf(replicas, "r1"), "learner", "an operator's demotion lasts")
  })

  it.for(["close", "crash"])("does not undo an operator's demotion of its directory by a %s", (ending) => {
    const replicas = startCluster()
    const demoted = followerOf(replicas)
    replicas.call(replicas.leader!.id, (kv) => kv.members.demote(demoted))
    replicas.run(T)
    replicas.close(demoted)
    replicas.startWithVoter(demoted, false)
    awaitReady(replicas, demoted)
    replicas.run(2 * T)
    if (ending === "close") replicas.close(demoted)
    else replicas.node(demoted).crash()
    replicas.run(4 * T)
    replicas.startWithVoter(demoted, true)
    awaitReady(replicas, demoted)
    replicas.run(5 * T)
    assert.strictEqual(standingOf(replicas, demoted), "learner")
  })

  it("keeps no vote from an operator", () => {
    const replicas = startCluster()
    const job = awaitReady(replicas, startJob(replicas))
    replicas.run(T)
    const promote = () => replicas.call("r1", (kv) => kv.members.promote(job, { force: true }))
    assert.throws(promote, "runs with voter: false")
    awaitStanding(replicas, job, "learner")
    replicas.awaitWhole()
  })
})

describe("a member with voter: false", () => {
  it("founds nothing, does not count towards expect, and does not hinder the founders", () => {
    const replicas = new ReplicaWorld()
    const jobs = three.map(() => startJob(replicas))
    replicas.add(2)
    replicas.run(10 * T)
    assert.isEmpty(clustersOf(replicas))
    assert.include(waitingOf(replicas, jobs[0]!), "With voter: false, it never founds")
    assert.include(waitingOf(replicas, "r4"), "only 2 of 3 replicas")
    replicas.add()
    replicas.awaitWhole()
    assert.sameMembers([...replicas.voters], ["r4", "r5", "r6"])
  })

  it("is forgotten soon after its death, and its directory can then become a replica's", () => {
    const replicas = wholeCluster(3)
    const job = awaitReady(replicas, startJob(replicas))
    replicas.run(T)
    replicas.node(job).crash()
    awaitStanding(replicas, job, undefined, 13 * T)
    replicas.startWithVoter(job, true)
    assert.strictEqual(standingOf(replicas, awaitReady(replicas, job)), "joining")
  })

  it("is forgotten by a lone replica without peers too", () => {
    const replicas = new ReplicaWorld({ expect: 1, checksRaft: false })
    replicas.create(undefined, { start: "bootstrap" }).start()
    const job = awaitReady(replicas, startJob(replicas))
    replicas.run(T)
    replicas.close(job)
    awaitStanding(replicas, job, undefined, 13 * T)
    replicas.node(job).start()
    assert.strictEqual(standingOf(replicas, awaitReady(replicas, job)), "learner")
  })

  it("keeps the last vote, and says so, if all directories are started with the option", () => {
    const replicas = wholeCluster(3)
    replicas.close(...three)
    for (const id of three) replicas.startWithVoter(id, false)
    replicas.until("one voter", () => replicas.voters.length === 1, 20 * T)
    replicas.call("r1", (kv) => kv.set("a", ""))
    assert.include(waitingOf(replicas, replicas.voters[0]!), "keeps its directory's vote")
    replicas.close(...three)
    for (const id of three) replicas.startWithVoter(id, true)
    replicas.awaitWhole()
  })

  it.for<SettingsInput["start"]>(["bootstrap", "await", { join: [] }])("is refused with the start %j", (start) => {
    const { message } = Effect.runSync(Effect.flip(checkSettings({ start, voter: false })))
    assert.include(message, "needs a secret, and peers or join")
  })
})

it("100 jobs, a tenth of them killed, leave the membership as small as it was", () =>
  assert.deepInclude(simulateNonVoters(100), { killed: 10, members: 3, tombstones: 0 }))
