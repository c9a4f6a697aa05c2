/** Connects to another node: TCP, then SSH with a check of the host key, then the lanes. */
import type { HostPort } from "@distkv/core"
import { describeThrown, trackHandle } from "@distkv/core/internal"
import { connect, type Socket } from "node:net"
import ssh2, { type ClientErrorExtensions } from "ssh2"
import { maxUnauthenticatedBytes, sourceAddress } from "../accepting/LoginLimiter.ts"
import type { AuthorizedKey } from "../keys/AuthorizedKeys.ts"
import { lookUpForSocket } from "../names/Names.ts"
import type { Introduction } from "../secrets/Introduction.ts"
import type { Purpose } from "../wire/Hello.ts"
import { filterMessages } from "../wire/MessageFilter.ts"
import { acceptLargePackets, useFastCipher } from "../wire/PacketCipher.ts"
import { type ConnectionEvents, PeerConnection } from "../wire/PeerConnection.ts"
import { algorithms, bulkLane, controlSubsystem, raftLane, serviceLane, sshIdent, sshUser } from "../wire/SshWire.ts"
import { Login } from "./Login.ts"

export interface LoginRequest {
  readonly target: HostPort
  readonly privateKey: string
  /** This node's public key with its comment, for messages that say what to add to a file. */
  readonly ownLine: string
  /** Absent if this node has no secret. */
  readonly introduction?: Introduction | undefined
  /** Timeout for the first answer, in milliseconds. The system resends a lost first packet only after a second. */
  readonly connectTimeoutMs: number
  /** Timeout from the first answer until authentication, in milliseconds. */
  readonly timeoutMs: number
  /** For this long, each answer restarts `timeoutMs`. A busy process takes a turn of its event loop for each step. */
  readonly extendForMs?: number
  /** Returns the key that the host presented, if it is trusted or may be introduced, or the reason to reject it. */
  readonly verify: (blob: Buffer) => AuthorizedKey | string
  /** A host has answered at this address, but has not proved its identity yet. */
  readonly found?: (source: string) => void
  /** The attempt has failed. */
  readonly failed: (reason: string) => void
}

export interface DialRequest extends LoginRequest {
  readonly purpose: Purpose
  readonly events: ConnectionEvents
  /** The connection is authenticated, and its lanes are being opened. */
  readonly connected: (connection: PeerConnection) => void
}

/** Takes an authenticated connection, and returns the function to call if it fails later. */
type Ready = (client: ssh2.Client, socket: Socket, key: AuthorizedKey) => (reason: string) => void

/** A clearer message for a failed handshake, if ssh2's message does not explain it. */
const explain = (error: Error & ClientErrorExtensions, ownLine: string): string =>
  error.level === "client-authentication"
    ? `it does not accept this node's key; add this line to its authorized.keys: ${ownLine}`
    : error.message

const openLanes = (client: ssh2.Client, connection: PeerConnection, { events, purpose }: DialRequest): void => {
  const opened = (name: "raft" | "control") => (error: Error | undefined, channel: ssh2.ClientChannel) => {
    if (error === undefined) connection.attach(name, channel)
    else connection.close(`its ${name} channel did not open: ${error.message}`)
  }
  try {
    if (purpose === "link") {
      client.forwardOut("raft", 0, raftLane.host, raftLane.port, opened("raft"))
      // The link works without these lanes. A peer without Redis refuses the second.
      for (const { host, port } of events.takeLane === undefined ? [bulkLane] : [bulkLane, serviceLane]) {
        client.forwardOut(host, 0, host, port, (error, channel) => {
          if (error === undefined) connection.attach(host, channel)
        })
      }
    }
    client.subsys(controlSubsystem, opened("control"))
  } catch (cause) {
    // ssh2 throws if the connection has just been lost.
    connection.close(describeThrown(cause))
  }
}

/**
 * Connects and authenticates once, and later calls either `ready` or `failed`. The returned function cancels the
 * attempt without calling either.
 */
export const logIn = (request: LoginRequest, ready: Ready): () => void => {
  const client = new ssh2.Client()
  const socket = connect({
    host: request.target.host,
    port: request.target.port,
    noDelay: true,
    lookup: lookUpForSocket
  })
  trackHandle(socket)
  const login = new Login(request)
  let done = false
  let failLater: ReturnType<Ready> | null = null
  const settle = (then: () => void): void => {
    if (done) return
    done = true
    clearTimeout(timer)
    socket.off("data", count)
    then()
  }
  const fail = (reason: string) =>
    settle(() => {
      socket.destroy()
      request.failed(reason)
    })
  let receivedBytes = 0
  const extendsUntil = performance.now() + (request.extendForMs ?? 0)
  const count = (chunk: Buffer) => {
    receivedBytes += chunk.length
    if (receivedBytes > maxUnauthenticatedBytes) fail("it sent more data than a handshake needs")
    else if (!done && performance.now() < extendsUntil) timer.refresh()
  }
  const failAfter = (ms: number) => setTimeout(() => fail(`it did not answer within ${ms} ms`), ms).unref()
  let timer = failAfter(request.connectTimeoutMs)
  socket.once("connect", () => {
    clearTimeout(timer)
    if (!done) timer = failAfter(request.timeoutMs)
    request.found?.(sourceAddress(socket))
  })
  // These listeners stay for the connection's lifetime, because ssh2 may report several errors, even late ones.
  socket.on("error", (error) => fail(error.message))
  client.on("error", (error) => {
    fail(login.refusal ?? explain(error, request.ownLine))
    failLater?.(login.refusal ?? error.message)
  })
  client.on("close", () => fail(login.refusal ?? "it closed the connection during the handshake"))
  client.on("handshake", () => useFastCipher(client))
  client.on("ready", () => {
    const key = login.trustedKey
    if (key === null) fail("it has proved neither a trusted key nor a secret")
    else settle(() => failLater = ready(client, socket, key))
  })
  client.connect({
    sock: socket,
    username: sshUser,
    privateKey: request.privateKey,
    algorithms,
    ident: sshIdent,
    readyTimeout: 0,
    authHandler: login.nextMethod,
    hostVerifier: login.verifyHost
  })
  filterMessages(client, () => true)
  // Attached only after ssh2 has paused the socket: bytes that arrived before ssh2 listens would be lost.
  socket.on("data", count)
  return () => settle(() => socket.destroy())
}

/** Logs in, and opens the lanes of a link or a call. */
export const dial = (request: DialRequest): () => void =>
  logIn(request, (client, socket, key) => {
    const end = { socket, end: () => void client.end(), rekey: null, takesLargePackets: acceptLargePackets(client) }
    const connection = new PeerConnection(end, key, request.purpose, request.events)
    request.connected(connection)
    openLanes(client, connection, request)
    return (reason) => connection.fail(reason)
  })
