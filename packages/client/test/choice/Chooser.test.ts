/** Each rule of the choice of a node, in the smallest scene that needs it. */
import { Forbidden, NoLeader, OutcomeUnknown, Overloaded } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Scene } from "./Scene.ts"

// fails-with: client-ignores-the-leader
it("a client that lives on finds the leader, and sends its calls there", () => {
  const scene = new Scene({ a: "follower", b: "follower", c: "leader" })
  for (let i = 0; i < 3; i++) {
    scene.start("read")
    scene.link("a").attempts[i]!.succeed(i)
  }
  scene.run(50)
  scene.start("read")
  assert.deepStrictEqual(scene.countAttempts(), { a: 3, c: 1 })
})

// fails-with: client-waits-for-a-silent-node
it("a silent node costs a call a third of a second, and the next call nothing", () => {
  const scene = new Scene({ a: null, b: "leader" })
  const read = scene.start("read")
  scene.run(360)
  scene.link("b").attempts[0]!.succeed("value")
  assert.strictEqual(read.result, "value")
  scene.start("read")
  assert.deepStrictEqual(scene.countAttempts(), { a: 1, b: 2 })
})

// fails-with: client-gives-one-node-the-deadline
it("a slow node has a share of the deadline to itself, and its late answer still counts", () => {
  const scene = new Scene({ a: "leader", b: "follower", c: "follower" })
  const read = scene.start("read")
  scene.run(1600)
  assert.deepStrictEqual(scene.countAttempts(), { a: 1 })
  scene.run(2000)
  assert.deepStrictEqual(scene.countAttempts(), { a: 1, b: 1, c: 1 })
  scene.link("a").attempts[0]!.succeed("late")
  assert.strictEqual(read.result, "late")
})

// fails-with: client-forgets-a-swallowed-request
it("behind a proxy that has swallowed a request, late calls are repeated early even if probes get through", () => {
  const scene = new Scene({ proxy: "leader" })
  scene.sendsSeparately = true
  const countAttempts = () => scene.countAttempts()["proxy"]
  scene.start("read")
  const link = scene.link("proxy")
  link.role = null
  scene.run(400)
  scene.links.at(-1)!.attempts.at(-1)!.succeed("repeated")
  link.role = "leader"
  link.listener.reported("leader", scene.clusterId)
  assert.strictEqual(countAttempts(), 2)

  scene.start("read")
  scene.run(700)
  assert.isAtLeast(countAttempts()!, 4)
  for (const attempt of scene.links.flatMap(({ attempts }) => attempts)) attempt.succeed("value")

  scene.run(10_000)
  const before = countAttempts()!
  scene.start("read")
  scene.run(1000)
  assert.strictEqual(countAttempts(), before + 1)
})

// fails-with: client-trusts-probes-of-another-connection, client-opens-connections-without-end
it("over HTTP, an overdue call tries further connections to the only address, but no more than three in all", () => {
  const scene = new Scene({ balancer: "leader" })
  scene.sendsSeparately = true
  const countByLink = () => scene.links.map(({ attempts }) => attempts.length).filter((count) => count > 0)
  const read = scene.start("read")
  scene.run(1600)
  assert.deepStrictEqual(countByLink(), [1])
  scene.run(200)
  assert.deepStrictEqual(countByLink(), [1, 1])
  scene.run(3100)
  assert.deepStrictEqual(countByLink(), [1, 1, 1])
  scene.links[2]!.attempts[0]!.succeed("value")
  assert.strictEqual(read.result, "value")
})

// fails-with: client-copies-a-slow-transfer
it("an overdue call is not copied while data is on its way", () => {
  const scene = new Scene({ a: "leader" })
  scene.sendsSeparately = true
  scene.start("read")
  scene.link("a").isTransferring = true
  scene.run(4900)
  assert.deepStrictEqual(scene.countAttempts(), { a: 1 })
})

