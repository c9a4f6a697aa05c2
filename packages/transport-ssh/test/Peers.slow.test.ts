import { type Address, encodeMessage, firstCallId, type Membership } from "@distkv/core"
import { TransportStation } from "@distkv/simulator/internal"
import { Keys } from "@distkv/transport-ssh"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as fs from "node:fs"
import * as path from "node:path"
import ssh2 from "ssh2"
import { encodeHello } from "../src/wire/Hello.ts"
import { algorithms, frameKind, maxFrameBytes } from "../src/wire/SshWire.ts"
import { connected } from "./support/connected.ts"
import { makeRsaPem, temporaryDirectory } from "./support/keys.ts"
import { makeAlone, makeNode, makePair } from "./support/nodes.ts"
import {
  authenticate,
  frame,
  helloOf,
  listenOn,
  makeClosingServer,
  makeKey,
  openChannel,
  peer,
  portOf,
  sayInProtocol,
  settled,
  type TestKey
} from "./support/raw.ts"

const { append, clusterA, clusterB, connect, identityOf, joinOf, memberOf, membershipOf, say, start, until, vote } =
  TransportStation

/** A node `n5` in a cluster with one other member, `name`, which the test plays with `key`. */
const makeHost = Effect.fnUntraced(function*(name: string, options: Parameters<typeof makeAlone>[0] = {}) {
  const node = yield* makeAlone(options)
  const key = makeKey()
  yield* Keys.authorize(node.dir, key.publicKey)
  const station = yield* start(node.transport, identityOf("n5", clusterA))
  const { address } = yield* makeClosingServer
  station.open.setMembership(membershipOf(memberOf(station), playedMember(name, key, address)))
  return { node, station, key, address, port: portOf(station.open.address) }
})

/** A member that the test plays. Its address leads to a server that closes all connections. */
const playedMember = (name: string, { publicKey }: TestKey, address: Address): Membership["members"][number] => ({
  id: name as never,
  incarnation: null,
  publicKey,
  address,
  http: null,
  standing: "voter"
})

const message = (number: number): Buffer => frame(frameKind.message, encodeMessage(vote(number)))

