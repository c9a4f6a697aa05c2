/** With `ephemeral`, nobody sees a write before the bucket has it (I311). */
import { DistKv, type LeaseId, Op, type SettingsInput } from "@distkv/core"
import { BucketWorld, finishUpgrade, T } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { recordKey, recordsPrefix } from "../src/chain/Chain.ts"
import { snapshotsPrefix } from "../src/chain/Parts.ts"
import { backedUp, backupOf, isServed, keysOf, leaderOf, lossy, restoredKeys, wallClock, write } from "./worlds.ts"

type Failure = { readonly _tag: string; readonly reason?: unknown }
type Call<A, E = Failure> = (kv: DistKv["Service"]) => Effect.Effect<A, E>

const takeoverAfter = 8 * T
const putMs = 60

const followerOf = (world: BucketWorld): string => world.replicas.all.find(({ id }) => id !== leaderOf(world))!.id

const failureOf = <A>(world: BucketWorld, id: string, call: Call<A>): Failure =>
  world.replicas.call(id, (kv) => Effect.flip(call(kv)))

const start = <A, E>(world: BucketWorld, id: string, call: Call<A, E>) =>
  world.replicas.node(id).fork(DistKv.use(call))!

const replaceAll = (world: BucketWorld): void => {
  world.kill()
  world.add()
  world.awaitServing()
}

/** True if a write ends only after its upload, which is made slow for that. */
const waits = (world: BucketWorld): boolean => {
  world.bucket.faults = { ...world.bucket.faults, delayMs: [T / 4, T / 4] }
  const began = world.replicas.now
  write(world, "probe")
  return world.replicas.now - began >= T / 2
}

const withSteadyBucket = (settings: SettingsInput = {}): BucketWorld => {
  const world = backedUp(settings, 1)
  world.bucket.faults = { ...world.bucket.faults, delayMs: [putMs / 2, putMs / 2] }
  world.bucket.hasWholePages = true
  return world
}

describe("after the loss of all replicas", () => {
  // fails-with: commits-before-the-upload, commits-one-ahead-of-the-upload
  it.each([1, 3])("the successor of %i has the last write", (count) => {
    const world = backedUp({ takeoverAfter }, count)
    const revision = write(world, "b")
    replaceAll(world)
    assert.deepStrictEqual(keysOf(world), ["a", "b"])
    assert.isAbove(write(world, "c"), revision)
  })

  // fails-with: whole-chain-ends-leases
  it("a lock stays with its holder, and other locks are granted at once", () => {
    const world = backedUp({ takeoverAfter })
    const hold = (key: string): Call<{ readonly id: LeaseId }> => (kv) =>
      Effect.tap(kv.leases.grant({ ttl: 20 * T }), ({ id }) => kv.set(key, "", { lease: id, ifRevision: 0 }))
    const { id } = world.replicas.call(leaderOf(world), hold("lock"))
    replaceAll(world)
    assert.strictEqual(failureOf(world, leaderOf(world), hold("lock"))._tag, "CompareFailed")
    world.replicas.call(leaderOf(world), hold("other"))
    world.replicas.call(leaderOf(world), (kv) => kv.leases.keepAlive(id))
  })

  // fails-with: last-writes-have-no-time
  it("a restore by time has the last write, and so has the undoing of a rewind", () => {
    const world = backedUp({}, 1)
    const first = write(world, "b")
    world.replicas.run(30 * T)
    const before = wallClock(world)
    const last = write(world, "c")
    world.kill()
    const after = wallClock(world)
    assert.isAbove(world.verify().latest.at, before)
    const { undoRevision } = world.rewind({ revision: first })
    assert.strictEqual(undoRevision, last)
    assert.deepStrictEqual(
      [{ at: before }, { at: after }, { revision: last }].map((moment) => restoredKeys(world, moment).join("")),
      ["ab", "abc", "abc"]
    )
  })

  // fails-with: commits-before-the-first-snapshot
  it("nothing was acknowledged before the first snapshot", () => {
    const world = new BucketWorld({ expect: 1 })
    world.bucket.script = ({ key }) =>
      key.startsWith(snapshotsPrefix) ? { arrivalsMs: [], end: { _tag: "Silence" } } : undefined
    const [node] = world.add()
    world.replicas.run(5 * T)
    assert.isFalse(isServed(world, node!.id, (kv) => kv.set("a", "")))
    world.bucket.script = () => undefined
    world.awaitServing(120 * T)
    write(world, "b")
    assert.include(restoredKeys(world), "b")
  })
})

