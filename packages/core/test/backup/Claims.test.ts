/** A chain that ends with the record by which a new cluster has claimed the bucket. */
import { assert, it } from "@effect/vitest"
import { recordsPrefix } from "../../src/backup/chain/Chain.ts"
import { BucketWorld } from "../../src/testing/bucket/BucketWorld.ts"
import { T } from "../../src/testing/replicas/ReplicaWorld.ts"
import { write } from "./worlds.ts"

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

for (const [who, own] of [["replicas", {}], ["nodes without peers", { start: "bootstrap" }]] as const) {
  it(`${who} with ever slower clocks begin above clusters that have left only their claims`, () => {
    let wallOffsetMs = 10 * hourMs
    const world = new BucketWorld({ expect: 1, clocks: () => ({ wallOffsetMs: wallOffsetMs -= hourMs }) })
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

it("replicas do not renew a claim that is declared dead during their attempt", () => {
  const world = claimed(4)
  const { network } = world.replicas
  const { members } = world.replicas.all[0]!.disk.identity!.pledge!.accepted!.membership
  world.kill(members.map(({ id }) => world.replicas.node(id)))
  world.add(2)
  let isAccepting = false
  network.dropsMeeting = (_from, _to, text) => {
    isAccepting ||= text.includes('"Accept"')
    return false
  }
  // The founder's next look at the bucket arrives after the operator's record.
  world.bucket.script = ({ client }) =>
    isAccepting && client !== "operator" ? { arrivalsMs: [T], end: { _tag: "Reply", to: 0, ms: 1 } } : undefined
  world.replicas.until("another attempt", () => isAccepting, 30 * T)
  world.declareDead()
  world.bucket.script = () => undefined
  world.awaitServing()
  assert.lengthOf(world.epochs, 2)
})
