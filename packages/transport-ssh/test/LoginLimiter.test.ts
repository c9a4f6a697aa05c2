import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { createServer, type Socket } from "node:net"
import { vi } from "vitest"
import { LoginLimiter, type LoginLimits } from "../src/accepting/LoginLimiter.ts"
import { SshCounters } from "../src/SshLog.ts"
import { listenOn, plainSocket, settled } from "./support/raw.ts"

const settings: LoginLimits = {
  loginGraceMs: 60_000,
  maxUnauthenticated: 100,
  maxUnauthenticatedPerSource: 100,
  handshakesPerSecond: 1000,
  penaltyMs: 60_000
}

/** A limiter behind a real port. `member`, `exempt` and `source` say how it sees the test's connections. */
const makeLimiter = Effect.fnUntraced(function*(
  changes: Partial<LoginLimits>,
  role: { member: boolean; exempt: boolean; source?: string } = { member: false, exempt: false }
) {
  const counters = new SshCounters()
  const begun: Array<Socket> = []
  const limiter = new LoginLimiter(
    { ...settings, ...changes },
    { isMember: () => role.member, isExempt: () => role.exempt, begin: (socket) => void begun.push(socket) },
    counters
  )
  const server = createServer((socket) => {
    if (role.source !== undefined) Object.defineProperty(socket, "remoteAddress", { value: role.source })
    limiter.admit(socket)
  })
  const port = yield* Effect.acquireRelease(listenOn(server), () =>
    Effect.sync(() => {
      limiter.close()
      server.close()
    }))
  return { counters, begun, limiter, port, role }
})

const openSockets = (port: number, count: number) =>
  Effect.forEach(Array.from({ length: count }), () => plainSocket(port))

describe("limits for unauthenticated connections", () => {
  it.live("reserve a quarter of the places for members, and half of that at most for one of them", () =>
    Effect.gen(function*() {
      const { counters, limiter, port, role } = yield* makeLimiter({ maxUnauthenticated: 16 })
      const open = Effect.fnUntraced(function*(source: string, member: boolean, count: number) {
        Object.assign(role, { source, member })
        const accepted = counters.accepted + count
        yield* openSockets(port, count)
        yield* settled(() => counters.accepted === accepted)
        return [limiter.unauthenticated, counters.turnedAway]
      })
      assert.deepStrictEqual(yield* open("10.0.0.1", false, 14), [12, 2])
      assert.deepStrictEqual(yield* open("10.0.0.2", true, 5), [14, 5])
      assert.deepStrictEqual(yield* open("10.0.0.3", true, 2), [16, 5])
      assert.deepStrictEqual(yield* open("10.0.0.4", true, 1), [16, 6])
    }))

  it.live("restrict the connections of each source, even a member's, until they are closed", () =>
    Effect.gen(function*() {
      const { counters, limiter, port } = yield* makeLimiter({ maxUnauthenticatedPerSource: 3 }, {
        member: true,
        exempt: true
      })
      const sockets = yield* openSockets(port, 5)
      yield* settled(() => counters.accepted === 5)
      assert.deepStrictEqual([limiter.unauthenticated, counters.turnedAway], [3, 2])
      for (const { socket } of sockets) socket.destroy()
      yield* settled(() => limiter.unauthenticated === 0)
      yield* openSockets(port, 3)
      yield* settled(() => counters.accepted === 8)
      assert.deepStrictEqual([limiter.unauthenticated, counters.turnedAway], [3, 2])
    }))

  it.live("delay key exchanges beyond their rate, and start those of members first", () =>
    Effect.gen(function*() {
      let now = 0
      const clock = vi.spyOn(performance, "now").mockImplementation(() => now)
      yield* Effect.addFinalizer(() => Effect.sync(() => clock.mockRestore()))
      const { begun, counters, port, role } = yield* makeLimiter({ handshakesPerSecond: 4 })
      yield* openSockets(port, 6)
      yield* settled(() => counters.accepted === 6)
      role.member = true
      const [member] = yield* openSockets(port, 1)
      yield* settled(() => counters.accepted === 7)
      assert.deepStrictEqual([begun.length, counters.delayedHandshakes], [4, 3])
      now += 250
      yield* settled(() => begun.length > 4)
      assert.deepStrictEqual(begun.slice(4).map(({ remotePort }) => remotePort), [member?.socket.localPort])
      now += 500
      yield* settled(() => begun.length > 5)
      assert.strictEqual(begun.length, 7)
    }))

  it.live("close a connection after the grace period, and then reject its source unless it is exempt", () =>
    Effect.gen(function*() {
      const { counters, limiter, port, role } = yield* makeLimiter({ loginGraceMs: 30 })
      const [first] = yield* openSockets(port, 1)
      yield* settled(() => first?.closed() === true)
      assert.isTrue(first?.closed())
      assert.deepStrictEqual([limiter.unauthenticated, counters.graceEnded], [0, 1])
      const [second] = yield* openSockets(port, 1)
      yield* settled(() => second?.closed() === true)
      assert.strictEqual(counters.turnedAway, 1)
      role.member = true
      const [third] = yield* openSockets(port, 1)
      yield* settled(() => third?.closed() === true)
      assert.strictEqual(counters.turnedAway, 1, "a member must be admitted despite a penalty")
      const lenient = yield* makeLimiter({ loginGraceMs: 30 }, { member: false, exempt: true })
      for (let i = 0; i < 2; i++) {
        const [socket] = yield* openSockets(lenient.port, 1)
        yield* settled(() => socket?.closed() === true)
      }
      assert.deepStrictEqual([lenient.counters.turnedAway, lenient.counters.graceEnded], [0, 2])
    }))

  it.live("close a connection that sends more than a handshake needs", () =>
    Effect.gen(function*() {
      const { counters, limiter, port } = yield* makeLimiter({})
      const [flooder] = yield* openSockets(port, 1)
      yield* settled(() => limiter.unauthenticated === 1)
      flooder?.socket.write(Buffer.alloc(200_000))
      yield* settled(() => flooder?.closed() === true)
      assert.isTrue(flooder?.closed())
      assert.deepStrictEqual([limiter.unauthenticated, counters.cutStrangers], [0, 1])
    }))
})
