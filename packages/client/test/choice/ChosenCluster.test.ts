/** A client whose endpoints do not all belong to one cluster. */
import { OutcomeUnknown, SessionExpired } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import type { NodeRole } from "../../src/calls/Link.ts"
import { Unreachable } from "../../src/calls/Unreachable.ts"
import { type FakeLink, Scene } from "./Scene.ts"

const closed = new Unreachable({ message: "closed" })
const expired = new SessionExpired({ message: "expired", session: "7", sequence: "1" })

const report = (link: FakeLink, role: NodeRole, clusterId = "c1"): void => {
  Object.assign(link, { role, clusterId })
  link.listener.reported(role, clusterId)
}

const stop = (scene: Scene, link: FakeLink): void => {
  link.role = scene.roles[link.url] = null
  link.listener.lost(closed)
}

/** The client has been served by the cluster c1, and knows the roles of its three nodes. */
const begin = (leader: "a" | "b") => {
  const scene = new Scene({ a: "follower", b: "follower", c: "follower", [leader]: "leader" })
  for (let i = 0; i < 3; i++) scene.start("read")
  for (const link of scene.links) report(link, link.role!)
  for (const attempt of scene.link("a").attempts.splice(0)) attempt.succeed(null)
  return { scene, a: scene.link("a"), b: scene.link("b"), c: scene.link("c") }
}

/** The same, with two more endpoints of the cluster c2. Once `a` belongs to it too, they are a majority. */
const beginBesideStrays = () => {
  const scene = new Scene({ a: "follower", b: "leader", c: "follower", d: "follower", e: "follower" })
  for (let i = 0; i < 3; i++) scene.start("read")
  for (const link of scene.links) report(link, link.role!, link.url > "c" ? "c2" : "c1")
  for (const attempt of scene.link("a").attempts.splice(0)) attempt.succeed(null)
  return { scene, a: scene.link("a"), b: scene.link("b"), c: scene.link("c") }
}

// fails-with: client-uses-any-cluster
it("stays with its cluster and its session, although the first endpoint leads another cluster", () => {
  const { a, b, scene } = begin("b")
  scene.start("numbered")
  b.openings[0]!.succeed({ session: "7" })
  report(a, "leader", "c2")
  a.listener.heard()
  scene.start("numbered")
  scene.start("read")
  assert.deepStrictEqual([scene.countAttempts(), b.openings.length, [...scene.metClusters]], [{ b: 3 }, 1, ["c2"]])
})

// fails-with: client-leaves-in-an-election, client-adds-up-outages
it("waits for each election of its cluster", () => {
  const { a, b, c, scene } = beginBesideStrays()
  report(a, "leader", "c2")
  // The client opens further links while it waits.
  scene.roles["b"] = scene.roles["c"] = "leaderless"
  for (let i = 0; i < 3; i++) {
    for (const link of [b, c]) report(link, "leaderless")
    const read = scene.start("read")
    scene.run(2500)
    report(c, "leader")
    scene.run(20)
    c.attempts.at(-1)!.succeed("own")
    assert.deepStrictEqual([read.result, a.attempts.length], ["own", 0])
  }
})

it("uses a node again that has rejoined its cluster", () => {
  const { a, b, scene } = begin("b")
  report(a, "leader", "c2")
  report(b, "follower")
  report(a, "leader")
  scene.start("read")
  assert.deepStrictEqual(scene.countAttempts(), { a: 1 })
})

/** Calls for this long, and returns the number of calls that `link` has got. */
const countCallsAt = (scene: Scene, link: FakeLink, ms: number): number => {
  for (let left = ms; left > 0; left -= 1000) {
    scene.start("read", { timeoutMs: 1000 })
    scene.run(1000)
  }
  return link.attempts.length
}

