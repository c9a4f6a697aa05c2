/** The leader keeps the expected voters, and the membership small. */
import { T } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { DistKv } from "../../src/DistKv.ts"
import { findNodeCalls } from "../../src/service/backend/NodeCalls.ts"
import { changesOf, followerOf, sparesOf, standingOf, waitingOf, wholeCluster } from "./worlds.ts"

describe("a silent voter", () => {
  it("changes places with a learner after 10 T, not before, and returns as a learner", () => {
    const replicas = wholeCluster(4)
    const [voter, [spare]] = [followerOf(replicas), sparesOf(replicas)]
    replicas.node(voter).crash()
    replicas.run(9 * T)
    assert.isEmpty(changesOf(replicas))
    replicas.run(3 * T)
    assert.deepStrictEqual(changesOf(replicas), [`demoted ${voter}`, `promoted ${spare}`])
    assert.deepStrictEqual(
      replicas.status(spare!)?.replica?.changes.map(({ reason }) => reason.replace(/\d+\.?\d* s/, "… s")),
      ["it has been silent for … s", `it takes the place of ${voter}`]
    )
    replicas.node(voter).start()
    replicas.awaitWhole(3 * T)
    assert.strictEqual(standingOf(replicas, voter), "joining")
  })

  it("keeps its vote while no learner stands by", () => {
    const replicas = wholeCluster(3, { settings: { forgetAfter: 12 * T } })
    const voter = followerOf(replicas)
    replicas.node(voter).crash()
    replicas.run(20 * T)
    assert.strictEqual(standingOf(replicas, voter), "voter")
    assert.include(waitingOf(replicas, replicas.leader!.id), "start another replica")
  })

  it("is not replaced by a learner that was made one on purpose", () => {
    const replicas = wholeCluster(4)
    const [voter, [spare]] = [followerOf(replicas), sparesOf(replicas)]
    replicas.call(voter, (kv) => kv.members.demote(spare!))
    replicas.node(voter).crash()
    replicas.run(14 * T)
    assert.isEmpty(changesOf(replicas))
  })

  for (const flaw of ["a full disk", "a log that lags"]) {
    it(`is not replaced by a learner with ${flaw}`, () => {
      const replicas = wholeCluster(4, { settings: { replaceAfter: 6 * T, commitTimeout: "1 minute" } })
      const [voter, [spare]] = [followerOf(replicas), sparesOf(replicas)]
      const { disk } = replicas.node(spare!)
      if (flaw === "a full disk") {
        disk.spaceLeft = -1
        replicas.node(spare!).crash()
        replicas.node(spare!).start()
      } else disk.logDevice.hang()
      replicas.call(voter, (kv) => kv.set("k", "v"))
      replicas.node(voter).crash()
      replicas.run(9 * T)
      assert.isEmpty(changesOf(replicas))
    })
  }

  it("is not blamed for the time in which the leader itself was paused", () => {
    const replicas = wholeCluster(2, { expect: 1, settings: { forgetAfter: 5 * T } })
    const leader = replicas.node(replicas.leader!.id)
    replicas.node(sparesOf(replicas)[0]!).crash()
    replicas.run(T)
    leader.pause()
    replicas.run(10 * T)
    leader.resume()
    replicas.run(2 * T)
    assert.isEmpty(changesOf(replicas))
  })

  it("is replaced without a loss of the quorum if its successor is lost at that moment", () => {
    const replicas = wholeCluster(4, { settings: { replaceAfter: 2 * T } })
    const [voter, [spare]] = [followerOf(replicas), sparesOf(replicas)]
    replicas.view.onChange = () => replicas.world.after(0, () => replicas.replicas.has(spare!) && replicas.lose(spare!))
    replicas.lose(voter)
    replicas.run(6 * T)
    assert.isFalse(replicas.replicas.has(spare!))
    replicas.call(replicas.leader!.id, (kv) => kv.set("k", "v"))
    replicas.add()
    replicas.awaitWhole()
  })

  it("stays a voter while the others would have no live quorum without it", () => {
    const replicas = wholeCluster(7, { expect: 4, settings: { replaceAfter: 2 * T } })
    const followers = replicas.voters.filter((id) => id !== replicas.leader!.id)
    replicas.node(followers[0]!).crash()
    replicas.run(1.8 * T)
    for (const id of followers.slice(1)) replicas.node(id).pause()
    replicas.run(T)
    assert.isFalse([...replicas.view.views.values()].some(({ membership }) => membership.upkeep?.changeCount !== 0))
  })
})

