import { type Address, type ClusterId, encodeMessage } from "@distkv/core"
import { TransportStation } from "@distkv/simulator/internal"
import { SshTransport, type SshTransportOptions } from "@distkv/transport-ssh"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import * as fs from "node:fs"
import * as path from "node:path"
import { temporaryDirectory } from "./support/keys.ts"
import { makeAlone, makePair, type SshNode } from "./support/nodes.ts"
import { makeWire, portOf } from "./support/raw.ts"

const { append, clusterA, connect, identityOf, memberOf, membershipOf, say, start, until, vote } = TransportStation
type Station = TransportStation.Station

type Options = Omit<SshTransportOptions, "dataDir">

const connected = (station: Station) => station.open.links().every((link) => link.connected)

const stationsOf = Effect.fnUntraced(function*(near: SshNode, far: SshNode) {
  const one = yield* start(near.transport, identityOf("n1", clusterA))
  const other = yield* start(far.transport, identityOf("n2", clusterA))
  return [one, other] as const
})

/** Two connected nodes whose connections go through proxies of the test. */
const makeWired = Effect.fnUntraced(function*(options: Options = {}) {
  const [near, far] = yield* makePair(options)
  const [one, other] = yield* stationsOf(near, far)
  const wires = yield* Effect.forEach([one, other], (station) => makeWire(() => portOf(station.open.address)))
  const members = [one, other].map((station, i) => ({
    ...memberOf(station),
    address: `127.0.0.1:${wires[i]?.port ?? 0}` as Address
  }))
  for (const station of [one, other]) station.open.setMembership(membershipOf(...members))
  yield* until("both are connected", () => connected(one) && connected(other))
  return { near, far, one, other, wires }
})

/** Checks that messages arrive in both directions. */
const isOneLink = Effect.fnUntraced(function*(one: Station, other: Station) {
  one.heard.length = 0
  other.heard.length = 0
  yield* until("messages arrive in both directions", () => {
    say(one, other, vote(1))
    say(other, one, vote(2))
    return one.heard.length > 0 && other.heard.length > 0
  })
  assert.isTrue(connected(one) && connected(other))
})

