/** Calls that wait in the client: for earlier writes to their keys, or for their connection. */
import { Overloaded } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Scene } from "./Scene.ts"

it("writes to a key share a link, and move to the leader only when the earlier ones have ended", () => {
  const scene = new Scene({ a: "follower", b: "leader" })
  for (let i = 0; i < 3; i++) scene.start("keyed", { key: "k" })
  scene.run(50)
  for (const key of ["k", "k", "other"]) scene.start("keyed", { key })
  assert.deepStrictEqual(scene.countAttempts(), { a: 3, b: 1 })
  for (const attempt of scene.link("a").attempts) attempt.succeed(null)
  scene.run(20)
  assert.deepStrictEqual(scene.countAttempts(), { a: 3, b: 3 })
})

// fails-with: refused-write-undoes-a-later-one
it("a refused write is not repeated if a later one to its key was sent behind it", () => {
  const scene = new Scene({ a: "leader", b: "follower" })
  const first = scene.start("keyed", { key: "k" })
  scene.start("keyed", { key: "k" })
  scene.link("a").attempts[0]!.fail(new Overloaded({ message: "too large", retryAfterMs: 10 }))
  assert.strictEqual(first.failure?._tag, "Overloaded")
})

it("over HTTP, a write that waits too long for its key is overloaded, and the next one still waits", () => {
  const scene = new Scene({ a: "leader" })
  scene.sendsSeparately = true
  const [, second, third] = [5000, 300, 5000].map((timeoutMs) => scene.start("keyed", { key: "k", timeoutMs }))
  scene.run(400)
  assert.strictEqual(second!.failure?._tag, "Overloaded")
  scene.chooser.close()
  assert.deepStrictEqual([third!.failure?._tag, scene.countAttempts()], ["Shutdown", { a: 1 }])
})

// fails-with: queued-call-blames-the-node
it("a call that was never sent is overloaded if its node answers, and unreachable if not", () => {
  for (const [role, tag] of [["leader", "Overloaded"], [null, "Unreachable"]] as const) {
    const scene = new Scene({ a: role })
    const read = scene.start("read", { isSent: false, timeoutMs: 1000 })
    scene.run(1100)
    assert.strictEqual(read.failure?._tag, tag)
  }
})