describe("keys on both sides", () => {
  // scenario: M14
  // fails-with: any-key-for-any-member, checks-no-host-key
  it.live("a host with another key than the member's is rejected, even if that key is trusted (A01)", () =>
    Effect.gen(function*() {
      const [node, third] = yield* makePair()
      const member = makeKey()
      yield* Keys.authorize(node.dir, member.publicKey)
      const one = yield* start(node.transport, identityOf("n1", clusterA))
      const trustedHost = yield* start(third.transport, identityOf("n2", clusterA))
      const impostor = new ssh2.Server({ hostKeys: [makeKey().pem], algorithms })
      let authenticated = 0
      impostor.on("connection", (connection) => {
        connection.on("error", () => undefined)
        connection.on("authentication", (context) => {
          authenticated++
          context.accept()
        })
      })
      const port = yield* Effect.acquireRelease(listenOn(impostor), () => Effect.sync(() => impostor.close()))
      const wrong = { ...memberOf(trustedHost), publicKey: member.publicKey }
      for (const address of [`127.0.0.1:${port}` as Address, trustedHost.open.address]) {
        const before = node.ssh.stats().dials
        one.open.setMembership(membershipOf(memberOf(one), { ...wrong, address }))
        yield* settled(() => node.ssh.stats().dials >= before + 3)
        assert.isAtLeast(node.ssh.stats().dials, before + 3)
        assert.isFalse(connected(one))
      }
      assert.strictEqual(authenticated, 0)
      assert.isTrue(node.logged.some((line) => line.includes("is not in this node's")), node.logged.join("\n"))
      assert.isTrue(node.logged.some((line) => line.includes("which is not the key of n2")), node.logged.join("\n"))
    }))

  // fails-with: any-name-for-a-key
  it.live("a member's key under another member's name is disconnected before any message is accepted (A03)", () =>
    Effect.gen(function*() {
      const { address, key, node, port, station } = yield* makeHost("n2")
      const other = makeKey()
      station.open.setMembership(
        membershipOf(memberOf(station), playedMember("n2", key, address), playedMember("n3", other, address))
      )
      const pretender = yield* peer(port, key, helloOf("n3", { clusterId: clusterA }))
      pretender.raft.write(message(1))
      yield* settled(() => pretender.closed())
      assert.isTrue(pretender.closed())
      assert.deepStrictEqual(station.heard, [])
      assert.strictEqual(node.ssh.stats().refusedPeers, 1)
      const honest = yield* peer(port, key, helloOf("n2", { clusterId: clusterA }))
      honest.raft.write(message(2))
      yield* until("the real member's message arrives", () => station.heard.length === 1)
      assert.deepStrictEqual(station.heard.map(({ from, message }) => [from, message]), [["n2", vote(2)]])
      yield* Effect.sync(() => honest.client.end())
    }))

  it.live("a peer that changes its id, incarnation, run or cluster during a connection is disconnected", () =>
    Effect.gen(function*() {
      const { key, node, port, station } = yield* makeHost("n2")
      const first = helloOf("n2", { clusterId: clusterA })
      const seconds = [
        { ...first, nodeId: "n3" as never },
        { ...first, incarnation: "f".repeat(32) as never },
        { ...first, clusterId: clusterB },
        { ...first, clusterId: null },
        { ...first, run: "0123456789abcdef" }
      ]
      for (const second of seconds) {
        const changing = yield* peer(port, key, first)
        changing.raft.write(frame(frameKind.hello, encodeHello(second)))
        changing.raft.write(message(1))
        yield* settled(() => changing.closed())
        assert.isTrue(changing.closed(), second.nodeId)
      }
      assert.deepStrictEqual(station.heard, [])
      assert.isAtLeast(node.ssh.stats().malformedFrames, seconds.length)
    }))

  it.live("an id_rsa as the Go library wrote it works in both directions", () =>
    Effect.gen(function*() {
      const [dir, otherDir] = [yield* temporaryDirectory, yield* temporaryDirectory]
      fs.writeFileSync(path.join(dir, "id_rsa"), makeRsaPem(2048), { mode: 0o600 })
      const [near, far] = [yield* makeNode(dir), yield* makeNode(otherDir)]
      assert.strictEqual(near.key.type, "ssh-rsa")
      yield* Keys.authorize(dir, far.key.line)
      yield* Keys.authorize(otherDir, near.key.line)
      const one = yield* start(near.transport, identityOf("n1", clusterA))
      const other = yield* start(far.transport, identityOf("n2", clusterA))
      yield* connect(one, other)
      yield* Effect.forkScoped(one.open.call(other.open.address, joinOf(one), 5000))
      yield* Effect.forkScoped(other.open.call(one.open.address, joinOf(other), 5000))
      yield* settled(() => one.heard.length > 0 && other.heard.length > 0)
      assert.deepStrictEqual([one.heard.length, other.heard.length], [1, 1])
    }))

  it.live("a failed call says which key must be added to which file", () =>
    Effect.gen(function*() {
      const [near, far] = [yield* makeAlone(), yield* makeAlone()]
      const one = yield* start(near.transport, identityOf("n1", null))
      const other = yield* start(far.transport, identityOf("n2", null))
      const ask = Effect.flip(one.open.call(other.open.address, joinOf(one), 3000))
      const unknownHost = yield* ask
      assert.strictEqual(unknownHost._tag, "NoLeader")
      assert.include(unknownHost.message, far.key.fingerprint)
      assert.include(unknownHost.message, path.join(near.dir, "authorized.keys"))
      yield* Keys.authorize(near.dir, far.key.line)
      const unknownHere = yield* ask
      assert.include(unknownHere.message, near.key.line)
      yield* Keys.authorize(far.dir, near.key.line)
      yield* Effect.forkScoped(one.open.call(other.open.address, joinOf(one), 5000))
      yield* settled(() => other.heard.length > 0)
      assert.strictEqual(other.heard.length, 1)
      const itself = yield* Effect.flip(one.open.call(one.open.address, joinOf(one), 3000))
      assert.include(itself.message, "this node itself")
    }))

  it.live("a call is answered even if the called node joins a cluster in the meantime", () =>
    Effect.gen(function*() {
      const [near, far] = yield* makePair()
      const one = yield* start(near.transport, identityOf("n1", clusterA))
      const other = yield* start(far.transport, identityOf("n2", null))
      other.answer = ({ from, message }) => {
        if (message._tag !== "AdminRequest") return
        other.open.setClusterId(clusterA)
        say(other, from, { _tag: "AdminReply", id: message.id, result: { _tag: "NotLeader" } })
      }
      assert.deepStrictEqual(yield* one.open.call(other.open.address, joinOf(one), 5000), { _tag: "NotLeader" })
    }))
})