describe("links", () => {
  it.live("one connection remains if both sides dial at the same time, and both use it", () =>
    Effect.gen(function*() {
      let superseded = 0
      for (let round = 0; round < 40 && superseded === 0; round++) {
        superseded += yield* Effect.scoped(Effect.gen(function*() {
          // With a heartbeat of 1 ms, both sides dial within a few milliseconds.
          const [near, far] = yield* makePair({ heartbeat: 1 })
          const [one, other] = yield* stationsOf(near, far)
          const membership = membershipOf(memberOf(one), memberOf(other))
          other.open.setMembership(membership)
          one.open.setMembership(membership)
          yield* until("both are connected", () => connected(one) && connected(other))
          yield* isOneLink(one, other)
          const left = () => [near.ssh.stats().connections, far.ssh.stats().connections]
          yield* until("one connection is left", () => left().join() === "1,1")
          yield* isOneLink(one, other)
          return near.ssh.stats().superseded + far.ssh.stats().superseded
        }))
      }
      assert.isAtLeast(superseded, 1, "no round led to two connections")
    }), 30_000)

  it.live.each([0, 1])("only the other side is told when side %i closes its link", (closing) =>
    Effect.gen(function*() {
      const reports: Array<string> = []
      const listen = (node: SshNode): SshNode => ({
        ...node,
        transport: {
          ...node.transport,
          open: (identity, receive) =>
            node.transport.open(identity, receive, undefined, (peer) => void reports.push(peer))
        }
      })
      // The second side would dial only after two heartbeats, so no connection is replaced.
      const [near, far] = yield* makePair({ electionTimeout: 60_000, heartbeat: 10_000 })
      const stations = yield* stationsOf(listen(near), listen(far))
      yield* connect(...stations)
      yield* stations[closing]!.close
      yield* until("the report", () => reports.length > 0)
      assert.deepStrictEqual(reports, [stations[closing]!.id])
    }))

  it.live("a lost connection is restored automatically", () =>
    Effect.gen(function*() {
      const { one, other, wires } = yield* makeWired()
      for (let round = 0; round < 4; round++) {
        for (const wire of wires) wire.cut()
        yield* until("both notice", () => !connected(one) && !connected(other))
        yield* until("both are connected again", () => connected(one) && connected(other))
        yield* isOneLink(one, other)
      }
    }), 20_000)

  // fails-with: keeps-lost-connections
  it.live(
    "a flipped bit on the wire closes the connection, and no altered message arrives (A18)",
    () =>
      Effect.gen(function*() {
        const { one, other, wires } = yield* makeWired()
        const sent = new Set(Array.from({ length: 400 }, (_, number) => JSON.stringify(vote(number))))
        for (let round = 0; round < 5; round++) {
          yield* until("they are connected", () => connected(one) && connected(other))
          const before = new Set([...one.heard, ...other.heard])
          for (const wire of wires) wire.garble(1)
          for (let number = round * 80; number < (round + 1) * 80; number++) {
            say(one, other, vote(number))
            say(other, one, vote(number))
          }
          yield* until("the link ends", () => !connected(one) || !connected(other))
          for (const { message } of [...one.heard, ...other.heard].filter((envelope) => !before.has(envelope))) {
            assert.isTrue(sent.has(JSON.stringify(message)), JSON.stringify(message))
          }
        }
        yield* until("they are connected again", () => connected(one) && connected(other))
        yield* isOneLink(one, other)
      }),
    30_000
  )

  it.live(
    "both sides close a link on which nothing arrives",
    () =>
      Effect.gen(function*() {
        const { far, near, one, other, wires } = yield* makeWired({ electionTimeout: 500, heartbeat: 100 })
        for (const wire of wires) wire.hold()
        yield* until("both notice", () => !connected(one) && !connected(other))
        assert.isAtLeast(near.ssh.stats().silentPeers + far.ssh.stats().silentPeers, 2)
        for (const wire of wires) {
          wire.cut()
          wire.release()
        }
        yield* until("both are connected again", () => connected(one) && connected(other))
        yield* isOneLink(one, other)
      }),
    20_000
  )

  it.live("pings keep idle links open", () =>
    Effect.gen(function*() {
      const { far, near, one, other, wires } = yield* makeWired()
      const pings = () => wires.reduce((sum, wire) => sum + wire.chunks(), 0)
      const before = pings()
      yield* until("each side has sent pings for several election timeouts", () => pings() - before >= 40)
      assert.isTrue(connected(one) && connected(other))
      assert.strictEqual(near.ssh.stats().silentPeers + far.ssh.stats().silentPeers, 0)
      assert.isAtMost(near.ssh.stats().accepted + far.ssh.stats().accepted, 2)
    }))

  it.live("another process of a peer, which may be a clone, gets the link only once the old one has ended", () =>
    Effect.gen(function*() {
      const [near, far] = yield* makePair({ electionTimeout: 60_000, heartbeat: 60 })
      const [one, other] = yield* stationsOf(near, far)
      yield* connect(one, other)
      const back = yield* start(far.transport, identityOf("n2", clusterA))
      const before = near.ssh.stats().superseded
      back.open.setMembership(membershipOf(memberOf(one), memberOf(back)))
      yield* until("the clone has tried", () => near.ssh.stats().superseded >= before + 3)
      say(one, other, vote(7))
      yield* until("the message arrives", () => other.heard.length + back.heard.length > 0)
      assert.isEmpty(back.heard)
      yield* other.close
      yield* until("the new process receives a message", () => say(one, back, vote(8)) && back.heard.length > 0)
    }))

  it.live("all messages of one turn are sent in one packet per lane", () =>
    Effect.gen(function*() {
      const { one, other, wires } = yield* makeWired({ heartbeat: 10_000, electionTimeout: 60_000 })
      say(one, other, vote(0))
      yield* until("the first arrived", () => other.heard.length === 1)
      const passed = () => wires.reduce((sum, wire) => sum + wire.bytes(), 0)
      const before = passed()
      for (let i = 0; i < 100; i++) one.open.send(other.id, vote(i))
      one.open.flush()
      yield* until("all arrived", () => other.heard.length === 101)
      const frames = 100 * (5 + encodeMessage(vote(1)).length)
      // A packet has an overhead of about forty bytes.
      assert.isAtMost(passed() - before, frames + 200)
    }))

  // fails-with: keeps-its-session-keys
  it.live(
    "session keys are renewed under load, without lost or reordered messages (A15)",
    () =>
      Effect.gen(function*() {
        const [near, far] = yield* makePair({ rekeyBytes: 1024 * 1024 })
        const [one, other] = yield* stationsOf(near, far)
        yield* connect(one, other)
        // If both have dialled, the connection that gives way loses its messages.
        const isSingle = ({ ssh }: SshNode) => ssh.stats().connections === 1 && ssh.stats().unauthenticated === 0
        yield* until("one connection is left", () => isSingle(near) && isSingle(far))
        const terms = (station: Station) =>
          station.heard.flatMap(({ message }) => message._tag === "VoteRequest" ? [message.term] : [])
        const rounds = 60
        for (let i = 0; i < rounds; i++) {
          for (const [from, to] of [[one, other], [other, one]] as const) {
            assert.isTrue(from.open.send(to.id, vote(i)))
            assert.isTrue(from.open.send(to.id, append(300_000)))
            from.open.flush()
          }
          yield* until("the peer keeps up", () => Math.min(one.heard.length, other.heard.length) >= 2 * (i - 8))
          // Keys are renewed at a tick, and a fast machine would be done within a few.
          if (i % 20 !== 19) continue
          yield* until("keys are renewed", () => near.ssh.stats().rekeyed + far.ssh.stats().rekeyed > i / 20)
        }
        yield* until("all arrived", () => one.heard.length === 2 * rounds && other.heard.length === 2 * rounds)
        const expected = Array.from({ length: rounds }, (_, i) => i)
        assert.deepStrictEqual([terms(one), terms(other)], [expected, expected] as never)
        assert.isAtLeast(near.ssh.stats().rekeyed + far.ssh.stats().rekeyed, 3)
        assert.isTrue(connected(one) && connected(other))
      }),
    30_000
  )

  it.live("a node that joins a cluster announces it on its existing connection", () =>
    Effect.gen(function*() {
      // The second node dials too if the first one's handshake takes two heartbeats.
      const [near, far] = yield* makePair({ heartbeat: 10_000, electionTimeout: 60_000 })
      const one = yield* start(near.transport, identityOf("n1", clusterA))
      const fresh = yield* start(far.transport, identityOf("n2", null))
      yield* connect(one, fresh)
      const clusters = () => one.heard.map(({ clusterId }): ClusterId | null => clusterId)
      say(fresh, one, vote(1))
      yield* until("the first message arrives", () => one.heard.length === 1)
      fresh.open.setClusterId(clusterA)
      say(fresh, one, vote(2))
      yield* until("the second message arrives", () => one.heard.length === 2)
      assert.deepStrictEqual(clusters(), [null, clusterA])
      assert.strictEqual(near.ssh.stats().accepted + far.ssh.stats().accepted, 1)
    }))
})