it("an overdue call opens no further connection if probes share its own, or if there are other addresses", () => {
  for (const [roles, sendsSeparately] of [[{ a: "leader" }, false], [{ a: "leader", b: "follower" }, true]] as const) {
    const scene = new Scene(roles)
    scene.sendsSeparately = sendsSeparately
    scene.start("read")
    scene.run(4900)
    assert.lengthOf(scene.links, Object.keys(roles).length)
  }
})

it("a copy is not asked of a second node because it is slow, and outlasts its deadline", () => {
  const scene = new Scene({ a: "leader", b: "follower" })
  const copy = scene.start("copy")
  scene.run(20_000)
  assert.deepStrictEqual([scene.countAttempts(), copy], [{ a: 1 }, {}])
})

// fails-with: client-binds-a-write-blindly
it("a write without a number goes only to a node that has just reported a leader", () => {
  const scene = new Scene({ a: null, b: "leaderless", c: "follower" })
  scene.start("write")
  scene.run(400)
  assert.deepStrictEqual(scene.countAttempts(), { c: 1 })
})

// fails-with: client-repeats-any-write
it("a write without a number is never sent twice, and its outcome is unknown if it was sent", () => {
  for (const isLost of [true, false]) {
    const scene = new Scene({ a: "leader", b: "follower" })
    const write = scene.start("write")
    scene.run(10)
    scene.link("a").role = null
    if (isLost) scene.link("a").attempts[0]!.lose("reset")
    scene.run(6100)
    assert.deepStrictEqual([scene.countAttempts(), write.failure?._tag], [{ a: 1 }, "OutcomeUnknown"])
  }
})

// fails-with: client-doubts-unsent-writes
it("a write that never left is not in doubt", () => {
  const scene = new Scene({ a: null })
  const write = scene.start("write", { isSent: false })
  scene.run(6100)
  assert.strictEqual(write.failure?.applied, "no")
})

// fails-with: client-forgets-its-doubt
it("a refusal after a lost attempt does not say that nothing was written", () => {
  const scene = new Scene({ a: "leader", b: "follower" })
  const write = scene.start("keyed")
  scene.link("a").attempts[0]!.lose("reset")
  scene.link("b").attempts[0]!.fail(new Forbidden({ message: "no" }))
  assert.strictEqual(write.failure?._tag, "OutcomeUnknown")
})

// fails-with: client-keeps-its-first-addresses
it("a name is looked up again when its addresses fail", () => {
  const scene = new Scene({ a: null }, true)
  scene.start("read")
  scene.addresses = ["b"]
  scene.roles["b"] = "leader"
  scene.run(1200)
  assert.strictEqual(scene.countAttempts()["b"], 1)
})

// fails-with: client-opens-no-spare
it("a single endpoint gets a second connection if the first hangs, since it may be a proxy", () => {
  const scene = new Scene({ a: null })
  scene.start("read")
  scene.roles["a"] = "follower"
  scene.run(400)
  assert.deepStrictEqual(scene.links.map(({ attempts }) => attempts.length), [1, 1])
})

// fails-with: client-blames-nodes-for-its-pause
it("after a pause of the client, answers that have arrived are read before any deadline is judged", () => {
  const scene = new Scene({ a: "leader", b: "follower" })
  const read = scene.start("read")
  scene.time += 10_000
  scene.run(1)
  scene.link("a").attempts[0]!.succeed("value")
  assert.deepStrictEqual([read.result, scene.countAttempts()], ["value", { a: 1 }])
})

// fails-with: client-keeps-a-refused-token
it("a refused token is read again, and the call repeated only if it has changed", () => {
  const scene = new Scene({ a: "leader" })
  const refusal = new Forbidden({ message: "unknown token", denied: "Unauthorized" })
  const read = scene.start("read")
  scene.credentials.generation++
  scene.link("a").attempts[0]!.fail(refusal)
  assert.deepStrictEqual(read, {})
  scene.link("a").attempts[1]!.fail(refusal)
  assert.strictEqual(read.failure, refusal)
})

