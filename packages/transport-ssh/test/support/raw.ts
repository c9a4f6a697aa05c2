/** Peers that use ssh2 or plain sockets directly, without the transport. */
import type { Address, PublicKey } from "@distkv/core"
import { ownLevel } from "@distkv/core/internal"
import { Effect, type Scope } from "effect"
import { randomBytes } from "node:crypto"
import { connect, createServer, type Server, type Socket } from "node:net"
import type { Duplex } from "node:stream"
import ssh2, { type ClientChannel, type ConnectConfig, type Connection } from "ssh2"
import { encodePublicKey } from "../../src/keys/AuthorizedKeys.ts"
import { makeEd25519 } from "../../src/keys/OpenSshKey.ts"
import { encodeHello, type Hello } from "../../src/wire/Hello.ts"
import { algorithms, controlSubsystem, frameKind, raftLane, sshUser } from "../../src/wire/SshWire.ts"

export const portOf = (address: Address | string): number => Number(address.split(":").at(-1))

/** The key of a peer that a test plays. */
export interface TestKey {
  readonly pem: string
  readonly publicKey: PublicKey
}

export const keyFrom = (pem: string): TestKey => {
  const parsed = ssh2.utils.parseKey(pem)
  if (parsed instanceof Error) throw parsed
  return { pem, publicKey: encodePublicKey(parsed.type, parsed.getPublicSSH()) }
}

export const makeKey = (): TestKey => keyFrom(makeEd25519("test"))

/** A TCP connection that is closed with the scope. `closed` becomes true when the other side closes it. */
export const plainSocket = Effect.fnUntraced(function*(
  port: number
): Effect.fn.Return<{ readonly socket: Socket; readonly closed: () => boolean }, never, Scope.Scope> {
  let closed = false
  const socket = yield* Effect.acquireRelease(
    Effect.sync(() => connect({ port, host: "127.0.0.1" })),
    (one) => Effect.sync(() => one.destroy())
  )
  socket.on("error", () => undefined)
  socket.on("close", () => (closed = true))
  socket.resume()
  return { socket, closed: () => closed }
})

export interface SshPeer {
  readonly client: ssh2.Client
  readonly socket: Socket
  /** True once the key was accepted. */
  readonly ready: () => boolean
  /** True once the connection is closed. */
  readonly closed: () => boolean
  /** Error messages of ssh2. */
  readonly errors: ReadonlyArray<string>
}

/** Starts an SSH connection without waiting for authentication. */
export const dialSsh = Effect.fnUntraced(function*(
  port: number,
  config: ConnectConfig
): Effect.fn.Return<SshPeer, never, Scope.Scope> {
  const { socket } = yield* plainSocket(port)
  socket.setNoDelay(true)
  const client = new ssh2.Client()
  const errors: Array<string> = []
  let ready = false
  let closed = false
  client.on("ready", () => (ready = true))
  client.on("error", (error) => errors.push(error.message))
  client.on("close", () => (closed = true))
  client.connect({ sock: socket, username: sshUser, algorithms, readyTimeout: 0, hostVerifier: () => true, ...config })
  return { client, socket, ready: () => ready, closed: () => closed, errors }
})

/** Connects and waits for authentication; dies if the key is refused. */
export const authenticate = Effect.fnUntraced(function*(port: number, key: TestKey) {
  const peer = yield* dialSsh(port, { privateKey: key.pem, authHandler: ["publickey"] })
  yield* settled(() => peer.ready() || peer.closed())
  return peer.ready() ? peer : yield* Effect.die(`refused: ${peer.errors.join(", ")}`)
})

/** Calls an internal method of ssh2's protocol, for messages without a public interface. */
export const sayInProtocol = (
  client: ssh2.Client | Connection,
  method: string,
  ...args: ReadonlyArray<unknown>
): void => {
  const protocol: unknown = Reflect.get(client, "_protocol")
  const say: unknown = typeof protocol === "object" && protocol !== null ? Reflect.get(protocol, method) : undefined
  if (typeof say !== "function") throw new Error(`ssh2's protocol has no ${method}`)
  Reflect.apply(say, protocol, args)
}

/** Sends a raw SSH message, beginning with its type. The key exchange must be complete. */
export const sayRaw = (client: ssh2.Client, payload: Uint8Array): void => {
  const protocol: unknown = Reflect.get(client, "_protocol")
  const cipher: unknown = typeof protocol === "object" && protocol !== null ? Reflect.get(protocol, "_cipher") : null
  if (typeof cipher !== "object" || cipher === null) throw new Error("ssh2 has no session keys")
  const packet: Buffer = Reflect.apply(Reflect.get(cipher, "allocPacket"), cipher, [payload.length])
  packet.set(payload, 5)
  Reflect.apply(Reflect.get(cipher, "encrypt"), cipher, [packet])
}

/** Waits for a condition, for at most ten seconds. The test must then assert it. */
export const settled = Effect.fnUntraced(function*(condition: () => boolean): Effect.fn.Return<void> {
  for (let look = 0; look < 5000 && !condition(); look++) yield* Effect.sleep(2)
})

/** A host that passes every connection to `serve`. Returns its port. */
export const makeHost = (
  key: TestKey,
  serve: (connection: Connection) => void
): Effect.Effect<number, never, Scope.Scope> =>
  Effect.gen(function*() {
    const sockets = new Set<Socket>()
    const server = new ssh2.Server({ hostKeys: [key.pem], algorithms })
    server.on("connection", (connection: Connection) => {
      connection.on("error", () => undefined)
      serve(connection)
    })
    const target = createServer({ noDelay: true }, (socket) => {
      sockets.add(socket)
      server.injectSocket(socket)
    })
    return yield* Effect.acquireRelease(listenOn(target), () =>
      Effect.sync(() => {
        for (const socket of sockets) socket.destroy()
        target.close()
      }))
  })

