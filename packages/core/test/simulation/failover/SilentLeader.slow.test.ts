/** Elections after a leader's silence (I262, decision 0037), with the default timing. */
import type { SettingsInput } from "@distkv/core"
import { SimCluster, type SimClusterOptions } from "@distkv/simulator"
import { defaultTiming, followersOf, get, leaderOf, record, set } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import type { DistKv } from "../../../src/DistKv.ts"

const T = 1000
const seeds = [1, 2, 3]

const start = (options: SimClusterOptions = {}, settings: SettingsInput = {}): SimCluster => {
  const cluster = SimCluster.make({ ...options, settings: { ...defaultTiming, ...settings } })
  cluster.call(leaderOf(cluster), set("x", "1"))
  cluster.run(4 * T)
  return cluster
}

/** Repeats a call on a node for ever. The returned list has the errors. */
const keepCalling = (
  cluster: SimCluster,
  id: string,
  call: Effect.Effect<unknown, unknown, DistKv> = set("k", "v"),
  pauseMs = 50
): ReadonlyArray<unknown> => {
  const failures: Array<unknown> = []
  const note = (exit: Exit.Exit<unknown, unknown>): void => void (Exit.isFailure(exit) && failures.push(exit))
  cluster.fork(id, Effect.forever(Effect.delay(Effect.map(Effect.exit(call), note), pauseMs)))
  cluster.run(T)
  return failures
}

const countElections = (cluster: SimCluster, act: () => void): number => {
  const { elections } = cluster.view
  act()
  return cluster.view.elections - elections
}

const stall = (cluster: SimCluster, id: string, ms: number): void => {
  cluster.pause(id)
  cluster.run(ms)
  cluster.resume(id)
}

/** The time until another leader serves. */
const measureFailover = (cluster: SimCluster, fail: "pause" | "isolate" = "pause"): number => {
  const [leader, began] = [cluster.leader()!, cluster.now]
  cluster[fail](leader)
  cluster.until("another leader (I262)", () => cluster.leader() !== leader && cluster.leaderServes())
  return cluster.now - began
}

/** The limits that the appends of the next second name. */
const listLimits = (cluster: SimCluster, to?: string): ReadonlyArray<number | undefined> => {
  const packets = record(cluster)
  cluster.run(T)
  const sent = packets.filter((one) => to === undefined || one.to === to).map(({ message }) => message)
  return [...new Set(sent.flatMap((message) => message._tag === "AppendRequest" ? [message.silenceLimitMs] : []))]
}

describe.each([3, 5])("a leader of %i", (nodes) => {
  // fails-with: never-suspects-a-leader, busy-leader-names-the-idle-limit
  it.each(
    [
      ["pause", "writes"],
      ["isolate", "writes"],
      ["pause", "reads"]
    ] as const
  )("is replaced in under half a second and one term after %s, under %s", (fail, load) => {
    for (const seed of seeds) {
      const cluster = start({ nodes, seed })
      const failures = keepCalling(cluster, followersOf(cluster)[0], load === "reads" ? get("x") : set("k", "v"))
      const elections = countElections(cluster, () => {
        cluster.run(37 * seed)
        assert.isBelow(measureFailover(cluster, fail), 0.42 * T)
        cluster.mend()
        cluster.run(3 * T)
      })
      assert.deepStrictEqual([elections, failures], [1, []])
    }
  })

  it("is replaced within an election timeout in an idle cluster", () => {
    for (const seed of seeds) assert.isBelow(measureFailover(start({ nodes, seed })), 0.75 * T)
  })

  // fails-with: skips-beats-under-a-short-limit
  it("is not even suspected in an idle cluster, or between rare calls, and beats no more often when idle", () => {
    const countAppends = (cluster: SimCluster): number => {
      const packets = record(cluster)
      cluster.run(60 * T)
      assert.isEmpty(packets.filter(({ message }) => message._tag === "VoteRequest"))
      return packets.filter(({ message }) => message._tag === "AppendRequest").length
    }
    const cluster = start({ nodes })
    // A leader with a read lease names no limit.
    assert.closeTo(countAppends(cluster), countAppends(start({ nodes }, { clockDrift: 0.01 })), nodes)
    const leader = cluster.leader()!
    const packets = record(cluster)
    for (let i = 0; i < 20; i++) {
      cluster.call(leader, get("x"))
      cluster.run(150 + 20 * i)
      stall(cluster, leader, 200)
      cluster.run(T)
    }
    assert.isEmpty(packets.filter(({ message }) => message._tag === "VoteRequest"))
  })

  // fails-with: skips-beats-for-a-spared-voter
  it("is not suspected by the voters that its calls do not need", () => {
    const cluster = start({ nodes })
    const leader = cluster.leader()!
    keepCalling(cluster, leader, get("x"), 10)
    const packets = record(cluster)
    for (let i = 0; i < 3; i++) {
      cluster.run(11 * T + 100 * i + 50)
      stall(cluster, leader, 160)
    }
    cluster.run(T)
    assert.isEmpty(packets.filter(({ message }) => message._tag === "VoteRequest"))
  })

  it.each(["idle", "under calls"])("stays on links that lose a fifth of their packets, %s", (load) => {
    for (const seed of seeds) {
      const cluster = start({ nodes, seed })
      if (load !== "idle") keepCalling(cluster, followersOf(cluster)[0], get("x"), 200)
      const random = cluster.world.random.fork("loss")
      record(cluster, () => random.chance(0.2))
      assert.strictEqual(countElections(cluster, () => cluster.run(120 * T)), 0)
    }
  })

  // fails-with: suspects-before-reading-its-sockets
  it("stays although one voter cannot hear it, and another one stalls again and again", () => {
    const cluster = start({ nodes })
    const [leader, [deaf, stalling]] = [cluster.leader()!, followersOf(cluster)]
    keepCalling(cluster, leader, get("x"))
    cluster.partition([leader], [deaf])
    const packets = record(cluster)
    const elections = countElections(cluster, () => {
      // The leader allows for a late answer until it has forgotten it.
      for (let i = 0; i < 20; i++, cluster.run(11 * T)) {
        // After its pause, a process reads the leader's socket a moment later than its timers fire.
        cluster.network.clog(leader, stalling, 305 + 20 * i)
        stall(cluster, stalling, 300 + 20 * i)
      }
    })
    assert.strictEqual(elections, 0)
    assert.isEmpty(packets.filter(({ message }) => message._tag === "VoteReply" && message.granted))
  })

  it.each([20, 100, 200])("stays on links of %i ms with jitter", (ms) => {
    const cluster = start({ nodes })
    Object.assign(cluster.network.faults, { minDelayMs: ms, meanDelayMs: ms / 5 })
    const elections = countElections(cluster, () => {
      keepCalling(cluster, followersOf(cluster)[0])
      cluster.run(60 * T)
    })
    assert.strictEqual(elections, 0)
  })

  // fails-with: takes-a-saturated-link-for-silence
  it("stays while its links are saturated by large values", () => {
    const cluster = start({ nodes })
    const leader = cluster.leader()!
    keepCalling(cluster, leader, get("x"))
    cluster.network.faults.bytesPerMs = 1000
    const elections = countElections(cluster, () => {
      keepCalling(cluster, leader, set("large", "v".repeat(600_000)), 3 * T)
      cluster.run(20 * T)
    })
    assert.strictEqual(elections, 0)
  })
})

