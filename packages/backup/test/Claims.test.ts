/** A chain that ends with the record by which a new cluster has claimed the bucket. */
import { BucketWorld, T } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { recordsPrefix } from "../src/chain/Chain.ts"
import { aboveLostWrites } from "../src/Epoch.ts"
import { lossy, write } from "./worlds.ts"

const hourMs = 3_600_000

/** The replicas have claimed the bucket, and have restarted before they learned of it. */
const claimed = (count: number): BucketWorld => {
  const world = new BucketWorld()
  world.bucket.script = ({ key, kind }) =>
    kind === "create" && key.startsWith(recordsPrefix) ? { arrivalsMs: [1], end: { _tag: "Silence" } } : undefined
  world.add(count)
  world.replicas.until("a claim", () => world.tail !== undefined, 30 * T)
  for (const node of world.replicas.all) node.crash()
  world.bucket.script = () => undefined
  for (const node of world.replicas.all) node.start()
  return world
}

const findProposedVoters = ({ replicas }: BucketWorld): ReadonlyArray<string> =>
  replicas.all[0]!.disk.identity!.pledge!.accepted!.membership.members.map(({ id }) => id)

/** The bucket becomes free after a founder has chosen its proposal, and before it claims. */
const declareDeadDuringAttempt = (world: BucketWorld): void => {
  let isAccepting = false
  world.replicas.network.dropsMeeting = (_from, _to, text) => {
    isAccepting ||= text.includes('"Accept"')
    return false
  }
  world.bucket.script = ({ client }) =>
    isAccepting && client !== "operator" ? { arrivalsMs: [T], end: { _tag: "Reply", to: 0, ms: 1 } } : undefined
  world.replicas.until("another attempt", () => isAccepting, 30 * T)
  world.declareDead()
  world.bucket.script = () => undefined
}

for (const [who, own] of [["replicas", {}], ["nodes without peers", { start: "bootstrap" }]] as const) {
  it(`${who} with ever slower clocks begin above clusters that have left only their claims`, () => {
    let wallOffsetMs = 10 * hourMs
    const world = new BucketWorld({
      expect: 1,
      settings: lossy,
      clocks: () => ({ wallOffsetMs: wallOffsetMs -= hourMs })
    })
    let before = 0
    for (let epoch = 0; epoch < 4; epoch++) {
      const records = world.links.length
      world.bucket.script = ({ kind }) =>
        kind === "create" && world.links.length > records ? { arrivalsMs: [], end: { _tag: "Silence" } } : undefined
      world.add(1, own)
      world.replicas.run(10 * T)
      const revision = write(world, "a")
      assert.isAbove(revision, before)
      before = revision
      world.kill()
      world.bucket.script = () => undefined
      assert.include(world.declareDead(), { number: records + 2, term: 0 })
    }
  })
}

it("replicas go on with their claim if the founding is interrupted after it", () => {
  const world = claimed(3)
  const { clusterId, reached } = world.tail!
  world.awaitServing()
  assert.deepStrictEqual(world.epochs, [clusterId])
  assert.closeTo(write(world, "a"), reached, 100)
})

it("replicas do not renew the claim of lost voters that is declared dead during their attempt", () => {
  const world = claimed(4)
  world.kill(findProposedVoters(world).map((id) => world.replicas.node(id)))
  world.add(2)
  declareDeadDuringAttempt(world)
  world.awaitServing()
  assert.lengthOf(world.epochs, 2)
})

it("voters that are still empty begin above their own claim if it is declared dead during their attempt", () => {
  const world = claimed(3)
  const dead = world.tail!
  declareDeadDuringAttempt(world)
  world.awaitServing()
  assert.isAtLeast(write(world, "a"), aboveLostWrites(dead))
})

it("replicas do not claim for lost voters if another cluster is declared dead during their attempt", () => {
  const world = claimed(3)
  world.kill()
  world.add(4)
  world.replicas.run(10 * T)
  world.kill(findProposedVoters(world).slice(1).map((id) => world.replicas.node(id)))
  world.add(2)
  world.replicas.run(10 * T)
  declareDeadDuringAttempt(world)
  world.awaitServing()
  assert.lengthOf(world.epochs, 2)
})

it("voters ignore late news of a founding that they have since repeated with a higher first revision", () => {
  const world = claimed(3)
  const { replicas } = world
  const { reached } = world.tail!
  declareDeadDuringAttempt(world)
  let lateCount = 0
  replicas.network.changeMeeting = (_from, _to, text) => {
    if (!text.includes('"Founded"')) return text
    lateCount++
    return text.replace(/"origin":\d+/, `"origin":${reached}`)
  }
  world.awaitServing()
  const revision = write(world, "a")
  replicas.run(T)
  assert.isAbove(lateCount, 0)
  assert.deepStrictEqual(replicas.all.map(({ id }) => replicas.status(id)!.revision), [revision, revision, revision])
})
