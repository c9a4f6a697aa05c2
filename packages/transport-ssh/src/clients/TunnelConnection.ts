/** A client's SSH connection to one node. It carries any number of HTTP connections, and ends with the last one. */
import { Forbidden, type HostPort } from "@distkv/core"
import { trackHandle } from "@distkv/core/internal"
import { connect, type Socket } from "node:net"
import ssh2, { type AnyAuthMethod, type ClientChannel } from "ssh2"
import { lookUpForSocket } from "../names/Names.ts"
import { filterMessages } from "../wire/MessageFilter.ts"
import { useFastCipher } from "../wire/PacketCipher.ts"
import { algorithms, httpLane, sshIdent } from "../wire/SshWire.ts"
import { clientsFile } from "./AuthorizedClients.ts"
import { Carrier } from "./Carrier.ts"
import { ChannelSocket } from "./ChannelSocket.ts"
import type { HostCheck } from "./KnownHosts.ts"

/** Nodes accept any user name from a client. */
export const username = "client"

export interface Login {
  /** The keys to try, each with its name for messages. */
  readonly keys: ReadonlyArray<{ readonly name: string; readonly method: AnyAuthMethod }>
  readonly checkHost: HostCheck
}

/** The time for logging in and opening a channel. After it, the connection counts as lost. */
const openTimeoutMs = 10_000

export class TunnelConnection {
  private readonly client = new ssh2.Client()
  private readonly socket: Socket
  private readonly carrier: Carrier
  private readonly ready = Promise.withResolvers<void>()
  private users = 0

  /** The host key is checked for the name in `node`, whichever of its addresses is used. */
  constructor(node: HostPort, { checkHost, keys }: Login, address: string = node.host) {
    const { client } = this
    this.socket = connect({ host: address, port: node.port, noDelay: true, lookup: lookUpForSocket }).on(
      "error",
      (error) => this.fail(error)
    )
    this.carrier = new Carrier(trackHandle(this.socket))
    let agentFailure = ""
    client.on("error", (error) => {
      // After a failure of the agent, ssh2 tries the next key.
      if (error.level === "agent") return void (agentFailure = ` (${error.message})`)
      const message = `it does not accept ${keys.map(({ name }) => name).join(" or ")}${agentFailure}: ` +
        `add the public key to ${clientsFile} in its data directory`
      this.fail(error.level === "client-authentication" ? new Forbidden({ message }) : error)
    })
    client.on("close", () => this.fail(new Error("it closed the connection during the SSH handshake")))
    client.on("handshake", () => useFastCipher(client)).on("ready", this.ready.resolve)
    client.connect({
      sock: this.socket,
      username,
      algorithms,
      ident: sshIdent,
      readyTimeout: 0,
      authHandler: keys.map(({ method }) => method),
      hostVerifier: (blob: Buffer): boolean => {
        const refusal = checkHost(node, blob)
        if (refusal !== undefined) this.fail(new Error(refusal))
        return refusal === undefined
      }
    })
    filterMessages(client, () => true)
    this.socket.once("data", (first: Buffer) => {
      if (first.includes("HTTP/1.")) {
        this.fail(new Error("this is its HTTP port: ssh:// needs the port of --raft (raft in code)"))
      }
    })
  }

  get isOpen(): boolean {
    return this.socket.writable
  }

  /** Opens a connection to the node's HTTP interface. */
  async open(signal?: AbortSignal): Promise<ChannelSocket> {
    this.users++
    const timer = setTimeout(() => this.fail(new Error(`it did not answer within ${openTimeoutMs} ms`)), openTimeoutMs)
    const { promise, reject, resolve } = Promise.withResolvers<ClientChannel>()
    const abort = () => reject(signal?.reason)
    signal?.addEventListener("abort", abort)
    this.ready.promise.then(() =>
      signal?.aborted === true ?
        abort() :
        this.client.forwardOut("localhost", 0, httpLane.host, httpLane.port, (error, channel) => {
          if (error !== undefined) reject(new Error(`it opened no tunnel, and may be at a limit: ${error.message}`))
          else if (signal?.aborted === true) new ChannelSocket(channel, this.carrier, null).destroy()
          else resolve(channel)
        })
    ).catch(reject)
    try {
      return new ChannelSocket(await promise, this.carrier, null).once("close", () => this.release())
    } catch (error) {
      this.release()
      throw error
    } finally {
      clearTimeout(timer)
      signal?.removeEventListener("abort", abort)
    }
  }

  private release(): void {
    if (--this.users > 0) return
    // A socket that is still connecting would keep the process alive.
    if (this.socket.connecting) return void this.socket.destroy()
    this.client.end()
    this.socket.destroySoon()
  }

  private fail(error: Error): void {
    this.ready.reject(error)
    this.socket.destroy()
  }
}
