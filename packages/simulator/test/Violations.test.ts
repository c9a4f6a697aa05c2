/** Shows to some invariants a node that violates them. */
import type { LogId, LogIndex, NodeId, Term } from "@distkv/core"
import type { FollowerView } from "@distkv/core/internal"
import { assert, describe, it } from "@effect/vitest"
import { putEntry } from "../src/calls.ts"
import { committedImmutable } from "../src/invariants/consensus/CommittedImmutable.ts"
import { durableBeforeSend } from "../src/invariants/consensus/DurableBeforeSend.ts"
import { ordering } from "../src/invariants/consensus/Ordering.ts"
import { GlobalView, markOf } from "../src/invariants/GlobalView.ts"
import { identityOf } from "../src/world/Founding.ts"
import { SimCluster } from "../src/world/SimCluster.ts"
import { SimDisk } from "../src/world/SimDisk.ts"
import { SimWorld } from "../src/world/SimWorld.ts"

const follower = "n2" as NodeId

describe("I11", () => {
  const violations = (last: LogId) => {
    const world = new SimWorld({ seed: 1 })
    const view = new GlobalView(world)
    const disk = new SimDisk(world, follower)
    disk.prepare(identityOf(follower), { term: 2 as Term, votedFor: null }, [putEntry(1, 1, "a"), putEntry(2, 2, "b")])
    view.addNode(disk)
    view.add(durableBeforeSend(view))
    const id = { last, bytes: 100, checksum: 1 }
    view.sent(
      follower,
      "n1" as NodeId,
      { _tag: "SnapshotReply", term: 2 as Term, id, offset: 100, progress: "done" },
      undefined
    )
    return world.violations.map(({ invariant }) => invariant)
  }
  const at = (term: number, index: number): LogId => ({ term: term as Term, index: index as LogIndex })

  it("accepts the acknowledgement of a snapshot only if its last entry is in the durable log", () => {
    assert.deepStrictEqual(violations(at(2, 2)), [])
    assert.deepStrictEqual(violations(at(1, 2)), ["I11"])
    assert.deepStrictEqual(violations(at(2, 3)), ["I11"])
  })
})

describe("I9", () => {
  const violations = (match: number, next: number, underWay: ReadonlyArray<number>) => {
    const cluster = SimCluster.make({ nodes: 3 })
    cluster.start()
    const leader = cluster.view.node(cluster.leader()!)
    const progress: FollowerView = {
      match: match as LogIndex,
      next: next as LogIndex,
      underWay: underWay.map((last) => ({ last: last as LogIndex }))
    }
    const { applied, commit } = leader.last!
    const view = { applied, commit, last: leader.log.length, progress: new Map([["n9" as NodeId, progress]]) }
    ordering(cluster.view).stepped?.(leader, view as never, leader.last)
    return cluster.world.violations.map(({ invariant }) => invariant)
  }

  it("rejects appends in flight that are not in order or not between match and next", () => {
    assert.deepStrictEqual(violations(0, 2, [1]), [])
    assert.deepStrictEqual(violations(1, 2, [1]), ["I9"])
    assert.deepStrictEqual(violations(0, 2, [2]), ["I9"])
    assert.deepStrictEqual(violations(0, 2, [1, 1]), ["I9"])
    assert.deepStrictEqual(violations(1, 1, []), ["I9"])
  })
})

describe("I6", () => {
  const shared = putEntry(1, 1, "a")
  const committed = putEntry(2, 2, "b")
  const other = putEntry(3, 2, "c")

  /** A node whose disk already has the other entry, and the violations when the committed entry is dropped. */
  const setUp = () => {
    const world = new SimWorld({ seed: 1 })
    const view = new GlobalView(world)
    const disk = new SimDisk(world, follower)
    disk.prepare(identityOf(follower), { term: 3 as Term, votedFor: null }, [shared, other])
    const node = view.addNode(disk)
    const first = markOf(undefined, shared)
    const [lost, kept] = [markOf(first, committed), markOf(first, other)]
    // The leader of term 4 was the first to report the commit.
    view.committed.push({ ...first, knownIn: 2 as Term }, { ...lost, knownIn: 4 as Term })
    const checker = committedImmutable(view)
    return {
      restart: () => checker.started?.(node),
      /** Its log follows a leader of this term. */
      logDrops: (term: number) => {
        node.log = [first, kept]
        checker.appended?.(node, { term } as never, [other], [lost])
      },
      diskDrops: () => checker.written?.(node, 2 as LogIndex, [committed]),
      violations: () => world.violations.map(({ message }) => message.replace(/.* from its /, ""))
    }
  }

  it("lets a log follow an earlier leader than the committing one, and the disk follow the log", () => {
    const { diskDrops, logDrops, violations } = setUp()
    logDrops(3)
    diskDrops()
    assert.deepStrictEqual(violations(), [])
  })

  it("rejects a log that drops an entry whose commit the node knows", () => {
    for (const term of [4, 5]) {
      const { logDrops, violations } = setUp()
      logDrops(term)
      assert.deepStrictEqual(violations(), ["log"])
    }
  })

  it("rejects a disk that drops an entry that the log of its run has not dropped", () => {
    const untouched = setUp()
    untouched.diskDrops()
    assert.deepStrictEqual(untouched.violations(), ["disk"])
    const restarted = setUp()
    restarted.logDrops(3)
    restarted.restart()
    restarted.diskDrops()
    assert.deepStrictEqual(restarted.violations(), ["disk"])
  })
})
