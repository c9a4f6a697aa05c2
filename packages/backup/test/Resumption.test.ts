/** What a start from the bucket does to times to live (I141), to locks (I142), and to workers. */
import { type DistKv, type LeaseId, Op } from "@distkv/core"
import { acquireSharedLease } from "@distkv/core/internal/simulator"
import { type BucketWorld, T } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { backedUp, isServed, keysOf, leaderOf, lossy, withoutSnapshot } from "./worlds.ts"

const takeoverAfter = 8 * T
const hour = 3600 * T

type Call<A> = (kv: DistKv["Service"]) => Effect.Effect<A, Error>

const call = <A>(world: BucketWorld, run: Call<A>): A => world.replicas.call(leaderOf(world), run)

const hold = (key: string, ttl: number): Call<LeaseId> => (kv) =>
  Effect.flatMap(kv.leases.grant({ ttl }), ({ id }) => Effect.as(kv.set(key, "", { lease: id, ifRevision: 0 }), id))

const startOne = (world: BucketWorld): void => {
  world.add()
  world.awaitServing()
}

const mayLock = (world: BucketWorld): boolean => isServed(world, leaderOf(world), hold("other", 5 * T))

describe("a start from the bucket", () => {
  const setKeys: Call<unknown> = (kv) =>
    Effect.forEach([1, 3, 5], (hours) => kv.set(`${hours}h`, "", { ttl: hours * hour }))

  it.each([false, true])(
    "counts the time without replicas once, by the bucket's clock (countDowntime: %s)",
    (counts) => {
      const world = backedUp({ countDowntime: counts }, 1)
      call(world, setKeys)
      for (const [left, wrongBy] of [[["3h", "5h", "a"], 100 * hour], [["5h", "a"], 0]] as const) {
        world.stop()
        world.replicas.run(2 * hour)
        world.add()[0]!.host!.jumpWallClock(wrongBy)
        world.awaitServing()
        assert.deepStrictEqual(keysOf(world), left)
      }
    }
  )

  it("has deleted thousands of ended keys in its first state, and leaves leases alone", () => {
    const world = backedUp({}, 1)
    call(world, hold("held", 20 * T))
    for (let i = 0; i < 17; i++) {
      call(
        world,
        (kv) => kv.txn({ then: Array.from({ length: 128 }, (_, k) => Op.set(`${i}/${k}`, "", { ttl: hour })) })
      )
    }
    world.stop()
    world.replicas.run(2 * hour)
    world.bucket.onChange.push(() => world.tail?.standing === "claimed" && world.kill())
    world.add()
    world.replicas.run(3 * T)
    assert.deepStrictEqual(world.restore().entries.map(({ key }): string => key), ["a", "held"])
  })

  // fails-with: new-cluster-keeps-the-marks
  it("gives a marked lease its whole time, since the entry that cleared its mark may be lost (I39)", () => {
    const world = backedUp({ takeoverAfter }, 1)
    call(world, hold("held", 100 * T))
    const node = world.replicas.node(leaderOf(world))
    node.crash()
    node.start()
    world.awaitServing()
    world.replicas.run(80 * T)
    world.kill()
    startOne(world)
    world.replicas.run(90 * T)
    assert.include(keysOf(world), "held")
    world.replicas.run(15 * T)
    assert.notInclude(keysOf(world), "held")
  })

  it("counts the time before an operator declared the cluster dead", () => {
    const world = backedUp({}, 1)
    call(world, setKeys)
    world.replicas.run(2 * T)
    world.kill()
    world.replicas.run(2 * hour)
    world.declareDead()
    startOne(world)
    assert.deepStrictEqual(keysOf(world), ["3h", "5h", "a"])
  })
})

