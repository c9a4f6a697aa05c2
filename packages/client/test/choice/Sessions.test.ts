/** The numbers that a client gives its writes. */
import { OutcomeUnknown, SessionExpired, StorageFull } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Scene } from "./Scene.ts"

const expired = new SessionExpired({ message: "expired", session: "7", sequence: "1" })

/** A scene whose first write is on its way to `a`, in session 7. */
const begin = () => {
  const scene = new Scene({ a: "leader", b: "follower" })
  const write = scene.start("numbered")
  const a = scene.link("a")
  a.openings[0]!.succeed({ session: "7" })
  return { scene, write, a, b: scene.link("b") }
}

it("a lost write is repeated at another node with the same number", () => {
  const { a, b, write } = begin()
  a.attempts[0]!.lose("reset")
  assert.deepStrictEqual(b.attempts[0]!.idempotencyKey, { session: "7", sequence: 1 })
  b.attempts[0]!.succeed("done")
  assert.strictEqual(write.result, "done")
})

it("a write whose session has ended begins anew in another", () => {
  const { a, write } = begin()
  a.attempts[0]!.fail(expired)
  a.openings[1]!.succeed({ session: "9" })
  assert.deepStrictEqual([a.attempts[1]!.idempotencyKey, write], [{ session: "9", sequence: 1 }, {}])
})

// fails-with: client-renumbers-in-doubt
it("unless it may have been executed in the old one", () => {
  const { a, b, write } = begin()
  a.attempts[0]!.lose("reset")
  b.attempts[0]!.fail(expired)
  assert.deepStrictEqual(write.failure, new OutcomeUnknown({ message: "reset", session: "7", sequence: "1" }))
})

// fails-with: client-outruns-its-window
it("no number pushes an open write out of its session's window", () => {
  const { a, scene } = begin()
  for (let i = 1; i < 1024; i++) {
    scene.start("numbered")
    a.attempts[i]!.succeed(i)
  }
  scene.start("numbered")
  assert.strictEqual(a.attempts.length, 1024)
  a.openings[1]!.succeed({ session: "9" })
  assert.deepStrictEqual(a.attempts[1024]!.idempotencyKey, { session: "9", sequence: 1 })
})

// fails-with: client-keeps-sessions-of-another-cluster
it("the sessions of one cluster are not used in another", () => {
  const { a, b, scene } = begin()
  a.listener.reported("leader", "c1")
  a.listener.reported("leader", "c2")
  b.listener.reported("follower", "c2")
  a.listener.reported("leader", "c2")
  scene.start("numbered")
  assert.deepStrictEqual([a.attempts.length, a.openings.length], [1, 2])
})

it("if the cluster refuses a session, a write goes without a number", () => {
  const scene = new Scene({ a: "leader" })
  scene.start("numbered")
  scene.link("a").openings[0]!.fail(new StorageFull({ message: "full" }))
  assert.deepStrictEqual(scene.link("a").attempts.map(({ idempotencyKey }) => idempotencyKey), [undefined])
})

it("a write that waits for a session is not in doubt, and keeps its own deadline", () => {
  const scene = new Scene({ a: "leader" })
  const [long, short] = [scene.start("numbered"), scene.start("numbered", { timeoutMs: 200 })]
  scene.run(450)
  assert.deepStrictEqual([short.failure?.applied, long], ["no", {}])
  scene.run(6000)
  assert.strictEqual(long.failure?.applied, "no")
})
