/** The first revision of a cluster whose founders run different versions (`replicas/Proposal.ts`). */
import { clustersOf, ReplicaWorld, T } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { feature, ownFeatures } from "../../src/domain/Features.ts"
import type { Pledge } from "../../src/domain/Identity.ts"
import { waitingOf } from "./worlds.ts"

/** Lets these replicas meet as version 0.3.0 does: without the feature, and without the field in any membership. */
const playOld = (replicas: ReplicaWorld, old: ReadonlyArray<string>): void => {
  replicas.network.changeMeeting = (from, to, text) => {
    const known = old.includes(from) || old.includes(to) ? text.replaceAll(/,"origin":\d+/g, "") : text
    // The first features of a text are those of its sender.
    return old.includes(from) ? known.replace(/"features":\d+/, `"features":${ownFeatures & ~feature.origin}`) : known
  }
}

const findAccepted = (replicas: ReplicaWorld, id: string): Pledge["accepted"] =>
  replicas.node(id).disk.identity?.pledge?.accepted ?? null

describe("founders of which one runs version 0.3.0", () => {
  it("begin at revision 1, as that version does", () => {
    const replicas = new ReplicaWorld()
    playOld(replicas, ["r2"])
    replicas.add(3)
    replicas.awaitWhole()
    assert.isUndefined(replicas.leader?.membership.origin)
    assert.strictEqual(replicas.call("r1", (kv) => kv.set("k", "v")).revision, 2)
  })

  it("wait for its upgrade if the others have begun without it", () => {
    const replicas = new ReplicaWorld()
    playOld(replicas, ["r4"])
    replicas.network.dropsMeeting = (_from, _to, text) => text.includes('"accepted":{')
    replicas.add(3)
    replicas.until("a proposal", () => replicas.all.every(({ id }) => findAccepted(replicas, id) !== null), 10 * T)
    const { origin } = findAccepted(replicas, "r1")!.membership
    replicas.add()
    replicas.run(3 * T)
    // Version 0.3.0 would propose the accepted membership without its origin, which the next test covers.
    replicas.network.dropsMeeting = (from, _to, text) => from === "r4" && text.includes('"Prepare"')
    replicas.run(20 * T)
    assert.isEmpty(clustersOf(replicas))
    assert.include(waitingOf(replicas, "r1"), "runs an older version")
    playOld(replicas, [])
    replicas.awaitWhole()
    assert.isAbove(origin!, 1)
    assert.strictEqual(replicas.leader?.membership.origin, origin)
  })
})

it("no voter writes a proposal that has lost its first revision on the way", () => {
  const replicas = new ReplicaWorld()
  replicas.network.changeMeeting = (_from, _to, text) => text.replaceAll(/,"origin":\d+/g, "")
  replicas.add(3)
  replicas.run(8 * T)
  assert.isEmpty(clustersOf(replicas))
  playOld(replicas, [])
  replicas.awaitWhole()
  assert.isAbove(replicas.leader!.membership.origin!, 1)
})
