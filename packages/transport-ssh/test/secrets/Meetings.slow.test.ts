/** Meetings at discovered addresses, whatever listens there, and the addresses of a name. */
import type { Address } from "@distkv/core"
import { TransportStation } from "@distkv/simulator/internal"
import { Keys } from "@distkv/transport-ssh"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { createServer, type Socket } from "node:net"
import { networkInterfaces } from "node:os"
import type { Connection, ServerChannel } from "ssh2"
import { Resolver, selectAddresses } from "../../src/meetings/Resolver.ts"
import { connected } from "../support/connected.ts"
import { draws, listenOn, makeClosingServer, makeHost, makeKey, settled } from "../support/raw.ts"
import { makeReplica, secret } from "../support/replicas.ts"

const { memberOf, membershipOf, until } = TransportStation

const hasIpv6 = Object.values(networkInterfaces()).flat().some((one) => one?.address === "::1")

const count = (kind: "TCPSocketWrap" | "Timeout"): number =>
  process.getActiveResourcesInfo().filter((one) => one === kind).length

/** The address of a server that does not speak SSH. It closes a socket only after the dialer has. */
const makeServer = Effect.fnUntraced(function*(serve: (socket: Socket) => void) {
  const server = createServer((socket) => serve(socket.on("error", () => undefined).resume()))
  return `127.0.0.1:${yield* Effect.acquireRelease(listenOn(server), () => Effect.sync(() => server.close()))}`
})

const times = 5

/** Fails to meet an address several times at once, and checks that no socket or timer remains. Returns a reason. */
const failCleanly = Effect.fnUntraced(function*(meet: Effect.Effect<unknown, string>) {
  yield* settled(() => count("TCPSocketWrap") === 0)
  const timers = count("Timeout")
  const [reason] = yield* Effect.all(Array.from({ length: times }, () => Effect.flip(meet)), { concurrency: times })
  yield* settled(() => count("TCPSocketWrap") === 0)
  assert.strictEqual(count("TCPSocketWrap"), 0)
  assert.isBelow(count("Timeout"), timers + times - 2, "the timers of this test and of the node vary by two")
  return reason
})

/** A trusted host that lets the replica in, and then passes its connection to `serve`. */
const makeTrustedHost = Effect.fnUntraced(function*(dir: string, serve: (connection: Connection) => void) {
  const key = makeKey()
  yield* Keys.authorize(dir, key.publicKey)
  const port = yield* makeHost(
    key,
    (connection) => serve(connection.on("authentication", (context) => context.accept()))
  )
  return `127.0.0.1:${port}`
})

const onChannel = (serve: (channel: ServerChannel) => void) => (connection: Connection): void =>
  void connection.on("session", (accept) => accept().on("subsystem", (open) => serve(open().resume())))