/** The nodes `b` and `c` refuse connections, and `a` leads another cluster. */
const beginOutage = () => {
  const { a, b, c, scene } = begin("b")
  report(a, "leader", "c2")
  for (const link of [b, c]) {
    stop(scene, link)
    link.refusal = closed
  }
  return { a, b, c, scene }
}

// fails-with: client-ignores-a-majority
it("follows a restore as soon as most endpoints answer as the new cluster, and the others refuse", () => {
  const { a, b, scene } = beginOutage()
  b.refusal = null
  report(b, "follower", "c2")
  scene.start("read")
  scene.run(100)
  assert.lengthOf([...a.attempts, ...b.attempts], 1)
})

// fails-with: client-moves-to-a-minority, client-never-moves-to-a-minority
it("moves to a minority of its endpoints only after its own cluster has been away for a minute", () => {
  const { a, scene } = beginOutage()
  assert.strictEqual(countCallsAt(scene, a, 59_000), 0)
  assert.isAbove(countCallsAt(scene, a, 3000), 0)
})

// fails-with: client-counts-idle-time-as-an-outage
it("does not count the time in which it was idle, since its cluster may have served then", () => {
  const { a, scene } = beginOutage()
  countCallsAt(scene, a, 2000)
  scene.run(100_000)
  assert.strictEqual(countCallsAt(scene, a, 30_000), 0)
})

it("begins that minute anew once its cluster has served", () => {
  const { a, b, scene } = beginOutage()
  countCallsAt(scene, a, 40_000)
  report(b, "leader")
  stop(scene, b)
  assert.strictEqual(countCallsAt(scene, a, 40_000), 0)
})

// fails-with: client-forgets-unready-replicas
it("stays if a name lists only ready replicas, and so only a stray one during a restart", () => {
  const scene = new Scene({ a: "leader", b: "follower", stray: "leader" }, true)
  scene.start("read")
  const [a, b, stray] = [scene.link("a"), scene.link("b"), scene.link("stray")]
  report(a, "leader")
  a.attempts.pop()!.succeed(null)
  report(stray, "leader", "c2")
  for (const link of [a, b]) {
    stop(scene, link)
    link.refusal = closed
  }
  scene.addresses = ["stray"]
  assert.strictEqual(countCallsAt(scene, stray, 20_000), 0)
})

// fails-with: client-counts-both-ip-versions
it("follows a restore at once behind a name whose IPv6 address never answers", () => {
  const scene = new Scene({ "127.0.0.1": "leader", "::1": null }, true)
  scene.start("read")
  const [v4, v6] = [scene.link("127.0.0.1"), scene.link("::1")]
  v6.refusal = closed
  report(v4, "leader")
  v4.attempts.pop()!.succeed(null)
  report(v4, "leader", "c2")
  assert.strictEqual(countCallsAt(scene, v4, 1000), 1)
})

// fails-with: client-trusts-old-failures
it("asks the followers that were restarted earlier before it takes its cluster for gone", () => {
  const { a, b, c, scene } = beginBesideStrays()
  c.listener.lost(closed)
  report(a, "leader", "c2")
  scene.run(200)
  stop(scene, b)
  const read = scene.start("read")
  scene.run(1)
  report(a, "leader", "c2")
  scene.run(100)
  c.attempts[0]!.succeed("own")
  assert.deepStrictEqual([read.result, a.attempts.length], ["own", 0])
})

// fails-with: client-resumes-an-old-outage
it("asks its nodes again if it has been idle since an outage", () => {
  const { a, b, c, scene } = beginBesideStrays()
  for (const link of [b, c]) report(link, "leaderless")
  report(a, "leader", "c2")
  scene.run(10_000)
  b.role = "leader"
  report(a, "leader", "c2")
  scene.start("read")
  scene.run(100)
  assert.deepStrictEqual(scene.countAttempts(), { b: 1 })
})