// fails-with: search-begins-anew-after-a-failure
it("a new leader finds the end of a long chain although every fourth list fails", () => {
  const world = backedUp()
  for (let n = 0; n < 100; n++) write(world, "b", String(n))
  let lists = 0
  world.bucket.script = ({ key, kind }) =>
    kind === "list" && key === recordsPrefix && ++lists % 4 === 0
      ? { arrivalsMs: [], end: { _tag: "Failure", ms: 1 } }
      : undefined
  const next = followerOf(world)
  world.replicas.call(next, (kv) => kv.transferLeadership(next))
  world.replicas.until("a write", () => isServed(world, next, (kv) => kv.set("c", "")), 20 * T)
  assert.deepStrictEqual([leaderOf(world), restoredKeys(world)], [next, ["a", "b", "c"]])
})

// fails-with: restarted-sole-voter-commits-its-log
it("a sole voter that restarts shows its logged write only once that is uploaded", () => {
  const world = backedUp({}, 1)
  const [node] = world.replicas.all
  world.bucket.script = ({ kind }) => kind === "create" ? { arrivalsMs: [], end: { _tag: "Silence" } } : undefined
  start(world, node!.id, (kv) => kv.set("b", ""))
  world.replicas.run(T)
  node!.crash()
  node!.start()
  world.replicas.run(5 * T)
  assert.notInclude(restoredKeys(world), "b")
  world.bucket.script = () => undefined
  world.awaitServing(120 * T)
  assert.deepStrictEqual([keysOf(world), restoredKeys(world)], [["a", "b"], ["a", "b"]])
})