describe("a meeting", () => {
  it.live("carries any text of up to 190 KiB", () =>
    Effect.gen(function*() {
      const [one, other] = [yield* makeReplica("n1", { secret }), yield* makeReplica("n2", { secret })]
      for (const text of ["", "two\nlines\0 ü 🗝", "x".repeat(190 * 1024)]) {
        assert.strictEqual((yield* one.meet(other.address, 20_000, text)).reply, `${one.publicKey}: ${text}`)
      }
      assert.include(yield* Effect.flip(one.meet(other.address, 20_000, "x".repeat(200 * 1024))), "without an answer")
      yield* until("no connection remains", () => count("TCPSocketWrap") + other.ssh.stats().connections === 0)
    }))

  // fails-with: meeting-keeps-its-timer
  it.live("with a server that is silent or sends garbage fails, and leaves nothing behind", () =>
    Effect.gen(function*() {
      const { meet } = yield* makeReplica("n1", { secret })
      const draw = draws(1)
      const noise = Buffer.from(Array.from({ length: 200_000 }, () => draw(256)))
      assert.include(yield* failCleanly(meet(yield* makeServer(() => undefined), 100)), "did not answer within 100 ms")
      const behaviours: ReadonlyArray<(socket: Socket) => void> = [
        (socket) => socket.resetAndDestroy(),
        (socket) => socket.end("HTTP/1.1 400 Bad Request\r\n\r\n"),
        (socket) => socket.write(noise),
        (socket) => socket.write(Buffer.concat([Buffer.from("SSH-2.0-x\r\n"), noise]))
      ]
      for (const serve of behaviours) assert.notInclude(yield* failCleanly(meet(yield* makeServer(serve))), "within")
    }))

  // fails-with: meeting-keeps-its-socket, meeting-lines-of-any-length
  it.live("with a trusted host that hangs, leaves or never ends its line fails, and leaves nothing behind", () =>
    Effect.gen(function*() {
      const { dir, meet } = yield* makeReplica("n1", { secret })
      const hung = yield* makeTrustedHost(dir, onChannel(() => undefined))
      assert.include(yield* failCleanly(meet(hung, 500)), "did not answer within 500 ms")
      const behaviours: ReadonlyArray<(connection: Connection) => void> = [
        (connection) => connection.on("session", () => Reflect.get(connection, "_sock").end()),
        onChannel((channel) => channel.end("half a line")),
        onChannel((channel) => channel.write(Buffer.alloc(300_000, "x")))
      ]
      for (const serve of behaviours) {
        assert.include(yield* failCleanly(meet(yield* makeTrustedHost(dir, serve))), "without an answer")
      }
    }))

  it.live("that is interrupted closes its connection", () =>
    Effect.gen(function*() {
      const [one, other] = [yield* makeReplica("n1", { secret }), yield* makeReplica("n2", { secret })]
      let asked = 0
      other.station.open.meetings?.answer(() => asked++)
      for (const address of [other.address, yield* makeServer(() => asked++)]) {
        asked = 0
        const meeting = yield* Effect.forkChild(one.meet(address))
        yield* until("it has arrived", () => asked === 1)
        yield* Fiber.interrupt(meeting)
        yield* until("no socket remains", () => count("TCPSocketWrap") === 0)
      }
    }))

  // fails-with: takes-silent-for-down
  it.live("tells a member whose address refuses connections from one that does not answer", () =>
    Effect.gen(function*() {
      const { station: one } = yield* makeReplica("n1", { secret, electionTimeout: 300 })
      const gone = yield* Effect.scoped(Effect.map(makeReplica("n2", { secret }), ({ station }) => memberOf(station)))
      const isDown = () => one.open.meetings?.isDown?.(gone.id)
      one.open.setMembership(membershipOf(memberOf(one), gone))
      yield* until("it is down", () => isDown() === true)
      const address = (yield* makeServer(() => undefined)) as Address
      one.open.setMembership(membershipOf(memberOf(one), { ...gone, address }))
      yield* until("it is only silent", () => isDown() === false)
    }))

  // fails-with: ignores-where-members-were-met
  it.live("tells where a member is now", () =>
    Effect.gen(function*() {
      const { station: one } = yield* makeReplica("n1", { secret })
      const { station: moved } = yield* makeReplica("n2", { secret })
      const { address, connections } = yield* makeClosingServer
      one.open.setMembership(membershipOf(memberOf(one), { ...memberOf(moved), address }))
      yield* until("the old address was tried", () => connections() > 0)
      one.open.meetings?.locate(moved.id, moved.open.address)
      yield* until("they are connected", () => connected(one))
    }))

  it.live("does not blame a member's old address once the member has connected from its new one", () =>
    Effect.gen(function*() {
      const { logged, station: one } = yield* makeReplica("n1", { secret })
      const { station: moved } = yield* makeReplica("n2", { secret })
      const attempts: Array<Socket> = []
      const address = (yield* makeServer((socket) => attempts.push(socket))) as Address
      const membership = membershipOf(memberOf(one), { ...memberOf(moved), address })
      one.open.setMembership(membership)
      yield* until("the old address is tried", () => attempts.length > 0)
      moved.open.setMembership(membership)
      yield* until("they are connected", () => connected(one))
      for (const socket of attempts) socket.destroy()
      yield* until("only the link remains", () => count("TCPSocketWrap") === 2)
      yield* Effect.sleep(100)
      assert.notInclude(logged.join("\n"), "cannot be reached")
    }))

  it.live.skipIf(!hasIpv6)(
    "gives a listener on all interfaces its address on the network in use",
    () =>
      Effect.gen(function*() {
        const [ipv4, both] = [
          yield* makeReplica("n1", { secret, host: "0.0.0.0" }),
          yield* makeReplica("n2", { secret, host: "::" })
        ]
        const overIpv6 = `[::1]:${both.port}`
        assert.strictEqual<unknown>((yield* ipv4.meet(both.address)).ownAddress, ipv4.address)
        assert.isNull((yield* ipv4.meet(overIpv6)).ownAddress)
        assert.strictEqual<unknown>((yield* both.meet(ipv4.address)).ownAddress, both.address)
        assert.strictEqual<unknown>((yield* both.meet(overIpv6)).ownAddress, overIpv6)
      })
  )
})

describe("the addresses of a peer", () => {
  it.live("are those of its name or its literal, with its port", () =>
    Effect.gen(function*() {
      const { resolve } = new Resolver("0.0.0.0")
      const found = yield* Effect.forEach(["localhost:7", "localhost:8", "127.0.0.2:7", "[::1]:7"], resolve, {
        concurrency: "unbounded"
      })
      assert.deepStrictEqual(found.flat(), ["127.0.0.1:7", "127.0.0.1:8", "127.0.0.2:7", "[::1]:7"] as Array<Address>)
      for (const peer of ["localhost", "localhost:0", "::1:7"]) {
        assert.include(yield* Effect.flip(resolve(peer)), "HOST:PORT")
      }
    }))

  it("are of the IP version on which this replica listens, if there are any", () => {
    const ipv6 = { address: "fd00::1", family: 6 }
    const found = [ipv6, ...["10.0.0.2", "10.0.0.1", "10.0.0.2"].map((address) => ({ address, family: 4 }))]
    assert.deepStrictEqual(selectAddresses(found, "0.0.0.0"), ["10.0.0.1", "10.0.0.2"])
    assert.deepStrictEqual(selectAddresses(found, "::"), ["10.0.0.1", "10.0.0.2", "fd00::1"])
    assert.deepStrictEqual(selectAddresses(found, "fd00::2"), ["fd00::1"])
    assert.deepStrictEqual(selectAddresses([ipv6], "0.0.0.0"), ["fd00::1"])
  })
})