// fails-with: client-moves-without-a-leader
it("avoids a node of another cluster that has no leader, and never moves to it", () => {
  const { a, b, c, scene } = beginBesideStrays()
  report(a, "leaderless", "c2")
  for (const link of [b, c]) stop(scene, link)
  report(a, "leaderless", "c2")
  report(b, "leader")
  scene.start("read")
  assert.deepStrictEqual([scene.countAttempts(), [...scene.metClusters]], [{ b: 1 }, ["c2"]])
})

// fails-with: client-hurries-past-a-refusal
it("a write with a session from before a restore begins anew, without doubt", () => {
  const { a, b, c, scene } = begin("a")
  const write = scene.start("numbered")
  a.openings[0]!.succeed({ session: "7" })
  report(a, "leader", "c2")
  scene.run(200)
  for (const link of [b, c]) report(link, "follower", "c2")
  scene.run(20)
  a.attempts[0]!.fail(expired)
  assert.deepStrictEqual([write, scene.countAttempts()], [{}, { a: 1 }])
  assert.lengthOf([a, b, c].flatMap(({ openings }) => openings), 2)
})

// fails-with: client-never-follows-a-restore
it.each(["leaderless", null] as const)("follows a restore within a deadline beside a leftover node (%s)", (role) => {
  const { a, b, c, scene } = begin("b")
  report(b, "follower", "c2")
  if (role === null) c.role = null
  else report(c, role)
  scene.roles["c"] = role
  report(a, "leader", "c2")
  const read = scene.start("read")
  scene.run(4000)
  ;[...a.attempts, ...b.attempts][0]!.succeed("restored")
  assert.strictEqual(read.result, "restored")
})

// fails-with: client-returns-to-the-old-cluster
it("does not return to a frozen leader from before the restore", () => {
  const { a, b, c, scene } = begin("a")
  a.role = scene.roles["a"] = null
  report(c, "follower", "c2")
  report(b, "leader", "c2")
  scene.start("read")
  scene.run(4000)
  const before = scene.countAttempts()
  a.listener.heard()
  scene.start("read")
  assert.deepStrictEqual(scene.countAttempts(), { ...before, b: (before["b"] ?? 0) + 1 })
})

// fails-with: client-believes-another-cluster
it("repeats a read, and closes its stream, if the answer comes from another cluster", () => {
  const { a, b, scene } = begin("a")
  const read = scene.start("read")
  let closings = 0
  a.attempts[0]!.abandon = () => void closings++
  report(a, "leader", "c2")
  a.attempts[0]!.succeed("foreign")
  b.attempts[0]!.succeed("own")
  assert.deepStrictEqual([read.result, closings], ["own", 1])
})

// fails-with: client-believes-another-cluster
it("does not acknowledge a write that another cluster has executed", () => {
  const { a, scene } = begin("a")
  const write = scene.start("write")
  report(a, "leader", "c2")
  a.attempts[0]!.succeed("foreign")
  assert.deepStrictEqual(write.failure, new OutcomeUnknown({ message: "a belongs to cluster c2 instead of c1" }))
})

// fails-with: client-believes-a-foreign-refusal
it("sends a write to its own cluster, with the same number, if another has refused it", () => {
  const { a, b, scene } = begin("a")
  const write = scene.start("numbered")
  a.openings[0]!.succeed({ session: "7" })
  report(a, "leader", "c2")
  a.attempts[0]!.fail(expired)
  assert.deepStrictEqual(b.attempts[0]?.idempotencyKey, { session: "7", sequence: 1 })
  b.attempts[0]!.succeed("own")
  assert.strictEqual(write.result, "own")
})

// fails-with: client-writes-to-an-unknown-cluster
it("asks an endpoint for its cluster before it sends the first write there", () => {
  const scene = new Scene({ a: "leader", b: "leader", c: "follower" })
  const write = scene.start("numbered")
  const [a, b, c] = [scene.link("a"), scene.link("b"), scene.link("c")]
  b.clusterId = "c2"
  report(a, "leader")
  a.openings[0]!.succeed({ session: "7" })
  a.attempts.pop()!.lose("closed")
  stop(scene, a)
  scene.run(10)
  assert.deepStrictEqual(scene.countAttempts(), { c: 1 })
  c.attempts[0]!.succeed("own")
  assert.strictEqual(write.result, "own")
})

