/** Sealing, founding from the bucket, and taking over. `npm run sim -- --bucket` runs more seeds. */
import { BucketWorld, simulateBucket, T } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Exit } from "effect"
import { numberOf } from "../src/chain/Chain.ts"
import { Silence } from "../src/Silence.ts"
import { backedUp, backupOf, isServed, keysOf, leaderOf, lossy, restoredKeys, write } from "./worlds.ts"

const takeoverAfter = 8 * T
const quickly = { timeout: T }

const assertWaiting = (world: BucketWorld, reason: string): void => {
  world.replicas.run(3 * takeoverAfter)
  for (const { id } of world.replicas.all) {
    const { clusterId, replica } = world.replicas.status(id)!
    assert.strictEqual(clusterId, null)
    assert.include(replica?.waiting, reason)
  }
}

describe("after an orderly stop of all", () => {
  it("one new replica starts with all writes, leases and locks, at a higher revision", () => {
    const world = backedUp()
    const lease = world.replicas.call(leaderOf(world), (kv) => kv.leases.grant({ ttl: 60 * T })).id
    const { revision } = world.replicas.call(leaderOf(world), (kv) => kv.set("held", "", { lease }))
    world.stop()
    assert.strictEqual(world.tail?.standing, "sealed")
    world.add()
    world.awaitServing(5 * T)
    assert.deepStrictEqual(keysOf(world), ["a", "held"])
    assert.isAbove(write(world, "b"), revision)
    world.replicas.call(leaderOf(world), (kv) => kv.leases.revoke(lease))
    world.add(2)
    world.replicas.awaitWhole()
    assert.deepStrictEqual(keysOf(world), ["a", "b"])
  })

  it("a last voter that comes back serves only after another record, and not if it was replaced", () => {
    const world = backedUp({}, 1)
    const [old] = world.replicas.all
    world.replicas.close(old!.id)
    world.bucket.cut(old!.id)
    world.hidden = new Set([old!.id])
    old!.start()
    world.replicas.run(5 * T)
    assert.isFalse(isServed(world, old!.id, (kv) => kv.set("b", "", quickly)))
    assert.include(backupOf(world, old!.id).problem, "may have sealed")
    world.add()
    world.replicas.run(5 * T)
    world.bucket.heal()
    world.replicas.run(5 * T)
    assert.include(world.stops[0], "was replaced")
    assert.deepStrictEqual(keysOf(world), ["a"])
  })

  it("a replica that dies between its claim and its start blocks nobody", () => {
    const world = backedUp()
    world.stop()
    const doomed = world.add()
    world.bucket.onChange.push(() => world.tail?.standing === "claimed" && world.kill(doomed))
    world.replicas.run(2 * T)
    assert.lengthOf(world.replicas.all, 0)
    world.add(3)
    world.awaitServing()
    assert.deepStrictEqual(keysOf(world), ["a"])
  })
})

describe("empty replicas", () => {
  it("found nothing while the bucket is away", () => {
    const world = new BucketWorld()
    world.bucket.isAway = true
    world.add(3)
    assertWaiting(world, "no cluster is founded without its backup")
    world.bucket.heal()
    world.awaitServing()
    assert.isNotEmpty(world.bucket.keys())
  })

  it("found one cluster on an empty bucket, even if they do not find each other", () => {
    const world = new BucketWorld({ expect: 1 })
    world.hidden = new Set(["r1"])
    world.add(2)
    world.replicas.run(20 * T)
    assert.lengthOf(world.replicas.all.filter(({ disk }) => disk.identity?.clusterId != null), 1)
  })

  for (const step of ["before", "after"]) {
    // fails-with: waits-for-lost-founders
    it(`found anew if the chosen voters are lost just ${step} their claim of the bucket`, () => {
      const world = new BucketWorld({ settings: { takeoverAfter } })
      const { network } = world.replicas
      network.dropsMeeting = (_from, _to, text) => {
        if (step === "before" && text.includes('"Accept"')) world.bucket.isAway = true
        return text.includes('"Founded"')
      }
      world.add(4)
      const findAccepted = () => world.replicas.all.map(({ disk }) => disk.identity?.pledge?.accepted?.membership)
      world.replicas.until("a proposal", () => findAccepted().every((one) => one !== undefined), 30 * T)
      const voters = findAccepted()[0]!.members.map(({ id }) => id)
      if (step === "after") world.replicas.until("a claim", () => world.tail !== undefined, T)
      else assert.isUndefined(world.tail)
      world.kill(voters.map((id) => world.replicas.node(id)))
      network.dropsMeeting = null
      world.bucket.heal()
      world.add(2)
      world.awaitServing(5 * takeoverAfter)
      write(world, "a")
      assert.deepStrictEqual(keysOf(world), ["a"])
    })
  }

  // fails-with: replaces-claimed-founders
  it("keep the chosen voters that have claimed the bucket, while those are only out of sight", () => {
    const world = new BucketWorld()
    const { network } = world.replicas
    network.dropsMeeting = (_from, _to, text) => text.includes('"Founded"')
    world.add(6)
    // The founder may be a voter, and must not enter its cluster before it is paused.
    world.bucket.script = ({ key, kind }) =>
      kind === "create" && key.startsWith("chain/")
        ? { arrivalsMs: [1], end: { _tag: "Reply", to: 0, ms: T } }
        : undefined
    world.replicas.until("a claim", () => world.tail !== undefined, 30 * T)
    world.bucket.script = () => undefined
    const voters = world.replicas.all[0]!.disk.identity!.pledge!.accepted!.membership.members.map(({ id }) => id)
    world.hidden = new Set(voters)
    for (const id of voters) world.replicas.node(id).pause()
    world.replicas.run(20 * T)
    // The voters would bring their proposal back, but only as long as one of them has not accepted another.
    for (const { disk } of world.replicas.all) {
      assert.deepStrictEqual(disk.identity!.pledge!.accepted!.membership.members.map(({ id }) => id), voters)
    }
    world.hidden = new Set()
    for (const id of voters) world.replicas.node(id).resume()
    network.dropsMeeting = null
    world.awaitServing(30 * T)
    assert.sameMembers([...world.replicas.voters], voters)
  })

  it("wait for an operator if the chain is not sealed, even with takeoverAfter that its cluster lacked", () => {
    const world = backedUp()
    world.kill()
    world.add(3, { takeoverAfter })
    assertWaiting(world, "AWS_REGION=here distkv recover s3://simulated/kv --force-new-cluster")
    world.declareDead()
    world.awaitServing()
    assert.deepStrictEqual(keysOf(world), ["a"])
  })

  it("do not take over from a cluster that writes its heartbeats", () => {
    const world = backedUp({ takeoverAfter })
    world.hidden = new Set(world.replicas.replicas.keys())
    world.add(3)
    world.replicas.run(5 * takeoverAfter)
    assert.lengthOf(world.epochs, 1)
  })
})