describe("peers that violate the protocol", () => {
  // fails-with: frames-of-any-length, hears-before-the-hello
  it.live(
    "frames that are too long, empty, unknown, early or malformed close the connection and do nothing else (A10)",
    () =>
      Effect.gen(function*() {
        const { key, node, port, station } = yield* makeHost("n2")
        const hello = helloOf("n2", { clusterId: clusterA })
        const length = (value: number) => {
          const bytes = Buffer.alloc(4)
          bytes.writeUInt32BE(value)
          return bytes
        }
        const unknown = Buffer.from(encodeMessage(vote(1)))
        unknown[0] = 200
        const hostile: ReadonlyArray<Buffer> = [
          length(maxFrameBytes + 1),
          length(2 ** 32 - 1),
          length(2 ** 31),
          length(0),
          frame(77, Buffer.alloc(3)),
          frame(frameKind.message, Buffer.alloc(0)),
          frame(frameKind.message, unknown),
          frame(frameKind.message, encodeMessage(vote(1)).subarray(0, 5)),
          frame(frameKind.message, Buffer.concat([encodeMessage(vote(1)), Buffer.from([0])])),
          frame(frameKind.message, encodeMessage({ _tag: "ReadIndexReply", id: 1, index: null })),
          frame(frameKind.hello, Buffer.from("hello"))
        ]
        for (const bytes of hostile) {
          const attacker = yield* peer(port, key, hello)
          attacker.raft.write(bytes)
          attacker.raft.write(message(9))
          yield* settled(() => attacker.closed())
          assert.isTrue(attacker.closed(), bytes.toString("hex").slice(0, 40))
        }
        assert.strictEqual(node.ssh.stats().malformedFrames, hostile.length)
        assert.deepStrictEqual(station.heard, [])
        const early = yield* authenticate(port, key)
        const lane = yield* openChannel(early.client, "raft")
        lane.write(message(1))
        yield* settled(() => early.closed())
        assert.isTrue(early.closed())
        yield* until("the early frame is counted", () => node.ssh.stats().malformedFrames === hostile.length + 1)
        const honest = yield* peer(port, key, hello)
        honest.raft.write(message(3))
        yield* until("its message arrives", () => station.heard.length === 1)
      }),
    20_000
  )

  it.live("a peer of a version before 0.9.0 is refused with the way to upgrade, and breaks no protocol", () =>
    Effect.gen(function*() {
      const { key, node, port } = yield* makeHost("n2")
      const older = yield* peer(port, key, helloOf("n2", { clusterId: clusterA, level: 4 }))
      yield* settled(() => older.closed())
      assert.isTrue(older.closed())
      assert.isTrue(node.logged.some((line) => /refused n2.*before 0\.9\.0.*Upgrade all members/.test(line)))
      assert.strictEqual(node.ssh.stats().malformedFrames, 0)
    }))

  it.live("a peer without a common wire version is refused with the reason", () =>
    Effect.gen(function*() {
      const { key, node, port } = yield* makeHost("n2")
      const hello = helloOf("n2", { clusterId: clusterA })
      for (const bad of [{ ...hello, lowest: 2, highest: 7 }, { ...hello, lowest: 0, highest: 0 }]) {
        const newer = yield* peer(port, key, bad)
        yield* settled(() => newer.closed())
        assert.isTrue(newer.closed())
      }
      assert.isTrue(node.logged.some((line) => line.includes("wire versions 2 to 7")))
      const wide = yield* peer(port, key, { ...hello, lowest: 0, highest: 9, features: 2n ** 63n })
      wide.raft.write(message(1))
      yield* settled(() => node.ssh.stats().malformedFrames > 2 || wide.received() > 0)
      assert.isFalse(wide.closed())
    }))

  // fails-with: second-lanes
  it.live(
    "shells, commands, sftp, forwarding and second lanes are refused, and the link continues to work (A16)",
    () =>
      Effect.gen(function*() {
        const { key, node, port, station } = yield* makeHost("n2")
        const busy = yield* peer(port, key, helloOf("n2", { clusterId: clusterA }))
        const { client } = busy
        const outside = yield* makeClosingServer
        const local = path.join(yield* temporaryDirectory, "socket")
        const refusedBy = (ask: (done: (error: Error | undefined) => void) => void) =>
          Effect.callback<boolean>((resume) => ask((error) => resume(Effect.succeed(error !== undefined))))
        assert.isTrue(yield* refusedBy((done) => client.exec("id", done)))
        assert.isTrue(yield* refusedBy((done) => client.shell(done)))
        assert.isTrue(yield* refusedBy((done) => client.sftp(done)))
        assert.isTrue(yield* refusedBy((done) => client.forwardOut("raft", 0, "127.0.0.1", outside.port, done)))
        assert.isTrue(yield* refusedBy((done) => client.forwardOut("raft", 0, "bulk", 2, done)))
        assert.isTrue(yield* refusedBy((done) => client.forwardOut("raft", 0, "raft", 2, done)))
        assert.isTrue(yield* refusedBy((done) => client.forwardIn("127.0.0.1", 0, done)))
        assert.isTrue(yield* refusedBy((done) => client.openssh_forwardOutStreamLocal(local, done)))
        assert.isTrue((yield* Effect.exit(openChannel(client, "raft")))._tag === "Failure")
        const many = 10_000
        yield* Effect.forEach(
          Array.from({ length: many }, (_, i) => i),
          (i) =>
            Effect.map(
              refusedBy((done) => client.forwardOut("raft", 0, "elsewhere", i, done)),
              (refused) => assert.isTrue(refused)
            ),
          { concurrency: 100, discard: true }
        )
        assert.isAtLeast(node.ssh.stats().refusedChannels, many)
        assert.strictEqual(outside.connections(), 0)
        busy.raft.write(message(4))
        yield* until("the link still works", () => station.heard.length === 1)
      }),
    30_000
  )

  it.live("a peer that sends a call over its link, or accepts only empty packets, is disconnected", () =>
    Effect.gen(function*() {
      const { key, node, port, station } = yield* makeHost("n2")
      const hello = helloOf("n2", { clusterId: clusterA })
      const caller = yield* peer(port, key, hello)
      const command = { _tag: "Transfer", to: null } as const
      for (const id of [firstCallId - 1, firstCallId]) {
        const request = encodeMessage({ _tag: "AdminRequest", id, hops: 1, remainingMs: 9, command })
        caller.control.write(frame(frameKind.message, request))
      }
      yield* settled(() => caller.closed())
      assert.isTrue(caller.closed())
      assert.strictEqual(station.heard.length, 1)
      const tiny = yield* authenticate(port, key)
      const target = { srcIP: "raft", srcPort: 0, dstIP: "raft", dstPort: 1 }
      sayInProtocol(tiny.client, "directTcpip", 7, 1024 * 1024, 1, target)
      yield* settled(() => tiny.closed())
      assert.isTrue(tiny.closed())
      yield* settled(() => node.ssh.stats().connections === 0)
      assert.strictEqual(node.ssh.stats().connections, 0)
    }))

  // fails-with: queues-without-end
  it.live(
    "a peer that never reads fills only its own buffer and does not delay others (A17)",
    () =>
      Effect.gen(function*() {
        const { address, key, node, port, station } = yield* makeHost("n2", { sendBufferBytes: 8 * 1024 * 1024 })
        const second = makeKey()
        yield* Keys.authorize(node.dir, second.publicKey)
        station.open.setMembership(
          membershipOf(memberOf(station), playedMember("n2", key, address), playedMember("n3", second, address))
        )
        const silent = yield* peer(port, key, helloOf("n2", { clusterId: clusterA }))
        const active = yield* peer(port, second, helloOf("n3", { clusterId: clusterA }))
        yield* until("both are connected", () => connected(station))
        silent.raft.pause()
        const alive = setInterval(() => {
          for (const one of [silent, active]) one.raft.write(frame(frameKind.ping, Buffer.alloc(0)))
        }, 40)
        yield* Effect.addFinalizer(() => Effect.sync(() => clearInterval(alive)))
        const large = append(500_000)
        let sent = 0
        for (let turn = 0; turn < 400 && say(station, station.open.links()[0]?.id ?? station.id, large); turn++) {
          sent++
          yield* Effect.sleep(1)
        }
        assert.isBelow(sent * 0.5, 20, "too many megabytes were queued for a peer that never reads")
        assert.isAtLeast(station.open.traffic()[0]?.droppedMessages ?? 0, 1)
        const before = active.received()
        assert.isTrue(say(station, station.open.links()[1]?.id ?? station.id, large))
        yield* until("the other peer receives the message", () => active.received() - before > 500_000)
        assert.isTrue(connected(station))
        silent.raft.resume()
        yield* until("there is room again", () => say(station, station.open.links()[0]?.id ?? station.id, vote(1)))
      }),
    20_000
  )

  it.live("a peer can open only a limited number of connections", () =>
    Effect.gen(function*() {
      const { key, node, port } = yield* makeHost("n2", { handshakesPerSecond: 1000 })
      const crowd = yield* Effect.forEach(Array.from({ length: 24 }), () => authenticate(port, key))
      yield* settled(() => crowd.filter((one) => one.closed()).length >= 8)
      assert.strictEqual(crowd.filter((one) => one.closed()).length, 8)
      assert.strictEqual(node.ssh.stats().refusedPeers, 8)
    }))

  it.live("an authenticated peer that never identifies itself is disconnected after the grace period", () =>
    Effect.gen(function*() {
      const { key, port } = yield* makeHost("n2", { loginGrace: 200 })
      const mute = yield* authenticate(port, key)
      yield* openChannel(mute.client, "raft")
      yield* settled(() => mute.closed())
      assert.isTrue(mute.closed())
    }))
})
