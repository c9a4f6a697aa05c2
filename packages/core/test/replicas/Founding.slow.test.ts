/** Identical replicas found one cluster, or say what they wait for. */
import { clustersOf, ReplicaWorld, type SimNode, T } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { vi } from "vitest"
import { discover, waitingOf } from "./worlds.ts"

const hasAccepted = ({ disk }: SimNode): boolean => disk.identity?.pledge?.accepted != null

describe("empty replicas", () => {
  for (const [count, expect] of [[1, 1], [2, 2], [3, 1], [15, 5]] as const) {
    it(`${count} of them found a cluster of ${expect} voters within 5 T`, () => {
      const replicas = new ReplicaWorld({ expect })
      replicas.network.isWildcard = true
      replicas.add(count)
      replicas.awaitWhole(5 * T)
      replicas.call("r1", (kv) => kv.set("k", "v"))
      assert.lengthOf(clustersOf(replicas), 1)
      assert.isUndefined(replicas.node("r1").disk.identity?.pledge)
    })
  }

  it("do not outbid each other if a meeting takes many election timeouts", () => {
    for (let seed = 1; seed <= 3; seed++) {
      const replicas = new ReplicaWorld({ seed, settings: { electionTimeout: 200, heartbeat: 50 } })
      replicas.network.handshakeMs = 3000
      let round = 0
      replicas.network.dropsMeeting = (_from, _to, text) => {
        round = Math.max(round, Number(/"round":(\d+)/.exec(text)?.[1] ?? 0))
        return false
      }
      replicas.add(5)
      replicas.until("a leader (I66)", () => replicas.leader !== undefined, 5 * 3000)
      assert.strictEqual(round, 1)
    }
  })

  for (const count of [2, 3]) {
    it(`${count} of them report a lost quorum only if their first links stay down`, () => {
      const replicas = new ReplicaWorld({ expect: count })
      const links = vi.spyOn(replicas.network, "isConnected").mockReturnValue(false)
      replicas.add(count)
      replicas.until("a cluster", () => clustersOf(replicas).length > 0, 10 * T)
      replicas.run(6 * T)
      assert.include(
        replicas.all.map(({ id }) => waitingOf(replicas, id)),
        "this replica is connecting to its new cluster"
      )
      assert.notMatch(replicas.logged.join("\n"), /no quorum|recover/)
      replicas.run(12 * T)
      assert.match(replicas.logged.join("\n"), /no quorum.*--force-new-cluster.* loses all writes/)
      links.mockRestore()
      replicas.awaitWhole()
    })
  }

  it("warn only of the missing replica if it starts late, and not of each step after that", () => {
    for (let seed = 1; seed <= 10; seed++) {
      const replicas = new ReplicaWorld({ seed })
      replicas.add(2)
      replicas.run(10 * T)
      replicas.add()
      replicas.awaitWhole()
      const waits = replicas.logged.filter((line) => line.includes("waiting:"))
      assert.isNotEmpty(waits)
      for (const line of waits) assert.include(line, "of 3 replicas are known")
    }
  })

  it("serve no call, not even a stale read, while they are too few", () => {
    const replicas = new ReplicaWorld()
    replicas.add(2)
    replicas.run(10 * T)
    assert.include(waitingOf(replicas, "r1"), "only 2 of 3 replicas")
    const refusals = [
      replicas.call("r1", (kv) => Effect.flip(kv.set("k", "v"))),
      replicas.call("r1", (kv) => Effect.flip(kv.get("k", { consistency: "stale" })))
    ]
    for (const { message } of refusals) assert.include(message, "only 2 of 3 replicas")
    replicas.add()
    replicas.awaitWhole(5 * T)
  })

  it("wait for every discovered address, and name it", () => {
    const replicas = new ReplicaWorld()
    replicas.add(3)
    const late = replicas.create()
    replicas.run(10 * T)
    assert.isEmpty(clustersOf(replicas))
    assert.include(waitingOf(replicas, "r1"), `no answer from ${late.address}`)
    assert.deepStrictEqual(replicas.status("r2")?.replica?.missing.map(({ address }) => address), [late.address])
    late.start()
    replicas.awaitWhole(8 * T)
  })

  it("wait while a name does not resolve, although its earlier addresses answer", () => {
    const replicas = new ReplicaWorld()
    const { resolve } = replicas.network
    const nodes = [replicas.create(), replicas.create(), replicas.create()]
    for (const node of nodes.slice(1)) node.start()
    replicas.run(T)
    replicas.network.resolve = () => Effect.fail("no such name")
    replicas.run(2 * T)
    nodes[0]!.start()
    replicas.run(10 * T)
    assert.isEmpty(clustersOf(replicas))
    assert.include(waitingOf(replicas, "r2"), "kv:7000 (no such name)")
    replicas.network.resolve = resolve
    replicas.awaitWhole(5 * T)
  })

  it("do not found with one that expects another number", () => {
    const replicas = new ReplicaWorld()
    replicas.add(3)
    const odd = replicas.create(undefined, { start: { peers: ["kv:7000"], expect: 5 } })
    odd.start()
    replicas.run(10 * T)
    assert.isEmpty(clustersOf(replicas))
    assert.include(waitingOf(replicas, "r1"), `${odd.address} expects 5 voters`)
  })

  it("never found if they were told to join", () => {
    const replicas = new ReplicaWorld({ settings: { start: { join: ["kv:7000"], expect: 3 } } })
    replicas.add(3)
    replicas.run(10 * T)
    assert.isEmpty(clustersOf(replicas))
    assert.include(waitingOf(replicas, "r1"), "no member of a cluster has answered")
  })
})