// fails-with: forgets-its-own-pauses
it.each([[3, 2.5], [3, 4], [5, 3]])(
  "%i nodes that each stall for 500 ms every %f s have few elections, and fail no call",
  (nodes, seconds) => {
    for (const seed of seeds) {
      const cluster = start({ nodes, seed })
      const failures = cluster.ids.map((id) => keepCalling(cluster, id, set(id, "v"), 200))
      const random = cluster.world.random.fork("stalls")
      const planStall = (id: string): void =>
        void cluster.world.after(random.between(0.5, 1.5) * seconds * T, () => {
          cluster.node(id).pause()
          cluster.world.after(500, () => cluster.node(id).resume())
          planStall(id)
        })
      cluster.ids.forEach(planStall)
      assert.isAtMost(countElections(cluster, () => cluster.run(120 * T)), 3, "I262")
      assert.isEmpty(failures.flat())
    }
  }
)

// fails-with: deposed-leader-waits-for-the-timeout
it("a leader that returns while its rival asks for votes is followed by a new term at once", () => {
  const cluster = start()
  const leader = cluster.leader()!
  const { term } = cluster.node(leader).disk
  record(cluster, ({ message }) => message._tag === "VoteRequest" && !message.preVote && message.term === term + 1)
  cluster.pause(leader)
  cluster.until("a rival", () => cluster.ids.some((id) => cluster.node(id).disk.term > term))
  cluster.resume(leader)
  cluster.run(T / 3)
  assert.isTrue(cluster.leaderServes())
  assert.isAbove(cluster.node(cluster.leader()!).disk.term, term)
})

describe("a leader names no limit", () => {
  it("with two voters, or with clockDrift", () => {
    assert.deepStrictEqual(listLimits(start({ nodes: 2 })), [undefined])
    assert.deepStrictEqual(listLimits(start({}, { clockDrift: 0.01 })), [undefined])
  })

  // fails-with: elections-chase-each-other
  it("for a while after it was elected early", () => {
    const cluster = start()
    measureFailover(cluster)
    cluster.converge()
    cluster.run(5 * T)
    assert.deepStrictEqual(listLimits(cluster), [undefined])
    cluster.run(5 * T)
    assert.notInclude(listLimits(cluster), undefined)
  })

  it("while it sends a snapshot", () => {
    const limits = { logEntries: 10, snapshotBytesPerSecond: 65_536 }
    const cluster = start({ nodes: 5 }, { checkpointInterval: T, limits })
    const [behind] = followersOf(cluster)
    cluster.crash(behind)
    cluster.run(5 * T)
    for (let i = 0; i < 40; i++) cluster.call(cluster.leader()!, set(`k${i}`, "v".repeat(20_000)))
    cluster.run(3 * T)
    const packets = record(cluster)
    cluster.restart(behind, false)
    cluster.until("a piece", () => packets.some(({ message }) => message._tag === "SnapshotPiece"))
    cluster.run(T / 2)
    assert.deepStrictEqual(listLimits(cluster), [undefined])
  })
})

it("without a transport that tells of silence, the election timeout applies", () => {
  const cluster = start()
  cluster.network.silentLinks.isReported = false
  keepCalling(cluster, followersOf(cluster)[0])
  assert.isAbove(measureFailover(cluster), 0.9 * T)
})