describe("after a takeover with backupInterval", () => {
  it.each(["leader", "follower"])("a long lock that the %s has just granted is held, and others wait 30 s", (role) => {
    const world = backedUp({ ...lossy, takeoverAfter })
    const { id } = world.replicas.all.find((node) => (node.id === leaderOf(world)) === (role === "leader"))!
    const began = world.replicas.now
    const lease = world.replicas.call(id, hold("import", hour))
    assert.isBelow(world.replicas.now - began, T / 2)
    world.kill()
    startOne(world)
    world.replicas.run(28 * T)
    assert.isFalse(mayLock(world))
    assert.isFalse(isServed(world, leaderOf(world), (kv) => kv.set("other", "", { lease })))
    world.replicas.run(4 * T)
    assert.isTrue(mayLock(world))
    assert.isAbove(call(world, (kv) => kv.leases.get(lease)).remainingMs, hour - 40 * T)
    assert.include(keysOf(world), "import")
  })

  it("a short lock beside a long one stays for its ttl, and cannot be renewed", () => {
    const world = backedUp({ ...lossy, takeoverAfter }, 1)
    const short = call(world, hold("first", 10 * T))
    call(world, hold("second", hour))
    world.kill()
    startOne(world)
    assert.isFalse(isServed(world, leaderOf(world), (kv) => kv.leases.keepAlive(short)))
    assert.deepStrictEqual(keysOf(world), ["a", "first", "second"])
    world.replicas.run(11 * T)
    assert.deepStrictEqual(keysOf(world), ["a", "second"])
  })

  it("a chain without that rule makes locks wait for its longest lease, also after a second takeover, but no worker", () => {
    const world = backedUp(lossy, 1)
    call(world, hold("import", hour))
    world.replicas.run(2 * T)
    world.kill()
    world.declareDead()
    for (let takeovers = 0; takeovers < 2; takeovers++) {
      world.kill()
      world.add(1, { takeoverAfter })
      world.awaitServing()
      call(world, (kv) =>
        Effect.scoped(Effect.gen(function*() {
          yield* kv.set("claim", "", { lease: yield* (yield* acquireSharedLease(kv, hour)).id })
        })))
      world.replicas.run(35 * T)
      assert.isFalse(mayLock(world))
    }
  })
})

it("with backupInterval and takeoverAfter, a long lock is not acknowledged while the bucket is away, but a short one is", () => {
  const world = backedUp({ ...lossy, takeoverAfter: 60 * T }, 1)
  call(world, hold("first", hour))
  world.bucket.isAway = true
  assert.isTrue(mayLock(world))
  const exit = world.replicas.exit(leaderOf(world), (kv) => Effect.flip(hold("second", hour)(kv)))
  assert.include(Exit.isSuccess(exit) ? exit.value.message : "", "once the bucket has it")
})

// fails-with: founds-before-old-locks-end, records-no-lease-without-a-snapshot
describe("a lock of a cluster that ends before its first snapshot", () => {
  const ends = {
    "falls silent": (world: BucketWorld) => world.kill(),
    "is declared dead by an operator": (world: BucketWorld) => {
      world.kill()
      world.declareDead()
    },
    "is declared dead by its last member": (world: BucketWorld) => {
      world.kill(world.replicas.all.slice(1))
      world.replicas.until("the declaration", () => world.tail?.standing === "dead", 2 * takeoverAfter)
    }
  }

  it.each(
    [
      ["falls silent", { takeoverAfter }],
      ["is declared dead by an operator", { takeoverAfter }],
      ["is declared dead by an operator", {}],
      ["is declared dead by its last member", { takeoverAfter }]
    ] as const
  )("is over before the next cluster serves, if it %s with %o (I97)", (end, settings) => {
    const world = withoutSnapshot(settings, 3)
    const [began, ttl] = [world.replicas.now, 25 * T]
    call(world, hold("held", ttl))
    // Without takeoverAfter, the grant does not wait for its record.
    if (!("takeoverAfter" in settings)) world.replicas.run(2 * T)
    ends[end](world)
    assert.isNull(world.tail!.base)
    world.bucket.script = () => undefined
    world.add(3)
    world.replicas.until("the next cluster", () => world.epochs.length === 2, 60 * T)
    assert.isAbove(world.replicas.now, began + ttl)
    world.awaitServing()
    assert.isTrue(mayLock(world))
  })
})
