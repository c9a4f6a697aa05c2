/** Two writes to one key on one connection, of which the node may have refused the first and executed the second. */
import { Overloaded, SessionExpired } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import type { NodeRole } from "../../src/calls/Link.ts"
import { type FakeLink, Scene } from "./Scene.ts"

const overloaded = new Overloaded({ message: "busy", retryAfterMs: 100 })
const expired = new SessionExpired({ message: "expired", session: "7", sequence: "1" })

const report = (link: FakeLink, role: NodeRole): void => {
  link.role = role
  link.listener.reported(role, "c1")
}

const listNumbers = ({ attempts }: FakeLink): ReadonlyArray<string> =>
  attempts.map(({ idempotencyKey }) => `${idempotencyKey?.session}.${idempotencyKey?.sequence}`)

/** The leader `a` has got this many writes to one key, in the session 7. */
const begin = (count: number, readsPast = false) => {
  const scene = new Scene({ a: "leader", b: "follower", c: "follower" })
  const write = () => scene.start("numbered", { key: "price", readsPast })
  const writes = Array.from({ length: count }, write)
  const [a, b, c] = [scene.link("a"), scene.link("b"), scene.link("c")]
  for (const link of [a, b, c]) report(link, link.role!)
  a.openings.pop()!.succeed({ session: "7" })
  return { a, b, c, scene, write, writes }
}

// fails-with: client-copies-a-followed-write
it("a write that another has followed is not copied while its leader is only late", () => {
  const { a, scene, writes } = begin(2)
  a.role = null
  scene.run(1900)
  a.attempts[1]!.succeed("new")
  a.attempts[0]!.fail(overloaded)
  assert.deepStrictEqual([scene.countAttempts(), writes[0]!.failure, writes[1]!.result], [{ a: 2 }, overloaded, "new"])
})

// fails-with: client-follows-a-copied-write
it("a write waits for an earlier one that has a copy on its way", () => {
  const { a, b, scene, write } = begin(1)
  a.role = null
  scene.run(400)
  write()
  scene.run(100)
  assert.deepStrictEqual(scene.countAttempts(), { a: 1, b: 1 })
  b.attempts[0]!.succeed("old")
  assert.deepStrictEqual(listNumbers(b), ["7.1", "7.2"])
})

// fails-with: client-overlooks-a-new-leader
it("all are sent again in their order as soon as a new leader has replaced a frozen one", () => {
  const { a, c, scene } = begin(3)
  a.role = null
  scene.run(500)
  report(c, "leader")
  scene.run(20)
  assert.deepStrictEqual(listNumbers(c), ["7.1", "7.2", "7.3"])
})

// fails-with: client-keeps-a-silent-connection
it("a connection that stays silent is closed in time to send its writes elsewhere", () => {
  const { a, b, scene } = begin(3)
  a.role = scene.roles["a"] = null
  scene.run(2500)
  assert.isTrue(a.isClosed)
  for (const attempt of a.attempts) attempt.lose("closed")
  assert.deepStrictEqual(listNumbers(b), ["7.1", "7.2", "7.3"])
})

it("writes whose session has ended begin anew in their order", () => {
  const { a } = begin(3)
  for (const attempt of a.attempts.splice(0)) attempt.fail(expired)
  a.openings.pop()!.succeed({ session: "9" })
  assert.deepStrictEqual(listNumbers(a), ["9.1", "9.2", "9.3"])
})

// fails-with: client-renumbers-behind-another-session
it("they do not if a later write to their key has left in another session", () => {
  const { a, scene, write, writes } = begin(2)
  scene.start("numbered", { key: "other" })
  a.attempts.pop()!.fail(expired)
  a.openings.pop()!.succeed({ session: "9" })
  write()
  for (const attempt of a.attempts.splice(0, 2)) attempt.fail(expired)
  assert.deepStrictEqual([listNumbers(a), writes.map(({ failure }) => failure)], [["9.1", "9.2"], [expired, expired]])
})

// fails-with: client-renumbers-a-txn-that-reads-the-past
it("a txn that reads the past gets no new number, since an outdated node may have executed it", () => {
  const { a, writes } = begin(1, true)
  a.attempts.pop()!.fail(expired)
  assert.deepStrictEqual([writes[0]!.failure?._tag, a.openings, a.attempts], ["OutcomeUnknown", [], []])
})
