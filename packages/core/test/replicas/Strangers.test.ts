/** Only a common secret lets replicas meet. */
import { clustersOf, ReplicaWorld, T } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import type { Address } from "../../src/domain/Identity.ts"
import { waitingOf, wholeCluster } from "./worlds.ts"

it("a stranger gets nothing with recorded proofs, as a replica or as a cluster", () => {
  const replicas = new ReplicaWorld()
  const { network } = replicas
  const stranger = "10.9.9.9:7000" as Address
  network.strangers.add(stranger)
  network.resolve = () => Effect.succeed([...replicas.all.map(({ address }) => address), stranger])
  replicas.add(3)
  replicas.run(5 * T)
  network.intrude()
  replicas.check()
  assert.isAbove(network.secrets.attempts, 10)
  assert.isEmpty(clustersOf(replicas))
})

it("a replica with a wrong secret neither joins nor founds, and says why", () => {
  const replicas = wholeCluster(3)
  replicas.network.secretsOf = () => ["another secret"]
  replicas.add(3)
  replicas.run(10 * T)
  assert.lengthOf(replicas.leader!.membership.members, 3)
  assert.lengthOf(clustersOf(replicas), 1)
  assert.include(waitingOf(replicas, "r4"), "wrong secret")
})

it("a replica with the new and the old secret joins members that have either", () => {
  const replicas = wholeCluster(3)
  replicas.network.secretsOf = () => ["the new secret", "the secret"]
  replicas.add()
  replicas.awaitWhole()
  replicas.network.secretsOf = () => ["the new secret"]
  const [fresh] = replicas.add()
  replicas.run(2 * T)
  assert.isTrue(replicas.status(fresh!.id)?.ready.member)
})