describe("with takeoverAfter", () => {
  it("a cluster without its bucket stops writes, reads and keep-alives in time, and serves again with it", () => {
    const world = backedUp({ ...lossy, takeoverAfter, clockDrift: 0.01 }, 1)
    const id = leaderOf(world)
    const lease = world.replicas.call(id, (kv) => kv.leases.grant({ ttl: 60 * T })).id
    const serves = () => [
      isServed(world, id, (kv) => kv.get("a", { ...quickly, consistency: "lease" })),
      isServed(world, id, (kv) => kv.get("a", quickly)),
      isServed(world, id, (kv) => kv.leases.keepAlive(lease, quickly)),
      isServed(world, id, (kv) => kv.set("b", "", quickly)),
      world.replicas.isReady(id)
    ]
    world.bucket.isAway = true
    world.replicas.run(takeoverAfter / 2)
    assert.deepStrictEqual(serves(), [true, true, true, true, true])
    world.replicas.run(0.41 * takeoverAfter)
    assert.deepStrictEqual(serves(), [false, false, false, false, false])
    world.bucket.heal()
    world.replicas.run(2 * T)
    assert.deepStrictEqual(serves(), [true, true, true, true, true])
  })

  it("a leader that alone lacks the bucket gives way to another voter", () => {
    const world = backedUp({ takeoverAfter })
    const old = leaderOf(world)
    world.bucket.cut(old)
    world.replicas.run(2 * takeoverAfter)
    assert.notStrictEqual(leaderOf(world), old)
    write(world, "b")
  })

  it("no lease is granted until the longest one of the lost writes is over", () => {
    const world = backedUp({ ...lossy, takeoverAfter })
    const ttl = 30 * T
    world.replicas.call(
      leaderOf(world),
      (kv) => Effect.flatMap(kv.leases.grant({ ttl }), ({ id }) => kv.set("held", "", { lease: id }))
    )
    const grantedAt = world.replicas.now
    world.kill()
    world.add(3)
    world.awaitServing()
    assert.deepStrictEqual(keysOf(world), ["a"])
    const refused = world.replicas.exit(leaderOf(world), (kv) => kv.leases.grant({ ttl: T }))
    assert.include(Exit.isFailure(refused) ? Cause.pretty(refused.cause) : "", "has taken over")
    world.replicas.call(leaderOf(world), (kv) => kv.whileLeader("job")(Effect.void))
    assert.isAbove(world.replicas.now, grantedAt + ttl)
  })

  it("the wait for lost leases also holds if the restored state has none", () => {
    const world = backedUp({ ...lossy, takeoverAfter })
    const ttl = 30 * T
    const grant = () => world.replicas.call(leaderOf(world), (kv) => kv.leases.grant({ ttl })).id
    const first = grant()
    world.replicas.call(leaderOf(world), (kv) => kv.leases.revoke(first))
    world.replicas.run(2 * T)
    world.bucket.isAway = true
    grant()
    const grantedAt = world.replicas.now
    world.kill()
    world.replicas.run(T)
    world.bucket.heal()
    world.add(3)
    world.awaitServing()
    world.replicas.call(leaderOf(world), (kv) => kv.whileLeader("job")(Effect.void))
    assert.isAbove(world.replicas.now, grantedAt + ttl)
  })

  it("the time between two distant looks hardly counts as silence", () => {
    const tail = backedUp({ takeoverAfter }, 1).tail!
    const silence = new Silence()
    assert.deepStrictEqual([0, 500, 60_000, 60_500].map((at) => silence.note(tail, at, at)), [0, 500, 3500, 4000])
  })

  it("a grant that is longer than the chain knows waits for the bucket", () => {
    const world = backedUp({ ...lossy, takeoverAfter })
    const grant = (ttl: number) => isServed(world, leaderOf(world), (kv) => kv.leases.grant({ ttl }, quickly))
    assert.isTrue(grant(10 * T))
    world.bucket.isAway = true
    assert.deepStrictEqual([grant(10 * T), grant(11 * T)], [true, false])
  })

  it("the members that outlive their quorum start again from the bucket", () => {
    const world = backedUp({ takeoverAfter })
    world.kill(world.replicas.all.slice(1))
    world.add(2)
    world.replicas.until("a second epoch", () => world.epochs.length > 1, 3 * takeoverAfter)
    world.awaitServing()
    assert.deepStrictEqual(keysOf(world), ["a"])
  })

  it("a pause of all machines ends no cluster", () => {
    const world = backedUp({ takeoverAfter })
    const { all } = world.replicas
    world.replicas.network.partition(...all.map(({ id }) => [id]))
    // The silence so far, the 3 s that a pause counts, and the slowest election stay below takeoverAfter.
    world.replicas.run(5 * T)
    for (const node of all) node.pause()
    world.replicas.run(10 * takeoverAfter)
    world.replicas.network.heal()
    for (const node of all) node.resume()
    world.replicas.run(2 * takeoverAfter)
    assert.deepStrictEqual([world.stops, world.epochs.length], [[], 1])
  })

  it("a paused leader gets no permit from a number that was pruned", () => {
    const world = backedUp({ takeoverAfter, backupKeep: 2 * T }, 1)
    const [old] = world.replicas.all
    const next = world.tail!.number + 1
    old!.pause()
    world.hidden = new Set([old!.id])
    const [fresh] = world.add()
    world.replicas.until("pruning", () => numberOf(world.bucket.keys("chain/")[0]!)! > next, 200 * T)
    world.replicas.call(fresh!.id, (kv) => kv.set("b", ""))
    old!.resume()
    assert.isFalse(isServed(world, old!.id, (kv) => kv.set("c", "", quickly)))
    world.replicas.run(3 * T)
    assert.deepStrictEqual(restoredKeys(world), ["a", "b"])
  })
})