/** A server that closes every connection and counts them, for addresses that no node must reach or can use. */
export const makeClosingServer: Effect.Effect<
  { readonly port: number; readonly address: Address; readonly connections: () => number },
  never,
  Scope.Scope
> = Effect.gen(function*() {
  let connections = 0
  const server = createServer((socket) => {
    connections++
    socket.destroy()
  })
  const port = yield* Effect.acquireRelease(listenOn(server), () => Effect.sync(() => server.close()))
  return { port, address: `127.0.0.1:${port}` as Address, connections: () => connections }
})

/** Opens a channel. Fails with the reason if it is refused. */
export const openChannel = (client: ssh2.Client, lane: "raft" | "control"): Effect.Effect<ClientChannel, string> =>
  Effect.callback<ClientChannel, string>((resume) => {
    const done = (error: Error | undefined, channel: ClientChannel) =>
      resume(error === undefined ? Effect.succeed(channel) : Effect.fail(error.message))
    if (lane === "raft") client.forwardOut("raft", 0, raftLane.host, raftLane.port, done)
    else client.subsys(controlSubsystem, done)
  })

export const helloOf = (name: string, changes: Partial<Hello> = {}): Hello => ({
  lowest: 1,
  highest: 1,
  purpose: "link",
  features: 0n,
  level: ownLevel,
  run: randomBytes(8).toString("hex"),
  nodeId: name as Hello["nodeId"],
  incarnation: Buffer.from(name).toString("hex").padStart(32, "0").slice(-32) as Hello["incarnation"],
  clusterId: null,
  introduction: null,
  ...changes
})

/** Encodes a frame. */
export const frame = (kind: number, body: Uint8Array): Buffer => {
  const header = Buffer.alloc(5)
  header.writeUInt32BE(body.length + 1, 0)
  header[4] = kind
  return Buffer.concat([header, body])
}

export interface RawPeer extends SshPeer {
  readonly raft: Duplex
  readonly control: Duplex
  /** Number of bytes received on the raft lane. */
  readonly received: () => number
}

/** An authenticated peer that has opened both lanes and sent its hellos. The test does the rest. */
export const peer = Effect.fnUntraced(function*(port: number, key: TestKey, hello: Hello) {
  const peer = yield* authenticate(port, key)
  const raft = yield* openChannel(peer.client, "raft")
  const control = yield* openChannel(peer.client, "control")
  let received = 0
  for (const lane of [raft, control]) {
    lane.on("error", () => undefined)
    lane.on("data", (chunk: Buffer) => {
      if (lane === raft) received += chunk.length
    })
    lane.write(frame(frameKind.hello, encodeHello(hello)))
  }
  const made: RawPeer = { ...peer, raft, control, received: () => received }
  return made
})

/** A TCP proxy in front of a port, which can drop all data or close all connections. */
export interface Wire {
  readonly port: number
  /**
   * Drops all further bytes, and hides the end of one side from the other. `release` lets new connections work again;
   * existing ones stay blocked.
   */
  readonly hold: () => void
  readonly release: () => void
  readonly cut: () => void
  /** Flips one bit in each of the next `pieces` chunks. */
  readonly garble: (pieces: number) => void
  /** Number of chunks and bytes received. */
  readonly chunks: () => number
  readonly bytes: () => number
}

export const makeWire = Effect.fnUntraced(function*(
  target: () => number
): Effect.fn.Return<Wire, never, Scope.Scope> {
  const sockets = new Set<Socket>()
  const stuck = new WeakSet<Socket>()
  let held = false
  let garbled = 0
  let chunks = 0
  let bytes = 0
  const isStuck = (socket: Socket) => held || stuck.has(socket)
  const hold = () => {
    held = true
    for (const socket of sockets) stuck.add(socket)
  }
  const keep = (socket: Socket) => {
    sockets.add(socket)
    socket.on("error", () => undefined)
    socket.on("close", () => sockets.delete(socket))
  }
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ port: target(), host: "127.0.0.1", noDelay: true })
    for (const [from, to] of [[near, far], [far, near]] as const) {
      keep(from)
      from.on("data", (chunk: Buffer) => {
        chunks++
        bytes += chunk.length
        if (garbled > 0) {
          garbled--
          const at = chunk.length >> 1
          chunk[at] = (chunk[at] ?? 0) ^ 1
        }
        if (!isStuck(from)) to.write(chunk)
      })
      from.on("close", () => isStuck(from) || to.destroy())
    }
  })
  const cut = () => {
    for (const socket of sockets) socket.destroy()
  }
  const port = yield* Effect.acquireRelease(listenOn(server), () =>
    Effect.sync(() => {
      cut()
      server.close()
    }))
  const garble = (pieces: number) => (garbled = pieces)
  return { port, cut, garble, hold, release: () => (held = false), chunks: () => chunks, bytes: () => bytes }
})

export const listenOn = (server: Server): Effect.Effect<number> =>
  Effect.callback<number>((resume) => {
    server.listen(0, "127.0.0.1", () => {
      const address = server.address()
      resume(Effect.succeed(typeof address === "object" && address !== null ? address.port : 0))
    })
  })

/** Pseudo-random numbers from 0 to `below` - 1, determined by the seed. */
export const draws = (seed: number) => {
  let state = seed >>> 0
  return (below: number): number => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((state / 2 ** 32) * below)
  }
}