describe("while the bucket is away", () => {
  // fails-with: logs-writes-during-an-outage, outage-is-healthy
  it("a logged write has an unknown outcome, later ones are refused, reads go on, and all that ends by itself", () => {
    const world = backedUp()
    const [leader, follower] = [leaderOf(world), followerOf(world)]
    const lease = world.replicas.call(leader, (kv) => kv.leases.grant({ ttl: 600 * T })).id
    world.bucket.isAway = true
    assert.strictEqual(failureOf(world, leader, (kv) => kv.set("logged", ""))._tag, "OutcomeUnknown")
    world.replicas.run(2 * T)
    const { last } = world.replicas.node(leader).disk
    for (const id of [leader, follower]) {
      const began = world.replicas.now
      assert.include(failureOf(world, id, (kv) => kv.set("refused", "")), { _tag: "Overloaded", reason: "bucket" })
      assert.isBelow(world.replicas.now - began, T)
      for (const consistency of ["stale", "lease", "linearizable"] as const) {
        const { entries } = world.replicas.call(id, (kv) => kv.list({ consistency }))
        assert.deepStrictEqual(entries.map(({ key }) => key), ["a"])
      }
      world.replicas.call(id, (kv) => kv.leases.keepAlive(lease))
    }
    assert.strictEqual(world.replicas.node(leader).disk.last, last)
    assert.include(world.replicas.status(leader)!.ready, { bucket: false, storage: true })
    assert.include(backupOf(world).problem, "did not answer")
    assert.isAbove(backupOf(world).ageMs!, 5 * T)
    world.bucket.heal()
    world.awaitServing(60 * T)
    write(world, "b")
    assert.deepStrictEqual(keysOf(world), ["a", "b", "logged"])
  })

  // fails-with: leader-without-a-permit-names-no-reason
  it("with takeoverAfter, later writes are refused for that reason, although the voters lead in turn", () => {
    const world = backedUp({ takeoverAfter })
    world.bucket.isAway = true
    world.replicas.run(12 * T)
    const { term } = world.replicas.leader!
    const writes = Array.from({ length: 100 }, (_, n) => {
      world.replicas.run(T / 5)
      return start(world, world.replicas.all[n % 3]!.id, (kv) => Effect.flip(kv.set("b", "", { timeout: 2 * T })))
    })
    world.replicas.run(3 * T)
    const failures = writes.map((one): Failure => Effect.runSync(one.pollUnsafe()!))
    assert.isAbove(world.replicas.leader!.term, term + 1)
    assert.deepStrictEqual([...new Set(failures.map(({ _tag, reason }) => reason ?? _tag))], ["bucket"])
  })

  it("a read that meets an ended key fails, and others go on", () => {
    const world = backedUp()
    const leader = leaderOf(world)
    world.replicas.call(leader, (kv) => kv.set("brief", "", { ttl: 2 * T }))
    world.bucket.isAway = true
    world.replicas.run(4 * T)
    assert.isFalse(isServed(world, leader, (kv) => kv.get("brief")))
    assert.isTrue(isServed(world, leader, (kv) => kv.get("a")))
  })

  it("a new leader serves only stale reads, until it is back", () => {
    const world = backedUp()
    world.bucket.isAway = true
    world.replicas.node(leaderOf(world)).crash()
    world.replicas.run(5 * T)
    const leader = leaderOf(world)
    assert.isFalse(isServed(world, leader, (kv) => kv.get("a")))
    assert.isTrue(isServed(world, leader, (kv) => kv.get("a", { consistency: "stale" })))
    world.bucket.heal()
    world.replicas.until("a write", () => isServed(world, leaderOf(world), (kv) => kv.set("b", "")), 60 * T)
  })

  // fails-with: held-keep-alive-has-no-deadline
  it("the first keep-alive of a lease from an earlier leader fails by its deadline", () => {
    const world = backedUp()
    const { id } = world.replicas.call(leaderOf(world), (kv) => kv.leases.grant({ ttl: 30 * T }))
    const next = followerOf(world)
    world.replicas.call(next, (kv) => kv.transferLeadership(next))
    world.replicas.run(3 * T)
    world.bucket.isAway = true
    const began = world.replicas.now
    assert.strictEqual(failureOf(world, next, (kv) => kv.leases.keepAlive(id))._tag, "DeadlineExceeded")
    assert.isBelow(world.replicas.now - began, 6 * T)
  })

  // fails-with: leader-without-uploads-stays
  it("for the leader alone, another voter takes over", () => {
    const world = backedUp()
    const old = leaderOf(world)
    world.bucket.cut(old)
    start(world, old, (kv) => kv.set("b", ""))
    world.replicas.until("another leader", () => (world.replicas.leader?.id ?? old) !== old, 180 * T)
    write(world, "c")
    assert.include(restoredKeys(world), "c")
  })
})