it("a check of the chain outlasts the leader's pruning", () => {
  const world = backedUp({ backupKeep: 8 * T }, 1)
  const first = world.bucket.keys("snapshots/")[0]!
  world.bucket.script = ({ key, kind }) =>
    kind === "read" && key === first ? { arrivalsMs: [9.5 * T], end: { _tag: "Reply", to: 0, ms: 1 } } : undefined
  const revision = write(world, "b")
  world.replicas.run(2 * T)
  assert.isTrue(world.bucket.objects.has(first))
  assert.strictEqual(world.verify().oldest.revision, revision)
})

it.each([{}, { start: "bootstrap" } as const])(
  "a node with %o begins above a cluster that has left no snapshot",
  (own) => {
    let wallOffsetMs = 10_000 * T
    const world = new BucketWorld({ expect: 1, settings: lossy, clocks: () => ({ wallOffsetMs: wallOffsetMs /= 2 }) })
    world.bucket.script = ({ key }) =>
      key.startsWith("snapshots/") ? { arrivalsMs: [], end: { _tag: "Silence" } } : undefined
    world.add()
    world.awaitServing()
    const before = write(world, "a")
    world.replicas.run(2 * T)
    world.kill()
    assert.isNull(world.declareDead().base)
    world.add(1, own)
    world.replicas.run(10 * T)
    assert.isAbove(write(world, "a"), before)
  }
)

it("a replica's status says that it restores while it does", () => {
  const world = backedUp({}, 1)
  world.stop()
  world.bucket.script = ({ key }) =>
    key.startsWith("snapshots/") ? { arrivalsMs: [], end: { _tag: "Silence" } } : undefined
  world.add()
  assertWaiting(world, "is being restored")
  world.bucket.script = () => undefined
  world.awaitServing(120 * T)
  assert.deepStrictEqual(keysOf(world), ["a"])
})

it("random deployments and faults keep the invariants", () => {
  const reports = [1, 2, 3, 4, 5, 6, 7, 8, 9].map((seed) => simulateBucket(seed))
  assert.isAbove(reports.filter(({ epochs }) => epochs > 1).length, 2)
  assert.isTrue(reports.every(({ acknowledged }) => acknowledged > 5))
})
