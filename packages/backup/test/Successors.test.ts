/** Who may continue a chain (I150, I153, I156), and what a node says while it waits for that. */
import { BucketWorld, T } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Chain, numberOf, recordsPrefix } from "../src/chain/Chain.ts"
import { headAfter } from "../src/chain/Record.ts"
import {
  backedUp,
  backupOf,
  keysOf,
  leaderOf,
  logOf,
  restoredKeys,
  wallClock,
  withoutSnapshot,
  write,
  writeFor
} from "./worlds.ts"

const rename = (world: BucketWorld, name: string): void => {
  world.close(world.replicas.all)
  world.names.set("r1", name)
  world.replicas.node("r1").start()
  world.replicas.run(2 * T)
}

describe("a chain's name", () => {
  it.each(["staging", null])("refuses a new replica with the name %s", (name) => {
    const world = backedUp({}, 1)
    rename(world, "production")
    world.stop()
    world.name = name
    world.bucket.isAway = true
    world.add()
    world.replicas.run(3 * T)
    world.bucket.heal()
    world.replicas.run(5 * T)
    assert.include(logOf(world), 'the cluster named "production"')
    assert.include(world.tail, { name: "production", standing: "sealed" })
    world.add()
    assert.throws(() => world.replicas.run(T), /InvalidRequest.*the cluster named "production"/)
  })

  it("is the first one that it is given, and keeps out a copy of its own volume", () => {
    const world = backedUp({ ephemeral: false }, 1)
    rename(world, "production")
    assert.strictEqual(world.tail?.name, "production")
    rename(world, "staging")
    writeFor(world, 2)
    assert.include(backupOf(world).problem, 'this one is named "staging"')
    assert.deepStrictEqual(restoredKeys(world), ["a"])
  })
})

it("the probe fails for credentials that can write but not read", () => {
  const { bucket, replicas: { world } } = new BucketWorld()
  const chain = new Chain({ ...bucket.client(world.root), read: () => Effect.succeed(null) })
  assert.include(String(world.runEffect(chain.probe, T)), "allow reading")
})

// fails-with: trusts-a-pruned-number
it("a record does not count if its number is free only because it was pruned", () => {
  const world = backedUp({ backupKeep: 2 * T }, 1)
  const late = headAfter(world.tail!)
  writeFor(world, 30)
  assert.isAbove(numberOf(world.bucket.keys(recordsPrefix)[0]!)!, late.number)
  const chain = new Chain(world.bucket.client(world.replicas.world.root))
  const appended = world.replicas.world.runEffect(chain.append(late), 5 * T)
  assert.deepStrictEqual(appended, Exit.succeed(null))
})

it.each([{}, { takeoverAfter: 600 * T }])(
  "an idle cluster with %o that is declared dead stops before the next begins",
  (own) => {
    const world = backedUp(own, 1)
    world.hidden = new Set(["r1"])
    world.add()
    world.declareDead()
    world.replicas.until("its stop", () => world.stops.length > 0, 5.2 * T)
    assert.lengthOf(world.epochs, 1)
    world.awaitServing()
  }
)

// fails-with: founds-beside-a-cluster-without-a-snapshot
it.each([{}, { takeoverAfter: 600 * T }])(
  "a leader with %o that is declared dead before its first snapshot stops before the next begins",
  (own) => {
    const world = withoutSnapshot(own, 3)
    const leader = world.replicas.node(leaderOf(world))
    world.hidden = new Set(["r1", "r2", "r3"])
    world.declareDead()
    world.bucket.script = () => undefined
    world.add(3)
    world.replicas.until("the next cluster", () => world.epochs.length === 2, 30 * T)
    assert.isFalse(leader.isRunning)
    world.replicas.until("the stop of its followers", () => world.stops.length === 3, 10 * T)
    world.awaitServing()
  }
)

describe("going back in time", () => {
  it.each(["sealed", "running"])(
    "gives the replicas of a %s chain the old data at higher revisions, and can be undone",
    (kind) => {
      const world = backedUp({ takeoverAfter: 8 * T }, 1)
      rename(world, world.name = "production")
      const at = wallClock(world)
      const latest = write(world, "b")
      world.replicas.run(2 * T)
      if (kind === "sealed") world.stop()
      const { undoRevision } = world.rewind({ at })
      assert.isAbove(world.restore().revision, latest + 1_000_000)
      if (kind === "sealed") world.add()
      world.awaitServing()
      assert.deepStrictEqual(keysOf(world), ["a"])
      assert.isAbove(write(world, "c"), latest)
      world.rewind({ revision: undoRevision })
      world.awaitServing()
      assert.deepStrictEqual(keysOf(world), ["a", "b"])
      world.verify()
    }
  )

  it("skips the revisions of a few minutes, however high the cluster has begun", () => {
    const world = new BucketWorld({ settings: { takeoverAfter: 8 * T }, expect: 1 })
    world.replicas.run(3_600_000)
    world.add()
    world.replicas.awaitWhole()
    writeFor(world, 3)
    const at = wallClock(world)
    const latest = write(world, "b")
    const revisionsPerMinute = 6_000_000
    assert.isAbove(latest, 10 * revisionsPerMinute)
    world.stop()
    world.rewind({ at })
    world.add()
    world.awaitServing()
    assert.isBelow(write(world, "c"), latest + 3 * revisionsPerMinute)
  })

  it("changes nothing for a moment that is not kept", () => {
    const world = backedUp({}, 1)
    const keys = world.bucket.keys()
    assert.throws(() => world.rewind({ at: 1 }), "does not reach back that far")
    assert.deepStrictEqual(world.bucket.keys(), keys)
  })
})

describe("the successor of a lone replica", () => {
  it("gets ready beside it with peers, and takes over without a restore", () => {
    const world = backedUp({}, 1)
    const old = world.replicas.all
    world.add()
    world.awaitServing(5 * T)
    world.stop(old)
    world.awaitServing(5 * T)
    assert.deepStrictEqual([keysOf(world), world.epochs.length], [["a"], 1])
  })

  it("says at once that it needs peers", () => {
    const world = backedUp({}, 1)
    world.add(1, { start: "bootstrap" })
    world.replicas.run(T)
    assert.match(logOf(world), /r2 Warn: waiting: .*give both peers/)
    world.replicas.run(6 * T)
    assert.match(logOf(world), /r2 Warn: waiting: .*distkv recover/)
  })
})

it.each([{}, { start: "bootstrap" } as const])(
  "a new node with %o warns within seconds of a bucket that hangs",
  (own) => {
    const world = new BucketWorld()
    world.bucket.script = () => ({ arrivalsMs: [], end: { _tag: "Silence" } })
    world.add(1, own)
    world.replicas.run(6 * T)
    assert.include(logOf(world), "has not answered yet: check its endpoint")
  }
)

it("an ephemeral node warns once unless takeoverAfter is given", () => {
  const counts = [{}, { takeoverAfter: "never" } as const, { takeoverAfter: 8 * T }, { ephemeral: false }]
    .map((own) => logOf(backedUp(own, 1)).split("without takeoverAfter").length - 1)
  assert.deepStrictEqual(counts, [1, 0, 0, 0])
})
