/** Founding where a bucket decides: by fewer replicas than expected (I148), and with late news (I149). */
import type { Membership } from "@distkv/core"
import { foundedClusterId, replyText, requestText } from "@distkv/core/internal/simulator"
import { BucketWorld, clustersOf, T } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { recordsPrefix } from "../src/chain/Chain.ts"
import { keysOf, write } from "./worlds.ts"

describe("with a bucket", () => {
  it.each([1, 2])("%i of three replicas found a cluster, start from its seal, and grow", (count) => {
    const world = new BucketWorld({ omitsExpect: true, settings: { takeoverAfter: 30 * T } })
    world.add(count)
    world.awaitServing(8 * T)
    write(world, "a")
    world.stop()
    world.add(count)
    world.awaitServing(8 * T)
    world.add(3 - count)
    world.replicas.awaitWhole()
    assert.deepStrictEqual(keysOf(world), ["a"])
  })

  it("two replicas that do not discover each other found one cluster", () => {
    const world = new BucketWorld()
    world.hidden = new Set(["r1"])
    world.add(2)
    world.replicas.run(8 * T)
    assert.lengthOf(clustersOf(world.replicas), 1, "I148")
    world.hidden = new Set()
    world.awaitServing()
  })

  it.each([true, false])("a replica goes on without a silent peer if it is ephemeral: %s", (ephemeral) => {
    const world = new BucketWorld({ settings: { ephemeral } })
    world.replicas.create()
    world.add(1)
    world.replicas.run(10 * T)
    assert.strictEqual(world.replicas.isReady("r2"), ephemeral, "I148")
  })

  // fails-with: founds-beside-an-unreadable-replica
  it("an ephemeral replica does not go on without a peer whose replies it cannot read", () => {
    const world = new BucketWorld({ settings: { ephemeral: true } })
    world.replicas.network.changeMeeting = (from, to, text) =>
      from !== to && text.includes('"standing":') ? text.replace('"level":', '"other":') : text
    world.add(2)
    world.replicas.run(10 * T)
    assert.deepStrictEqual(["r1", "r2"].map((id) => world.replicas.isReady(id)), [false, false])
  })
})

/** The replicas claim the bucket, and crash before they learn of it. Returns their proposal. */
const claimAndCrash = (world: BucketWorld): Membership => {
  const { bucket, links: { length }, replicas } = world
  bucket.script = ({ key, kind }) =>
    kind === "create" && key.startsWith(recordsPrefix) ? { arrivalsMs: [1], end: { _tag: "Silence" } } : undefined
  for (const node of replicas.all) node.start()
  replicas.until("a claim", () => world.links.length > length, 30 * T)
  for (const node of replicas.all) node.crash()
  bucket.script = () => undefined
  return replicas.all[0]!.disk.identity!.pledge!.accepted!.membership
}

/** Two of the first three voters are in the proposal that comes after so many dead ones. Returns the first. */
const afterDeadProposals = (world: BucketWorld, count: number): Membership => {
  world.add(3)
  const [first] = Array.from({ length: count }, () => {
    const proposal = claimAndCrash(world)
    world.declareDead()
    return proposal
  })
  world.kill([world.replicas.node("r3")])
  world.add(1)
  return first!
}

const serve = (world: BucketWorld): void => {
  for (const node of world.replicas.all) node.start()
  world.awaitServing()
}

describe.each([1, 2])("news of a founding that is late by %i proposals", (count) => {
  it("draws no voter into the dead cluster if it comes from the founder", () => {
    const world = new BucketWorld()
    const late = { _tag: "Founded", membership: afterDeadProposals(world, count) } as const
    let delivered = 0
    world.replicas.network.changeMeeting = (_from, _to, text) => {
      const request = requestText.decode(text)
      if (request?.question._tag !== "Founded") return text
      delivered++
      return requestText.encode({ ...request, question: late })
    }
    serve(world)
    assert.isEmpty(world.stops, "I149")
    assert.isAbove(delivered, 0)
  })

  it("draws none into it if it comes from a replica that has entered it", () => {
    const world = new BucketWorld()
    const founding = afterDeadProposals(world, count)
    claimAndCrash(world)
    const until = world.replicas.now + 3 * T
    world.replicas.network.changeMeeting = (from, _to, text) => {
      const reply = from === "r4" && world.replicas.now < until ? replyText.decode(text) : null
      if (reply === null) return text
      const member = { ...reply.from, clusterId: foundedClusterId(founding) }
      return replyText.encode({ from: member, founding, standing: "voter", pledge: null })
    }
    serve(world)
    assert.isEmpty(world.stops, "I149")
  })
})

it("replicas continue the proposal that holds the bucket, although a lone replica has had later ballots", () => {
  const world = new BucketWorld()
  world.add(3)
  const claimed = foundedClusterId(claimAndCrash(world))
  world.hidden = new Set(["r4"])
  world.add(1)
  world.replicas.run(15 * T)
  world.hidden = new Set()
  world.replicas.run(T)
  serve(world)
  assert.isEmpty(world.stops, "I149")
  assert.deepStrictEqual(world.epochs, [claimed])
})