describe("two groups with one replica in common", () => {
  const view = { r1: ["r2", "r3"], r2: ["r1", "r3"], r3: ["r3"], r4: ["r5", "r3"], r5: ["r4", "r3"] }

  it("found one cluster, whatever the order of their steps", () => {
    for (let seed = 1; seed <= 12; seed++) {
      const replicas = new ReplicaWorld({ seed })
      Object.assign(replicas.network.faults, { meanDelayMs: 20 })
      discover(replicas, view)
      replicas.add(5)
      replicas.until("a leader (I66)", () => replicas.leader !== undefined, 20 * T)
      replicas.run(2 * T)
      assert.lengthOf(clustersOf(replicas), 1)
    }
  })

  /** The first group has a cluster, of which the common replica has only accepted the proposal. */
  const foundedUnseen = (): ReplicaWorld => {
    const replicas = new ReplicaWorld()
    discover(replicas, view)
    const [, , common] = replicas.add(3)
    replicas.network.dropsMeeting = (from, to) => hasAccepted(common!) && to === "r3" && from !== "r3"
    replicas.network.filter = ({ to }) => to === "r3" ? "drop" : "deliver"
    replicas.until("a leader", () => replicas.leader !== undefined, 10 * T)
    replicas.network.partition(["r1", "r2"], ["r3", "r4", "r5"])
    replicas.network.dropsMeeting = null
    replicas.network.filter = null
    assert.isNull(common!.disk.identity?.clusterId)
    return replicas
  }

  it("the second continues the first one's cluster, even if the common replica has lost power", () => {
    const replicas = foundedUnseen()
    replicas.node("r3").crash()
    replicas.node("r3").start()
    replicas.add(2)
    replicas.run(10 * T)
    assert.lengthOf(clustersOf(replicas), 1)
    replicas.network.heal()
    replicas.awaitWhole()
    assert.sameMembers([...replicas.voters], ["r1", "r2", "r3"])
  })

  it("a proposal does not count before the common replica has it on its disk", () => {
    const replicas = new ReplicaWorld()
    discover(replicas, view)
    const [, , { disk }] = replicas.add(3) as [SimNode, SimNode, SimNode]
    disk.logDevice.faults.onCrash = "none"
    replicas.network.dropsMeeting = (_from, to, text) => {
      if (to === "r3" && text.includes('"Accept"')) disk.logDevice.hang()
      return false
    }
    replicas.run(8 * T)
    assert.isTrue(disk.logDevice.faults.hangs)
    assert.isEmpty(clustersOf(replicas))
  })

  it("a late proposal is refused by a replica that has promised another founder", () => {
    const replicas = new ReplicaWorld()
    discover(replicas, view)
    const first = replicas.add(3)
    replicas.network.dropsMeeting = (from, _to, text) => {
      // The founder has the promises, and is paused before its own disk has accepted.
      if (from === "r3" && /"promised":\{"round":1/.test(text)) { for (const node of first.slice(0, 2)) node.pause() }
      return false
    }
    replicas.until("a promise", () => first[0]!.isPaused, 10 * T)
    replicas.add(2)
    replicas.network.dropsMeeting = (from, _to, text) => {
      const isAccepted = from === "r3" && text.includes('"accepted":{')
      if (isAccepted) replicas.world.after(0, () => replicas.network.partition(["r4", "r5"], ["r1", "r2", "r3"]))
      return false
    }
    replicas.until("the second group's leader", () => replicas.leader !== undefined, 10 * T)
    replicas.network.dropsMeeting = null
    assert.isNull(first[2]!.disk.identity?.clusterId)
    for (const node of first) node.resume()
    replicas.run(3 * T)
    assert.lengthOf(clustersOf(replicas), 1)
    assert.sameMembers([...replicas.voters], ["r3", "r4", "r5"])
  })
})

describe("a replica that is lost with its disk during founding", () => {
  const steps = ['"Prepare"', '"accepted":null', '"Accept"', '"accepted":{', '"Founded"']
  for (const step of steps) {
    for (const who of ["sender", "receiver"]) {
      it(`as the ${who} of ${step} does not keep the cluster from serving`, () => {
        const replicas = new ReplicaWorld({ settings: { replaceAfter: 2 * T } })
        let isDone = false
        replicas.network.dropsMeeting = (from, to, text) => {
          if (from === to || !text.includes(step) || text.includes('"round":0')) return false
          // Only the first message of this step arrives.
          if (isDone) return !replicas.replicas.has("r4") && text.includes('"Founded"')
          isDone = true
          replicas.world.after(15, () => {
            replicas.lose(who === "sender" ? from : to)
            replicas.add()
          })
          return false
        }
        replicas.add(3)
        replicas.until("the loss", () => replicas.replicas.has("r4"), 10 * T)
        replicas.awaitWhole(20 * T)
        assert.sameMembers([...replicas.voters], [...replicas.replicas.keys()])
      })
    }
  }

  it("is named with the remedy if it was the only voter", () => {
    const replicas = new ReplicaWorld({ expect: 1 })
    replicas.network.dropsMeeting = (from, _to, text) => {
      if (text.includes('"Founded"') && replicas.all.length === 3) replicas.world.after(0, () => replicas.lose(from))
      if (text.includes('"Founded"')) replicas.network.dropsMeeting = null
      return text.includes('"Founded"')
    }
    replicas.add(3)
    replicas.run(20 * T)
    assert.isEmpty(clustersOf(replicas))
    assert.include(replicas.all.map(({ id }) => waitingOf(replicas, id)).join(), "empty their directories")
  })
})

describe("a first voter", () => {
  it("that loses power between its first entry and the cluster's id continues that cluster", () => {
    const replicas = new ReplicaWorld({ expect: 1 })
    const [node] = replicas.add()
    node!.armCrash("term or vote written", 1, () => {})
    replicas.until("the crash", () => !node!.isRunning, 5 * T)
    assert.deepStrictEqual([node!.disk.last, node!.disk.identity?.clusterId], [1, null])
    node!.start()
    replicas.awaitWhole(5 * T)
  })

  it("that has missed the founding votes, although the cluster has had a leader", () => {
    const replicas = new ReplicaWorld({ settings: { replaceAfter: 2 * T } })
    discover(replicas, { r1: ["r2", "r3"], r2: ["r1", "r3"], r3: ["r3"] })
    const [, , late] = replicas.add(3)
    replicas.network.dropsMeeting = (_from, to, text) => {
      if (to === "r3" && text.includes('"Founded"')) late!.crash()
      return false
    }
    replicas.until("a leader", () => replicas.leader?.commit === 2, 10 * T)
    replicas.run(T)
    replicas.network.dropsMeeting = null
    replicas.lose(replicas.leader!.id)
    replicas.network.resolve = () => Effect.succeed(replicas.all.map(({ address }) => address))
    late!.start()
    replicas.add()
    replicas.awaitWhole()
    assert.include(replicas.voters, "r3")
  })
})