// fails-with: client-waits-at-a-foreign-node
it("does not leave a write with a node of another cluster that has no leader", () => {
  const { a, b, scene } = begin("a")
  scene.start("numbered")
  a.openings[0]!.succeed({ session: "7" })
  report(a, "leaderless", "c2")
  report(b, "leader")
  scene.run(200)
  assert.deepStrictEqual(scene.countAttempts(), { a: 1, b: 1 })
})

// fails-with: client-keeps-a-foreign-connection
it("opens a second connection if a load balancer has led to a node of another cluster that has no leader", () => {
  const scene = new Scene({ balancer: "leader" })
  scene.start("read")
  const first = scene.link("balancer")
  report(first, "leader")
  first.attempts.pop()!.succeed(null)
  report(first, "leaderless", "c2")
  const read = scene.start("read")
  scene.run(200)
  scene.links[1]?.attempts[0]?.succeed("own")
  assert.deepStrictEqual([read.result, first.attempts.length], ["own", 0])
})

// fails-with: client-writes-to-an-unknown-cluster
it("sends no write through a further connection to a node of another cluster", () => {
  const { a, b, c, scene } = begin("b")
  const write = scene.start("numbered")
  b.openings[0]!.succeed({ session: "7" })
  b.attempts.pop()!.lose("closed")
  for (const link of [b, c]) {
    stop(scene, link)
    link.attempts.pop()?.lose("closed")
  }
  report(a, "leaderless", "c2")
  a.attempts.pop()?.lose("closed")
  // The further connections do not answer their probes yet.
  scene.roles["a"] = null
  scene.run(1000)
  assert.isAbove(scene.links.filter(({ url }) => url === "a").length, 1)
  assert.deepStrictEqual([scene.countAttempts(), write], [{}, {}])
})

// fails-with: client-trusts-an-old-report
it.each([true, false])("asks an idle follower for its cluster again before a write (HTTP: %s)", (sendsSeparately) => {
  const scene = new Scene({ a: "follower", b: "leader", c: "follower" })
  scene.sendsSeparately = sendsSeparately
  scene.start("read")
  const [a, b, c] = [scene.link("a"), scene.link("b"), scene.link("c")]
  for (const link of [a, b, c]) report(link, link.role!)
  a.attempts.pop()!.succeed(null)
  scene.run(3000)
  if (!sendsSeparately) a.listener.idled!()
  Object.assign(a, { role: "leader", clusterId: "c2" })

  report(b, "leader")
  const write = scene.start("numbered")
  b.openings[0]!.succeed({ session: "7" })
  b.attempts.pop()!.lose("closed")
  stop(scene, b)
  scene.run(10)
  assert.deepStrictEqual(scene.countAttempts(), { c: 1 })
  c.attempts[0]!.succeed("own")
  assert.strictEqual(write.result, "own")
})

// fails-with: client-takes-a-write-to-another-cluster
it("does not repeat a write in the cluster that it moves to, and gives an unsent one a new session", () => {
  const { a, b, c, scene } = begin("b")
  report(a, "leader", "c2")
  const sent = scene.start("numbered")
  b.openings[0]!.succeed({ session: "7" })
  b.role = scene.roles["b"] = null
  report(c, "follower", "c2")
  const unsent = scene.start("numbered", { isSent: false })
  scene.run(4500)
  assert.deepStrictEqual([sent.failure?._tag, unsent, a.attempts.length], ["OutcomeUnknown", {}, 0])
  a.openings[0]!.succeed({ session: "9" })
  assert.deepStrictEqual(a.attempts.map(({ idempotencyKey }) => idempotencyKey), [{ session: "9", sequence: 1 }])
})