it("a token is not read again while some node accepts it", () => {
  const scene = new Scene({ a: "follower", b: "leader" })
  scene.credentials.reloadCredentials = () => assert.fail("the token was read again")
  const read = scene.start("read")
  scene.link("a").attempts[0]!.fail(new Forbidden({ message: "unknown token", denied: "Unauthorized" }))
  scene.link("b").attempts[0]!.succeed("served")
  assert.strictEqual(read.result, "served")
})

it("a node that has used up the deadline of a write does not get the next one", () => {
  for (const error of [new NoLeader({ message: "cut off" }), new OutcomeUnknown({ message: "cut off" })]) {
    const scene = new Scene({ a: "follower", b: "follower" })
    const write = scene.start("write")
    scene.run(5000)
    scene.link("a").attempts[0]!.fail(error)
    assert.strictEqual(write.failure, error)
    scene.start("write")
    scene.run(10)
    assert.deepStrictEqual(scene.countAttempts(), { a: 1, b: 1 })
  }
})

it("after one node's refusal, a node that is slow to connect gets half of the deadline", () => {
  const refusal = new Forbidden({ message: "unknown token", denied: "Unauthorized" })
  const scene = new Scene({ a: "leaderless", b: null })
  const reads = [scene.start("read"), scene.start("read")]
  for (const attempt of scene.link("a").attempts) attempt.fail(refusal)
  scene.run(2000)
  scene.link("b").attempts[0]!.succeed("value")
  scene.run(600)
  assert.deepStrictEqual([reads[0]!.result, reads[1]!.failure], ["value", refusal])
})

it("an overloaded cluster is asked again only after the pause that it names, once at each node", () => {
  const scene = new Scene({ a: "leader", b: "follower" })
  const overloaded = new Overloaded({ message: "busy", retryAfterMs: 100 })
  const read = scene.start("read")
  scene.link("a").attempts[0]!.fail(overloaded)
  scene.run(90)
  assert.deepStrictEqual(scene.countAttempts(), { a: 1 })
  scene.run(40)
  scene.link("b").attempts[0]!.fail(overloaded)
  assert.strictEqual(read.failure, overloaded)
})

// fails-with: client-retries-at-the-deadline
it.each([[4000, { a: 1, b: 1 }], [4950, { a: 1 }]])(
  "a refused write is tried again only with time for an answer: after %i ms",
  (retryAfterMs, attempts) => {
    const scene = new Scene({ a: "leader", b: "follower" })
    const overloaded = new Overloaded({ message: "the disk is slow", retryAfterMs })
    const write = scene.start("write")
    scene.run(10)
    scene.link("a").attempts[0]!.fail(overloaded)
    scene.run(4985)
    assert.deepStrictEqual(scene.countAttempts(), attempts)
    scene.link("b").attempts[0]?.fail(overloaded)
    assert.strictEqual(write.failure, overloaded)
  }
)

it("a client that has never been served fails at once, with the most telling error", () => {
  const scene = new Scene({ a: null, b: null })
  const read = scene.start("read")
  for (let round = 0; round < 3; round++) {
    for (const id of ["a", "b"]) {
      const attempt = scene.link(id).attempts[round]!
      if (id === "a") attempt.fail(new NoLeader({ message: "it has not joined" }))
      else attempt.lose("refused")
    }
  }
  assert.deepStrictEqual([read.failure?.message, read.at], ["it has not joined", 0])
})

it("an idle client closes a link that never answers, and then has no timer", () => {
  const scene = new Scene({ a: null, b: "leader" })
  scene.start("read")
  scene.run(360)
  scene.link("b").attempts[0]!.succeed("value")
  scene.run(1000)
  assert.deepStrictEqual([scene.link("a").isClosed, scene.hasTimers], [true, false])
})

it("closing ends each call truly", () => {
  const scene = new Scene({ a: "leader" })
  const calls = [scene.start("read"), scene.start("write")]
  scene.chooser.close()
  calls.push(scene.start("write"))
  assert.deepStrictEqual(calls.map(({ failure }) => failure?._tag), ["Shutdown", "OutcomeUnknown", "Shutdown"])
})
