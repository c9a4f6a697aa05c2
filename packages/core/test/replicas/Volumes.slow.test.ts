/** Replicas that close in order, and come back with their disks (I145, I146). */
import { clustersOf, ReplicaWorld, type ReplicaWorldOptions, T } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Context } from "effect"
import { voterIds } from "../../src/domain/Membership.ts"
import { mustShrink } from "../../src/raft/rules/Shrinking.ts"
import { KeepsVotes } from "../../src/replicas/ReplicaSettings.ts"
import { followerOf, waitingOf, wholeCluster } from "./worlds.ts"

const three = (options: ReplicaWorldOptions = {}): ReplicaWorld => wholeCluster(3, { omitsExpect: true, ...options })

const writes = (replicas: ReplicaWorld, id: string): boolean =>
  replicas.exit(id, (kv) => kv.set("k", "v"))._tag === "Success"

const start = (replicas: ReplicaWorld, ...ids: ReadonlyArray<string>): void => {
  for (const id of ids) replicas.node(id).start()
  replicas.until("readiness (I146)", () => ids.every((id) => replicas.isReady(id)), 15 * T)
}

const countVoters = ({ all }: ReplicaWorld): ReadonlyArray<number> =>
  all.map(({ disk }) => voterIds(disk.membership!).length)

describe("a voter that closes", () => {
  it.each(["leader", "follower"])("gives up its vote only to save the quorum, as a %s", (role) => {
    const replicas = three({ settings: { forgetAfter: 3 * T } })
    for (const voters of [3, 1]) {
      const isNext = (id: string) => replicas.node(id).isRunning && (id === replicas.leader!.id) === (role === "leader")
      const began = replicas.now
      replicas.close(replicas.voters.find(isNext)!)
      assert.isBelow(replicas.now - began, 3 * T)
      assert.isTrue(writes(replicas, replicas.leader!.id), "I146")
      assert.lengthOf(replicas.voters, voters)
    }
    assert.include(waitingOf(replicas, replicas.leader!.id), "whose disk alone acknowledges writes")
    replicas.run(5 * T)
    assert.lengthOf(replicas.leader!.membership.members, 1)
    start(replicas, "r1", "r2", "r3")
    replicas.awaitWhole()
  })

  it("gets its vote back, and is not said to replace itself", () => {
    const replicas = three()
    replicas.close("r3")
    replicas.close("r2")
    const listChanges = () => replicas.status("r1")!.replica!.changes
    const { member } = listChanges().at(-1)!
    start(replicas, member)
    replicas.until("its vote", () => replicas.voters.includes(member), 15 * T)
    replicas.run(T)
    assert.include(listChanges().at(-1), { action: "promoted", member, reason: "the cluster had 1 of 3 voters" })
  })

  it.each(["r1", "r2", "r3"])("takes along the vote of %s, which stayed away after a stop of all", (away) => {
    const replicas = three()
    replicas.close("r1", "r2", "r3")
    const [one, other] = ["r1", "r2", "r3"].filter((id) => id !== away)
    start(replicas, one!, other!)
    replicas.close(one!)
    assert.isTrue(writes(replicas, other!), "I146")
  })

  it("keeps its vote beside a voter that once closed, but has since returned and crashed", () => {
    const replicas = three()
    const crashed = followerOf(replicas)
    replicas.close(crashed)
    start(replicas, crashed)
    replicas.run(T)
    replicas.node(crashed).crash()
    replicas.run(2 * T)
    const { id } = replicas.leader!
    replicas.call(id, (kv) => kv.transferLeadership())
    replicas.close(id)
    replicas.run(3 * T)
    assert.deepStrictEqual(countVoters(replicas), [3, 3, 3], "I145")
  })

  it("keeps its vote if all close within most of an election timeout", () => {
    const replicas = three()
    const { id } = replicas.leader!
    for (const node of replicas.all) if (node.id !== id) node.close()
    replicas.run(0.9 * T)
    replicas.close(id)
    replicas.run(T)
    assert.isFalse(replicas.all.some(({ isRunning }) => isRunning))
    assert.deepStrictEqual(countVoters(replicas), [3, 3, 3], "I145")
  })
})

it("a crash does not shrink five voters of which two have closed", () => {
  assert.isFalse(mustShrink(["staying", "staying", "closed", "closed", "lost"]))
  assert.isTrue(mustShrink(["staying", "staying", "closed", "closing", "lost"]))
  assert.isFalse(mustShrink(["staying", "closed", "closed", "closing", "lost"]))
})

describe("after a gradual stop of all", () => {
  it("old and new replicas name the last one, and wait for it", () => {
    const replicas = three()
    for (const id of ["r3", "r2", "r1"]) replicas.close(id)
    for (const node of [replicas.node("r2"), replicas.node("r3"), replicas.create()]) node.start()
    replicas.run(8 * T)
    for (const id of ["r2", "r3", "r4"]) assert.include(waitingOf(replicas, id), "without r1, which was its last voter")
    start(replicas, "r1")
    replicas.awaitWhole()
  })

  it.each([
    ["expect: 3", { omitsExpect: false }],
    ["distkv start", { services: () => Context.make(KeepsVotes, true) }]
  ])("any two of three restart with %s", (_, options) => {
    for (const pair of [["r1", "r2"], ["r1", "r3"], ["r2", "r3"]]) {
      const replicas = three(options)
      for (const id of ["r3", "r2", "r1"]) replicas.close(id)
      start(replicas, ...pair)
      assert.isTrue(writes(replicas, pair[0]!), "I146")
    }
  })
})

it.each([[1, "without peers"], [2, "set expect: 2 on both"]])(
  "%i of three found nothing, and say: %s",
  (count, advice) => {
    const replicas = new ReplicaWorld({ omitsExpect: true })
    replicas.add(count)
    replicas.run(T / 2)
    assert.include(waitingOf(replicas, "r1"), advice)
    replicas.run(8 * T)
    replicas.create()
    replicas.run(2 * T)
    assert.match(waitingOf(replicas, "r1"), new RegExp(`no answer from .*${advice}`))
    assert.isEmpty(clustersOf(replicas), "I148")
  }
)
