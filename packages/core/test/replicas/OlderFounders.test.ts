/** Empty replicas that run different versions (`replicas/Proposal.ts`). */
import { clustersOf, nextLevel, ReplicaWorld, T } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { floorLevel, ownLevel } from "../../src/domain/Features.ts"
import { waitingOf } from "./worlds.ts"

it("replicas found no cluster with one of an unsupported version, and name the way to upgrade it", () => {
  const replicas = new ReplicaWorld()
  replicas.network.changeMeeting = (from, _to, text) =>
    from === "r2" ? text.replace(`"level":${ownLevel}`, `"level":${floorLevel - 1}`) : text
  replicas.network.dropsMeeting = (from, _to, text) => from === "r2" && text.includes('"Prepare"')
  replicas.add(3)
  replicas.run(10 * T)
  assert.isEmpty(clustersOf(replicas))
  assert.match(waitingOf(replicas, "r1"), /before 0\.9\.0.*Upgrade all members/)
})

it("founders wait for the upgrade of an older replica if they have begun without it", () => {
  const replicas = new ReplicaWorld()
  const findAccepted = (id: string) => replicas.node(id).disk.identity?.pledge?.accepted ?? null
  replicas.network.levels.set(nextLevel, ["r1", "r2", "r3"])
  replicas.network.dropsMeeting = (_from, _to, text) => text.includes('"accepted":{')
  replicas.add(3)
  replicas.until("a proposal", () => replicas.all.every(({ id }) => findAccepted(id) !== null), 10 * T)
  const { origin } = findAccepted("r1")!.membership
  replicas.add()
  replicas.run(3 * T)
  replicas.network.dropsMeeting = () => false
  replicas.run(20 * T)
  assert.isEmpty(clustersOf(replicas))
  assert.include(waitingOf(replicas, "r1"), "runs an older version")
  replicas.network.levels.set(nextLevel)
  replicas.awaitWhole()
  assert.isAbove(origin!, 1)
  assert.strictEqual(replicas.leader?.membership.origin, origin)
})
