/** The leader spreads the voters over the zones. */
import { ReplicaWorld, T } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { changesOf } from "./worlds.ts"

const addIn = (replicas: ReplicaWorld, ...zones: ReadonlyArray<string>): void => {
  for (const zone of zones) replicas.create(undefined, { zone }).start()
  replicas.awaitWhole()
  replicas.run(4 * T)
}

const zonesOf = ({ voters, zones }: ReplicaWorld): string => voters.map((id) => zones.get(id) ?? "").sort().join("")

it("votes move to new zones, and then stay where they are", () => {
  const replicas = new ReplicaWorld()
  const findCritical = () => replicas.status("r1")?.replica?.criticalZones
  addIn(replicas, "a", "a", "a")
  addIn(replicas, "b", "b")
  assert.deepStrictEqual([zonesOf(replicas), findCritical()], ["aab", ["a"]])
  addIn(replicas, "c")
  assert.deepStrictEqual([zonesOf(replicas), findCritical()], ["abc", []])
  assert.lengthOf(changesOf(replicas), 4)
})

it("a voter's successor comes from its zone", () => {
  const replicas = new ReplicaWorld()
  addIn(replicas, "a", "b", "c")
  addIn(replicas, "a", "b", "c")
  replicas.close("r1", "r2")
  assert.sameMembers(changesOf(replicas).filter((change) => change.startsWith("promoted")), [
    "promoted r4",
    "promoted r5"
  ])
})
