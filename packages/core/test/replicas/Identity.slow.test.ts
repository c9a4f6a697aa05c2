/** Which cluster a replica belongs to, where its numbers begin, and which links it keeps. */
import { clustersOf, ReplicaWorld, T } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { discover, followerOf, sparesOf, waitingOf, wholeCluster } from "./worlds.ts"

it("an empty replica does not join a cluster that only comes to it, until its own peers give a member", () => {
  const replicas = wholeCluster(3)
  const members = ["r1", "r2", "r3"]
  replicas.add()
  discover(replicas, { r1: [...members, "r4"], r2: members, r3: members, r4: ["r4"] })
  replicas.run(15 * T)
  assert.isNull(replicas.status("r4")?.clusterId, "I88")
  assert.include(waitingOf(replicas, "r4"), "is not among this replica's")
  discover(replicas, { r1: members, r2: members, r3: members, r4: ["r2", "r4"] })
  replicas.awaitWhole()
  assert.lengthOf(clustersOf(replicas), 1)
})

it("two replicas that expect three name the setting", () => {
  const replicas = new ReplicaWorld()
  replicas.add(2)
  replicas.run(3 * T)
  assert.include(waitingOf(replicas, "r1"), "expect: 2")
})

it("founders spread the voters over the zones", () => {
  for (let seed = 1; seed <= 3; seed++) {
    const replicas = new ReplicaWorld({ seed })
    const zones = new Map([..."aaaabc"].map((zone) => [replicas.create(undefined, { zone }).id as string, zone]))
    for (const node of replicas.all) node.start()
    replicas.until("a leader", () => replicas.leader !== undefined, 20 * T)
    assert.sameMembers(replicas.voters.map((id) => zones.get(id)), [..."abc"])
  }
})

it("learners keep no links to each other, rarely meet, and link to one that is promoted", () => {
  const replicas = wholeCluster(9)
  const { network } = replicas
  const spares = sparesOf(replicas)
  const last = replicas.add()[0]!.id
  replicas.awaitWhole()
  replicas.run(6 * T)
  assert.isEmpty(spares.filter((id) => network.isConnected(id, last)), "I89")
  assert.isEmpty(replicas.status(last)!.members.filter(({ connected }) => connected === false))
  assert.isEmpty(replicas.status(replicas.leader!.id)!.members.flatMap(({ missingKeys }) => missingKeys ?? []))
  const before = network.meetingCount
  replicas.run(20 * T)
  assert.isBelow(network.meetingCount - before, 30, "I89")
  replicas.lose(followerOf(replicas))
  replicas.awaitWhole()
  for (const id of sparesOf(replicas)) assert.isTrue(replicas.voters.every((voter) => network.isConnected(id, voter)))
})

it("a newcomer dials no learner, even before it has the log", () => {
  const replicas = wholeCluster(6)
  const spares = sparesOf(replicas)
  const { id } = replicas.add()[0]!
  replicas.until("the newcomer is ready", () => {
    assert.isEmpty(spares.filter((spare) => replicas.network.isConnected(id, spare)), "I89")
    return replicas.isReady(id)
  }, 20 * T)
})

it("many replicas do not all ask each other, neither when some join nor without a leader", () => {
  const replicas = wholeCluster(20)
  const atRest = replicas.network.meetingCount
  replicas.add(5)
  replicas.awaitWhole()
  assert.isBelow(replicas.network.meetingCount - atRest, 120, "I89")
  for (const id of replicas.voters.slice(1)) replicas.lose(id)
  replicas.run(5 * T)
  const before = replicas.network.meetingCount
  replicas.run(10 * T)
  assert.isBelow((replicas.network.meetingCount - before) / 10, 120, "I89")
})

it("revisions and sessions of a new founding are above those of the old cluster", () => {
  const replicas = wholeCluster(3, { checksRaft: false })
  const draw = (id: string) =>
    replicas.call(id, (kv) =>
      Effect.all([
        Effect.map(kv.set("k", "v"), ({ revision }): number => revision),
        Effect.map(kv.openSession(), ({ session }) => Number(session))
      ]))
  for (let i = 0; i < 5; i++) draw("r1")
  const old = draw("r1")
  for (const { id } of replicas.all) replicas.lose(id)
  replicas.run(T)
  replicas.add(3)
  replicas.awaitWhole()
  for (const [place, number] of draw("r4").entries()) assert.isAbove(number, old[place]!, "I86")
})