describe("the setting", () => {
  it.each([[{}, true], [lossy, false], [{ ephemeral: false }, false]])("%o waits: %s", (settings, expected) => {
    assert.strictEqual(waits(backedUp(settings)), expected)
  })

  // fails-with: hold-follows-the-leader-alone, hold-never-ends
  it("holds while any voter has it, whoever leads", () => {
    const world = new BucketWorld()
    world.add(2, lossy)
    const [strict] = world.add()
    world.replicas.awaitWhole()
    for (const { id } of world.replicas.all) {
      world.replicas.call(id, (kv) => kv.transferLeadership(id))
      world.replicas.run(2 * T)
      assert.deepStrictEqual([leaderOf(world), waits(world)], [id, true])
    }
    world.add(1, lossy)
    world.stop([strict!])
    world.replicas.awaitWhole()
    world.replicas.run(3 * T)
    assert.isFalse(waits(world))
  })

  // fails-with: leader-without-a-bucket-stays
  it("makes a leader without a bucket give way, before it commits anything", () => {
    const world = backedUp()
    const node = world.replicas.node(followerOf(world))
    world.withoutBucket.add(node.id)
    node.crash()
    node.start()
    world.replicas.awaitWhole()
    start(world, node.id, (kv) => kv.transferLeadership(node.id))
    const { term } = world.replicas.leader!
    world.replicas.until("two elections", () => (world.replicas.leader?.term ?? 0) >= term + 2, 10 * T)
    world.replicas.call(node.id, (kv) => kv.set("b", ""))
    assert.include(restoredKeys(world), "b")
  })

  // fails-with: hold-begins-during-an-upgrade, reports-the-hold-to-older-leaders
  it("begins when the upgrade is finished, and is not in any report before, which 0.9.0 would refuse", () => {
    const world = new BucketWorld()
    let isReported = false
    world.replicas.network.filter = ({ message }) => {
      isReported ||= "awaitsUploads" in message
      return "deliver"
    }
    world.replicas.network.levels.set(5)
    world.add(3)
    world.replicas.awaitWhole()
    world.replicas.network.levels.set(6)
    world.replicas.run(3 * T)
    assert.deepStrictEqual([waits(world), isReported], [false, false])
    world.replicas.node(leaderOf(world)).fork(finishUpgrade)
    world.replicas.run(3 * T)
    assert.deepStrictEqual([waits(world), isReported], [true, true])
  })
})

// fails-with: logs-a-past-read-before-its-history, logs-a-past-read-beside-a-new-snapshot
it("a write that reads the history holds up others for a second at most, and works once that is uploaded", () => {
  const world = backedUp({}, 1)
  const atRevision = write(world, "b")
  const snapshots = () => world.links.filter(({ base }) => (base?.historyFrom ?? 0) > atRevision).length
  // The txn arrives when the record of that snapshot is in the bucket, and the leader has no answer yet.
  const writer = start(world, leaderOf(world), (kv) => Effect.forever(Effect.delay(kv.set("later", ""), T / 4)))
  world.replicas.until("a snapshot without the history", () => snapshots() > 0, 60 * T)
  writer.interruptUnsafe()
  world.bucket.script = ({ key }) =>
    key.startsWith(snapshotsPrefix) ? { arrivalsMs: [4 * T], end: { _tag: "Reply", to: 0, ms: 1 } } : undefined
  const txn: Call<unknown> = (kv) => kv.txn({ then: [Op.get("b", { atRevision }), Op.set("c", "")] })
  const [first, began] = [start(world, leaderOf(world), (kv) => Effect.flip(txn(kv))), world.replicas.now]
  write(world, "d")
  assert.isBelow(world.replicas.now - began, 2 * T)
  assert.deepNestedInclude(first.pollUnsafe(), { "value.reason": "bucket" })
  world.replicas.call(leaderOf(world), txn)
  assert.includeMembers([...restoredKeys(world)], ["c", "d"])
})

