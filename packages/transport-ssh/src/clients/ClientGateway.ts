/**
 * Serves the SSH connections of keys in `authorized.clients`. They can open channels to `http:80` and nothing else.
 * Those channels are handed to the HTTP server in this process: no TCP connection is ever opened for a client, and its
 * connection never reaches the code that serves peers.
 */
import { Equal } from "effect"
import type { Socket } from "node:net"
import * as path from "node:path"
import type { Connection } from "ssh2"
import { sourceAddress } from "../accepting/LoginLimiter.ts"
import { findKey } from "../keys/AuthorizedKeys.ts"
import type { TrustedKeys } from "../keys/TrustedKeys.ts"
import { WatchedKeyFile } from "../keys/WatchedKeyFile.ts"
import type { Log, SshCounters } from "../SshLog.ts"
import type { SshSettings } from "../SshSettings.ts"
import { takesPackets } from "../wire/Lane.ts"
import { httpLane } from "../wire/SshWire.ts"
import { type ClientKey, clientsFile, parseAuthorizedClients } from "./AuthorizedClients.ts"
import { Carrier } from "./Carrier.ts"
import { type Backlog, ChannelSocket } from "./ChannelSocket.ts"

/** Channels of one connection, including closed ones that the client has not confirmed. */
export const maxChannels = 1024

/** Tunnels wait for room, so only a client that ignores the replies to its SSH requests reaches this. */
const maxUnsentBytes = 256 * 1024

interface Client {
  readonly key: ClientKey
  readonly close: () => void
}

export class ClientGateway {
  private readonly settings: SshSettings
  private readonly nodeKeys: TrustedKeys
  private readonly counters: SshCounters
  private readonly log: Log
  private readonly file: WatchedKeyFile<ClientKey>
  private readonly clients = new Set<Client>()
  private readonly backlog: Backlog = { bytes: 0 }

  constructor(settings: SshSettings, nodeKeys: TrustedKeys, counters: SshCounters, log: Log) {
    this.settings = settings
    this.nodeKeys = nodeKeys
    this.counters = counters
    this.log = log
    this.file = new WatchedKeyFile(path.join(settings.dataDir, clientsFile), parseAuthorizedClients, log)
  }

  /** Reads the file if it has changed, or if `always`. Without an HTTP server, there are no clients. */
  refresh(always = false): void {
    if (this.settings.onTunnel === undefined || !this.file.refresh(always)) return
    for (const { line } of this.file.keys.filter(({ publicKey }) => this.nodeKeys.has(publicKey))) {
      this.log(
        "warn",
        `${this.file.path}, line ${line} is ignored: the key is trusted as a node, which no role restricts. ` +
          `If it belongs to a client, remove it from ${this.nodeKeys.path}`
      )
    }
  }

  /** The client's key with this wire form. A node's key never counts as a client's. */
  find(blob: Uint8Array): ClientKey | undefined {
    return this.nodeKeys.find(blob) === undefined ? findKey(this.file.keys, blob) : undefined
  }

  /** The connections whose key was removed, or has other rights now. */
  outdated(): ReadonlyArray<Client> {
    const current = new Map(this.file.keys.map(({ publicKey, rights }) => [publicKey, rights]))
    return [...this.clients].filter(({ key }) => {
      const rights = this.nodeKeys.has(key.publicKey) ? undefined : current.get(key.publicKey)
      return rights?.role !== key.rights.role || !Equal.equals(rights.prefixes, key.rights.prefixes)
    })
  }

  closeOutdated(): void {
    for (const { close, key } of this.outdated()) {
      this.counters.revoked++
      this.log("info", `closed the tunnels of the key ${key.fingerprint}, which was removed or has other rights`)
      close()
    }
  }

  close(): void {
    for (const { close } of this.clients) close()
  }

  /** Takes over an authenticated connection. ssh2 itself refuses all requests without a listener here. */
  serve(connection: Connection, socket: Socket, key: ClientKey): Carrier {
    const carrier = new Carrier(socket)
    const tunnels = new Set<ChannelSocket>()
    const close = () => {
      this.clients.delete(client)
      for (const tunnel of tunnels) tunnel.destroy()
      socket.destroy()
    }
    const client = { key, close }
    const who = `the client ${key.fingerprint} at ${sourceAddress(socket)}`
    if (this.clients.size >= this.settings.maxClients) {
      this.counters.turnedAway++
      const limit = "--ssh-max-clients, or transport.maxClients in code"
      this.log("warn", `refused ${who}: ${this.clients.size} clients are connected (${limit})`)
      close()
      return carrier
    }
    this.clients.add(client)
    this.log("debug", `${who} has connected with the role ${key.rights.role}`)
    socket.once("close", close).on("data", () => socket.writableLength > maxUnsentBytes && close())
    connection.on("error", close).on("rekey", () => process.nextTick(() => carrier.hold(false)))
    let refusals = 0
    const refuse = (reject: () => void, what: string) => {
      this.counters.refusedChannels++
      this.log(refusals++ === 0 ? "info" : "debug", `refused ${what} to ${who}`)
      reject()
    }
    connection.on("tcpip", (accept, reject, { destIP, destPort }) => {
      if (!this.clients.has(client)) return reject()
      if (destIP !== httpLane.host || destPort !== httpLane.port) return refuse(reject, "a target other than http:80")
      if (tunnels.size >= maxChannels) return refuse(reject, `more than ${maxChannels} tunnels`)
      const channel = accept()
      if (!takesPackets(channel)) return refuse(close, "packets of a few bytes")
      const tunnel = new ChannelSocket(channel, carrier, this.backlog)
      tunnels.add(tunnel)
      channel.once("close", () => tunnels.delete(tunnel))
      this.settings.onTunnel?.(tunnel, { id: key.fingerprint, ...key.rights })
    })
    return carrier
  }
}
