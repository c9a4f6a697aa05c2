/** A client whose reads arrive faster than its leader serves them, while the followers have nothing to do. */
import { assert, it } from "@effect/vitest"
import type { LoadGroup } from "../../src/calls/Kinds.ts"
import { Unreachable } from "../../src/calls/Unreachable.ts"
import type { Kind } from "../../src/choice/Job.ts"
import { Scene } from "./Scene.ts"

const stepMs = 10

/** Each node that answers probes serves one call in each step, in order. */
const makeTraffic = (group: LoadGroup, kind: Kind = "read") => {
  const scene = new Scene({ a: "leader", b: "follower", c: "follower" })
  let ends: Record<string, number> = {}
  const start = (isRetried: boolean): void =>
    void scene.chooser.start({
      kind,
      needsLeader: group !== "stale",
      asksAll: false,
      timeoutMs: 5000,
      group,
      send: (link, attempt) => {
        attempt.isSent = true
        link.attempts.push(attempt)
      },
      done: (failure) => {
        const outcome = failure?._tag ?? "ok"
        ends[outcome] = (ends[outcome] ?? 0) + 1
        if (failure !== null && isRetried) scene.after(1, () => start(true))
      }
    })
  const served = new Map<string, number>()
  /** Starts so many calls in each step. Returns the outcomes of the calls that end meanwhile. */
  const run = (ms: number, arrivals: number, isRetried = false): Partial<Record<string, number>> => {
    ends = {}
    for (let step = 1, started = 0; step <= ms / stepMs; step++) {
      for (; started < step * arrivals; started++) start(isRetried)
      scene.run(stepMs)
      for (const { attempts, role, url } of scene.links) {
        const next = served.get(url) ?? 0
        if (role === null || next >= attempts.length) continue
        served.set(url, next + 1)
        attempts[next]!.succeed(null)
      }
    }
    return ends
  }
  return { run, scene }
}

// fails-with: reads-stay-at-a-busy-leader
it.each(["get", "getMany", "list"] as const)("the followers take the reads that the leader cannot (%s)", (group) => {
  const { run } = makeTraffic(group)
  assert.hasAllKeys(run(15_000, 2), ["ok"])
  run(5000, 10)
  assert.isAbove(run(5000, 10)["ok"]!, 0.9 * 1500)
})

// fails-with: reads-stay-at-a-busy-leader
it("callers that retry are all served although the arrivals still need the whole leader", () => {
  const { run } = makeTraffic("list")
  const served = run(2500, 8, true)["ok"]! + run(15_000, 1, true)["ok"]!
  assert.isAbove(served, 2000 + 1500 - 100)
  assert.strictEqual(served + (run(2000, 0, true)["ok"] ?? 0), 2000 + 1500)
})

// fails-with: reads-are-always-spread
it("reads stay at a leader that keeps up, and return to it after an overload", () => {
  const { run, scene } = makeTraffic("get")
  const runSmallBursts = (): void => {
    for (let i = 0; i < 30; i++) assert.deepStrictEqual([run(10, 5), run(90, 0)], [{ ok: 1 }, { ok: 4 }])
  }
  runSmallBursts()
  assert.hasAllKeys(scene.countAttempts(), ["a"])
  run(3000, 5)
  run(8000, 0.5)
  const before = scene.countAttempts()
  runSmallBursts()
  assert.deepStrictEqual(scene.countAttempts(), { ...before, a: before["a"]! + 150 })
})

// fails-with: writes-are-spread, stale-reads-are-spread
it.each([["set", "keyed"], ["stale", "read"]] as const)("calls of the group %s are not spread", (group, kind) => {
  const { run, scene } = makeTraffic(group, kind)
  assert.hasAllKeys(run(8000, 3), ["ok", "Overloaded"])
  assert.hasAllKeys(scene.countAttempts(), ["a"])
})

// fails-with: reads-are-spread-to-a-silent-node
it("a follower that falls silent gets only a few more reads, which the others then serve", () => {
  const { run, scene } = makeTraffic("list")
  run(3000, 1.9)
  const before = scene.countAttempts()["c"]!
  assert.isAbove(before, 50)
  scene.link("c").role = scene.roles["c"] = null
  assert.hasAllKeys(run(15_000, 1.5), ["ok"])
  assert.isBelow(scene.countAttempts()["c"]! - before, 12)
})

// fails-with: failed-follower-is-forgotten
it("a follower that was down takes reads again", () => {
  const { run, scene } = makeTraffic("list")
  run(1000, 0.5)
  scene.link("c").listener.lost(new Unreachable({ message: "closed" }))
  run(5000, 10)
  assert.isAbove(run(5000, 10)["ok"]!, 0.9 * 1500)
})

// fails-with: client-uses-any-cluster
it("an endpoint of another cluster gets none of the reads", () => {
  const { run, scene } = makeTraffic("list")
  scene.start("read")
  scene.link("c").clusterId = "c2"
  run(10_000, 1.5)
  assert.hasAllKeys(scene.countAttempts(), ["a", "b"])
})

// fails-with: client-uses-any-cluster
it("nor does a first endpoint that has returned as the leader of another cluster", () => {
  const { run, scene } = makeTraffic("list")
  run(100, 0.5)
  const a = scene.link("a")
  scene.link("b").role = "leader"
  a.listener.lost(new Unreachable({ message: "closed" }))
  scene.link("b").listener.reported("leader", "c1")
  a.clusterId = "c2"
  const before = a.attempts.length
  assert.hasAllKeys(run(10_000, 1.5), ["ok"])
  assert.deepStrictEqual([a.attempts.length, [...scene.metClusters]], [before, ["c2"]])
})
