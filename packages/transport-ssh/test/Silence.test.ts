/** When a silent link is closed, on a clock of the test. */
import { TransportStation } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Socket } from "node:net"
import { vi } from "vitest"
import { Lane } from "../src/wire/Lane.ts"
import { connectionOf, makeLinks, memberAt } from "./support/links.ts"

/** A link to a member, with an election timeout of 500 ms and a heartbeat of 100 ms. */
const makeLink = Effect.gen(function*() {
  let now = 0
  const clock = vi.spyOn(performance, "now").mockImplementation(() => now)
  yield* Effect.addFinalizer(() => Effect.sync(() => clock.mockRestore()))
  const { counters, links } = yield* makeLinks({ electionTimeout: 500, heartbeat: 100, trust: "members" })
  const member = memberAt("n2", "10.0.0.2:7000")
  links.setMembership(TransportStation.membershipOf(member))
  let bytesRead = 0
  const socket = Object.defineProperty(new Socket(), "bytesRead", { get: () => bytesRead })
  let bytesWritten = 0
  Object.defineProperty(socket, "bytesWritten", { get: () => bytesWritten })
  const connection = connectionOf(member, links, socket)
  links.adopt(connection)
  const reported: Array<string> = []
  links.onLinkClosed = (peer) => void reported.push(peer)
  yield* Effect.addFinalizer(() => Effect.sync(() => links.close()))
  return {
    connection,
    counters,
    isStarved: () => links.isStarved(member.id),
    reported,
    socket,
    silentMs: () => links.silentMs(member.id),
    send: () => void bytesWritten++,
    receive: () => void bytesRead++,
    /** Ticks this many times, with this many milliseconds before each tick. */
    tick: (times: number, ms: number, graceMs = 0) => {
      for (let i = 0; i < times; i++) {
        now += ms
        links.tick(graceMs)
      }
    }
  }
})

describe("a silent link", () => {
  it.live("is closed after an election timeout without any byte", () =>
    Effect.gen(function*() {
      const { connection, counters, receive, reported, tick } = yield* makeLink
      tick(9, 50)
      receive()
      tick(10, 50)
      assert.isFalse(connection.closed)
      tick(1, 50)
      assert.deepStrictEqual([connection.closed, counters.silentPeers], [true, 1])
      assert.isEmpty(reported, "a node that is short of CPU time would call an election")
    }))

  it.live("stays open for longer while this node is short of CPU time", () =>
    Effect.gen(function*() {
      const { connection, tick } = yield* makeLink
      tick(14, 100, 1000)
      assert.isFalse(connection.closed)
      tick(1, 100, 1000)
      assert.isTrue(connection.closed)
    }))

  // fails-with: starved-node-asks-for-no-patience
  it.live("is announced by a node that was short of CPU time within ten election timeouts", () =>
    Effect.gen(function*() {
      const { receive, send, tick } = yield* makeLink
      const push = vi.spyOn(Lane.prototype, "push").mockReturnValue()
      yield* Effect.addFinalizer(() => Effect.sync(() => push.mockRestore()))
      const listPaces = (ticks: number, graceMs: number): ReadonlyArray<number | undefined> => {
        push.mockClear()
        for (let i = 0; i < ticks; i++) {
          send()
          receive()
          tick(1, 100, graceMs)
        }
        return push.mock.calls.map(([, body]) => body[0])
      }
      const paces = [listPaces(2, 0), listPaces(1, 400), listPaces(49, 0), listPaces(1, 0)]
      assert.deepStrictEqual(paces, [[1], [3], [], [1]])
    }))

  it.live("gets a further ping only if nothing else was sent on it", () =>
    Effect.gen(function*() {
      const { connection, send, tick } = yield* makeLink
      tick(1, 50)
      const flush = vi.spyOn(connection, "flush")
      for (let i = 0; i < 4; i++) {
        send()
        tick(1, 50)
      }
      tick(3, 50)
      assert.lengthOf(flush.mock.calls, 0)
      tick(1, 50)
      assert.lengthOf(flush.mock.calls, 1)
    }))

  it.live("stays open if this process was stalled and could not receive anything", () =>
    Effect.gen(function*() {
      const { connection, tick } = yield* makeLink
      tick(6, 10_000)
      assert.isFalse(connection.closed)
      tick(1, 10_000)
      assert.isTrue(connection.closed)
    }))
})

it.live("a peer's silence lasts since its last byte, also of an incomplete packet, and for ever without a link", () =>
  Effect.gen(function*() {
    const { connection, silentMs, socket, tick } = yield* makeLink
    tick(3, 50)
    assert.strictEqual(silentMs(), 150)
    socket.push(Buffer.of(0))
    tick(1, 50)
    assert.strictEqual(silentMs(), 50)
    connection.destroy("the test has ended it")
    assert.strictEqual(silentMs(), Infinity)
  }))

it.live("a peer counts as short of CPU time while it announces the slowest pace", () =>
  Effect.gen(function*() {
    const { connection, isStarved } = yield* makeLink
    const seen = [[], [3], [1]].map((body) => {
      connection.pings.takePing(Uint8Array.from(body))
      return isStarved()
    })
    assert.deepStrictEqual(seen, [false, true, false])
  }))

it.live("a connection that replaces a link is reported, although nobody has seen that link close", () =>
  Effect.gen(function*() {
    const { links } = yield* makeLinks({ trust: "members" })
    yield* Effect.addFinalizer(() => Effect.sync(() => links.close()))
    const member = memberAt("n2", "10.0.0.2:7000")
    links.setMembership(TransportStation.membershipOf(member))
    const events: Array<string> = []
    links.onLinkClosed = (peer) => void events.push(`closed ${peer}`)
    links.onLinkOpened = (peer) => void events.push(`opened ${peer}`)
    for (let i = 0; i < 2; i++) links.adopt(connectionOf(member, links, new Socket()))
    assert.deepStrictEqual(events, ["opened n2", "opened n2"])
  }))