// fails-with: announces-a-snapshot-before-a-logged-past-read
it("such a write that is logged during the upload of a snapshot holds up nothing", () => {
  const world = backedUp({}, 1)
  const atRevision = write(world, "b")
  const after = (ms: number) => ({ arrivalsMs: [ms], end: { _tag: "Reply", to: 0, ms: 1 } } as const)
  let [parts, isRecordSlow] = [0, false]
  world.bucket.script = ({ key, kind }) => {
    if (kind !== "create") return undefined
    if (key.startsWith(snapshotsPrefix)) return after(parts++ === 0 ? T / 2 : 4 * T)
    return isRecordSlow ? after(0.7 * T) : undefined
  }
  const writer = start(world, leaderOf(world), (kv) => Effect.forever(Effect.delay(kv.set("later", ""), T / 4)))
  world.replicas.until("an upload", () => parts > 0, 60 * T)
  writer.interruptUnsafe()
  isRecordSlow = true
  start(world, leaderOf(world), (kv) => kv.set("slow", ""))
  world.replicas.run(T / 10)
  isRecordSlow = false
  const began = world.replicas.now
  world.replicas.call(leaderOf(world), (kv) => kv.txn({ then: [Op.get("b", { atRevision }), Op.set("c", "")] }))
  write(world, "d")
  assert.isBelow(world.replicas.now - began, 2 * T)
  assert.includeMembers([...restoredKeys(world)], ["c", "d"])
})

describe("the requests", () => {
  const count = ({ bucket: { calls } }: BucketWorld): number => calls.create + calls.list + calls.read + calls.remove

  // fails-with: lists-after-each-awaited-record
  it("of a single write take one put", () => {
    const world = withSteadyBucket()
    write(world, "b")
    const began = world.replicas.now
    const ended = start(world, leaderOf(world), (kv) => Effect.map(kv.set("c", ""), () => world.replicas.now))
    world.replicas.run(T)
    assert.isBelow(Effect.runSync(ended.pollUnsafe()!) - began, 1.5 * putMs)
  })

  // fails-with: records-have-no-pace
  it("of a busy store are shared, and bounded", () => {
    const world = backedUp({}, 1)
    world.bucket.faults = { ...world.bucket.faults, delayMs: [1, 1] }
    let [records, writes] = [0, 0]
    world.bucket.onChange.push(({ key, kind }) =>
      void (kind === "create" && key.startsWith(recordsPrefix) && records++)
    )
    for (let caller = 0; caller < 8; caller++) {
      start(world, leaderOf(world), (kv) => Effect.forever(Effect.map(kv.set(`k${caller}`, ""), () => writes++)))
    }
    world.replicas.run(3 * T)
    assert.isAtMost(records, 40 + 3 * 40 + 5)
    assert.isAbove(writes, 3 * records)
  })

  it.each([{}, { takeoverAfter }])("of an idle store with %o are no more than with backupInterval", (settings) => {
    const [waiting, other] = [settings, { ...settings, ...lossy }].map((own) => {
      const world = withSteadyBucket(own)
      world.replicas.run(10 * T)
      const before = count(world)
      world.replicas.run(300 * T)
      return count(world) - before
    })
    // The time may hold one snapshot more, which takes a part, a record and a list.
    assert.isAtMost(waiting!, other! + 3)
  })
})

// fails-with: trusts-an-old-tail
it("a paused leader acknowledges no write whose record has got a pruned number", () => {
  const world = backedUp({ backupKeep: 2 * T }, 1)
  const [old] = world.replicas.all
  const next = recordKey(world.tail!.number + 1)
  old!.pause()
  world.hidden = new Set([old!.id])
  world.declareDead()
  const [fresh] = world.add()
  world.replicas.run(5 * T)
  for (let n = 0; world.bucket.objects.has(next); n++) {
    world.replicas.call(fresh!.id, (kv) => Effect.delay(kv.set("c", String(n)), T))
  }
  old!.resume()
  assert.isFalse(isServed(world, old!.id, (kv) => kv.set("lost", "", { timeout: T })))
})

// fails-with: uploaded-writes-get-no-moment
it("a restore finds the last write by its time", () => {
  const world = backedUp({}, 1)
  const revision = write(world, "b")
  world.replicas.run(2 * T)
  const at = wallClock(world)
  assert.strictEqual(world.verify().latest.revision, revision)
  world.replicas.run(30 * T)
  write(world, "c")
  assert.deepStrictEqual([restoredKeys(world, { at }), restoredKeys(world)], [["a", "b"], ["a", "b", "c"]])
})