describe("a voter that closes", () => {
  for (const who of ["follower", "leader"]) {
    it(`gives its vote to a learner first, as a ${who}`, () => {
      const replicas = wholeCluster(4)
      const [voter, [spare]] = [who === "leader" ? replicas.leader!.id : followerOf(replicas), sparesOf(replicas)]
      const began = replicas.now
      replicas.close(voter)
      assert.deepStrictEqual(changesOf(replicas), [`promoted ${spare}`, `demoted ${voter}`])
      assert.isBelow(replicas.now - began, 3 * T)
    })

    it(`is replaced as soon as a learner comes, as a ${who}`, () => {
      const replicas = wholeCluster(3)
      const voter = who === "leader" ? replicas.leader!.id : followerOf(replicas)
      const began = replicas.now
      replicas.close(voter)
      assert.isBelow(replicas.now - began, 1.5 * T)
      replicas.lose(voter)
      replicas.add()
      replicas.awaitWhole(4 * T)
    })
  }

  it("does not give its vote to a learner that has just died", () => {
    const replicas = wholeCluster(4)
    const [voter, [spare]] = [followerOf(replicas), sparesOf(replicas)]
    replicas.node(spare!).pause()
    replicas.close(voter)
    assert.isEmpty(changesOf(replicas))
  })

  it("does not give its vote to a learner that is slow to close", () => {
    const replicas = wholeCluster(4)
    const [voter, spare] = [followerOf(replicas), replicas.node(sparesOf(replicas)[0]!)]
    spare.disk.stateDevice.hang()
    replicas.call(voter, (kv) => kv.set("k", "v"))
    spare.close()
    replicas.run(T)
    replicas.close(voter)
    assert.isTrue(spare.isRunning)
    assert.isEmpty(changesOf(replicas))
  })

  it("does not give its vote to a healthy learner that expects to close", () => {
    const replicas = wholeCluster(4)
    const voter = followerOf(replicas)
    replicas.node(sparesOf(replicas)[0]!).fork(DistKv.use((kv) => findNodeCalls(kv)!.expectClose!))
    replicas.run(T)
    replicas.close(voter)
    replicas.run(3 * T)
    assert.isEmpty(changesOf(replicas))
  })

  it("keeps the quorum when seven shrink to three without any of the voters", () => {
    for (let seed = 1; seed <= 3; seed++) {
      const replicas = wholeCluster(7, { seed })
      const going = [...replicas.voters, sparesOf(replicas)[0]!]
      replicas.close(...going)
      for (const id of going) replicas.lose(id)
      replicas.awaitWhole(T)
      assert.notInclude(changesOf(replicas), `promoted ${going.at(-1)}`)
    }
  })

  it("keeps the quorum if the leader has just been lost", () => {
    const replicas = wholeCluster(4)
    const voter = followerOf(replicas)
    replicas.lose(replicas.leader!.id)
    replicas.close(voter)
    replicas.lose(voter)
    replicas.add()
    replicas.awaitWhole()
    assert.notInclude(replicas.voters, voter)
  })

  it("does not wait if all close at once", () => {
    const replicas = wholeCluster(5)
    const began = replicas.now
    replicas.close(...replicas.replicas.keys())
    assert.isBelow(replicas.now - began, 3 * T)
    for (const node of replicas.all) node.start()
    replicas.awaitWhole(5 * T)
  })
})

describe("the number of voters", () => {
  it("returns to the expected one after an operator's promotion or removal", () => {
    const replicas = wholeCluster(5)
    const leader = replicas.leader!.id
    replicas.call(leader, (kv) => kv.members.promote(sparesOf(replicas)[0]!))
    replicas.awaitWhole(3 * T)
    const voter = followerOf(replicas)
    replicas.call(leader, (kv) => kv.members.remove(voter))
    replicas.run(5 * T)
    assert.lengthOf(replicas.voters, 3)
    assert.strictEqual(replicas.status(voter)?.refused, "removed")
    assert.isUndefined(standingOf(replicas, voter))
  })

  it("is kept by a leader that was only told to join", () => {
    const replicas = wholeCluster(3)
    for (const id of [...replicas.voters]) {
      replicas.create(undefined, { start: { join: ["kv:7000"] } }).start()
      replicas.awaitWhole()
      replicas.close(id)
      replicas.lose(id)
    }
    replicas.add()
    replicas.awaitWhole()
    replicas.run(3 * T)
    assert.sameMembers([...replicas.voters], ["r4", "r5", "r6"])
  })
})

describe("a silent learner", () => {
  for (const standing of ["joining", "learner"] as const) {
    it(`is forgotten without a tombstone, and joins again as ${standing}`, () => {
      const replicas = wholeCluster(4, { settings: { forgetAfter: 8 * T } })
      const [spare] = sparesOf(replicas) as [string]
      if (standing === "learner") replicas.call(spare, (kv) => kv.members.demote(spare))
      replicas.run(T)
      replicas.node(spare).crash()
      replicas.run(7 * T)
      assert.strictEqual(standingOf(replicas, spare), standing)
      replicas.run(2 * T)
      assert.deepStrictEqual([changesOf(replicas), replicas.leader?.membership.tombstones], [
        [`forgotten ${spare}`],
        []
      ])
      replicas.node(spare).start()
      replicas.awaitWhole(5 * T)
      assert.strictEqual(standingOf(replicas, spare), standing)
    })
  }

  it("joins again although all members that it knows are gone", () => {
    const replicas = wholeCluster(4, { settings: { forgetAfter: 2 * T } })
    const [spare] = sparesOf(replicas) as [string]
    replicas.node(spare).crash()
    for (const id of [...replicas.voters]) {
      const [fresh] = replicas.add()
      replicas.until("its readiness", () => replicas.isReady(fresh!.id), 10 * T)
      replicas.close(id)
      replicas.lose(id)
    }
    replicas.run(3 * T)
    assert.isUndefined(standingOf(replicas, spare))
    replicas.node(spare).start()
    replicas.awaitWhole(5 * T)
  })
})