describe("starting", () => {
  const failure = (options: SshTransportOptions) =>
    Effect.flip(Effect.scoped(Layer.build(SshTransport.layer(options)))).pipe(
      Effect.map((error) => `${error._tag}: ${error.message}`)
    )

  it.live("refuses invalid settings, and names them", () =>
    Effect.gen(function*() {
      const dataDir = yield* temporaryDirectory
      const bad: ReadonlyArray<readonly [Options, string]> = [
        [{ host: "0.0.0.0" }, "advertise"],
        [{ host: "::" }, "advertise"],
        [{ host: "0.0.0.0", advertise: "0.0.0.0:12000" }, "wildcard"],
        [{ advertise: "nowhere" }, "HOST:PORT"],
        [{ port: 70_000 }, "port must be"],
        [{ electionTimeout: 100, heartbeat: 60 }, "three times heartbeat"],
        [{ heartbeat: 0 }, "heartbeat"],
        [{ maxAuthTries: 0 }, "maxAuthTries"],
        [{ sendBufferBytes: 10 }, "sendBufferBytes"],
        [{ keyPollInterval: "Infinity" }, "keyPollInterval"]
      ]
      for (const [options, word] of bad) {
        const error = yield* failure({ dataDir, ...options })
        assert.include(error, "InvalidRequest")
        assert.include(error, word)
      }
    }))

  it.live("fails with the reason if the trusted keys are unreadable", () =>
    Effect.gen(function*() {
      const dataDir = yield* temporaryDirectory
      const node = yield* makeAlone()
      fs.cpSync(node.dir, dataDir, { recursive: true })
      fs.rmSync(path.join(dataDir, "authorized.keys"))
      fs.mkdirSync(path.join(dataDir, "authorized.keys"))
      assert.include(yield* failure({ dataDir }), "StorageFailed")
    }))

  it.live("reuses a random port if it is free, and otherwise chooses another; a configured port must be free", () =>
    Effect.gen(function*() {
      const [near, far] = yield* makePair()
      const one = yield* start(near.transport, identityOf("n1", null))
      const port = portOf(one.open.address)
      const other = yield* start(far.transport, identityOf("n2", null, port))
      assert.notStrictEqual(other.open.address, one.open.address)
      assert.isTrue(far.logged.some((line) => line.includes("in use")))
      yield* one.close
      yield* other.close
      const again = yield* start(far.transport, identityOf("n2", null, port))
      assert.strictEqual(portOf(again.open.address), port)
      const configured = yield* makeAlone({ port })
      const error = yield* Effect.flip(start(configured.transport, identityOf("n3", null)))
      assert.include(error.message, `port ${port}`)
    }))

  it.live("the advertised address gets the port on which the node listens", () =>
    Effect.gen(function*() {
      const node = yield* makeAlone({ advertise: "localhost:0" })
      const station = yield* start(node.transport, identityOf("n1", null))
      assert.match(station.open.address, /^localhost:[1-9]\d*$/)
    }))
})
