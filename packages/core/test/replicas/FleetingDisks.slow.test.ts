/** Without a bucket, votes stay on the disks that last (I231). */
import { ReplicaWorld, T } from "@distkv/simulator/internal"
import { Context } from "effect"
import { assert, it } from "vitest"
import { OwnDisk } from "../../src/replicas/OwnDisk.ts"
import { waitingOf } from "./worlds.ts"

const three = ["r1", "r2", "r3"]

/** A whole cluster of `count` replicas. Those that are named have fleeting disks, also if they come later. */
const startWith = (fleeting: ReadonlyArray<string>, count = 3, seed = 1): ReplicaWorld => {
  const replicas = new ReplicaWorld({
    seed,
    omitsExpect: true,
    services: ({ label }) => Context.make(OwnDisk, fleeting.includes(label) ? "fleeting" : "lasting")
  })
  for (const id of fleeting) replicas.view.fleeting.add(id)
  replicas.add(count)
  replicas.awaitWhole()
  return replicas
}

it.for([1, 2, 3])("founders prefer the disks that last (seed %i)", (seed) => {
  assert.sameMembers([...startWith(["r4", "r5", "r6"], 6, seed).voters], three)
})

it("a job on a fleeting disk gets no vote, and delays nobody, while the replicas stop one after another", () => {
  const replicas = startWith(["r4"], 4)
  for (const id of three) {
    replicas.close(id)
    replicas.run(12 * T)
  }
  assert.notInclude(replicas.logged.join(), "no learner has taken over")
  replicas.lose("r4")
  for (const id of three) replicas.node(id).start()
  replicas.awaitWhole()
})

it("such a job holds up no stop of the voters while it stalls", () => {
  const replicas = startWith(["r4"], 4)
  replicas.network.silenceMs = T
  replicas.run(4 * T)
  replicas.node("r4").pause()
  replicas.run(2 * T)
  const began = replicas.now
  replicas.close(...three)
  assert.isBelow(replicas.now - began, 4 * T)
})

it("such a job gets ready in a cluster that has been scaled down", () => {
  const replicas = startWith(["r4"])
  for (const id of ["r3", "r2"]) replicas.close(id)
  replicas.add()
  replicas.until("its readiness", () => replicas.isReady("r4"), 5 * T)
  replicas.run(5 * T)
  assert.deepStrictEqual(replicas.voters, ["r1"])
  assert.include(waitingOf(replicas, "r1"), "with a persistent volume")
})

it("a fleeting voter does not become the only one", () => {
  const replicas = startWith(["r3"])
  for (const id of ["r1", "r2"]) replicas.close(id)
  replicas.lose("r3")
  for (const id of ["r1", "r2"]) replicas.node(id).start()
  replicas.until("a leader", () => replicas.isReady("r1"), 20 * T)
  assert.includeMembers([...replicas.voters], ["r1", "r2"])
})

it("a fleeting leader does not give away the vote of its dead predecessor on a lasting disk", () => {
  const replicas = startWith(["r2", "r3", "r4"], 4)
  replicas.call("r1", (kv) => kv.transferLeadership("r1"))
  replicas.node("r1").crash()
  replicas.run(20 * T)
  assert.include(replicas.voters, "r1")
})

it.for([[[]], [["r1", "r2"]]])("fleeting disks replace each other, if these are fleeting too: %j", ([others]) => {
  const replicas = startWith([...others!, "r3", "r4", "r5"])
  replicas.call("r3", (kv) => kv.transferLeadership("r3"))
  replicas.lose("r3")
  replicas.add()
  replicas.awaitWhole()
  replicas.add()
  replicas.awaitWhole()
  replicas.close("r4")
  assert.deepStrictEqual(replicas.voters, ["r1", "r2", "r5"])
})
