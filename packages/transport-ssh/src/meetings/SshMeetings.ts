/** The meetings of replicas over SSH. Each has a connection of its own, and uses a subsystem that has no hello. */
import type { Address, HostPort, Meetings, Met, NodeId, PublicKey } from "@distkv/core"
import { formatHostPort, splitHostPort } from "@distkv/core/internal"
import { Effect } from "effect"
import { isIP, type Socket } from "node:net"
import type { Duplex } from "node:stream"
import type { Client } from "ssh2"
import { logIn } from "../links/Dialer.ts"
import type { Links } from "../links/Links.ts"
import { credentialsFor, type Dialling, findHostKey } from "../links/Outgoing.ts"
import { meetingSubsystem } from "../wire/SshWire.ts"
import { decodeLine, readLine, writeLine } from "./MeetingChannel.ts"
import { Resolver } from "./Resolver.ts"

/** The address of a listener on all interfaces, on the network of this socket; null if it does not listen there. */
const findOwnAddress = ({ localAddress }: Socket, { host, port }: HostPort): Address | null =>
  localAddress !== undefined && (host === "::" || isIP(host) === isIP(localAddress))
    ? formatHostPort({ host: localAddress, port }) as Address
    : null

const unanswered = Effect.fail("it closed the connection without an answer")

/** Sends the request on a new channel, and calls `done` with the reply or with the reason why there is none. */
const ask = (client: Client, request: string, done: (reply: Effect.Effect<string, string>) => void): void => {
  try {
    client.subsys(meetingSubsystem, (error, channel) => {
      if (error !== undefined) {
        const isRefused = error.message.startsWith("Unable to start subsystem")
        return done(isRefused ? Effect.fail("it has no secret") : unanswered)
      }
      readLine(channel, (line) => done(line === null ? unanswered : Effect.succeed(decodeLine(line))))
      writeLine(channel, request)
    })
  } catch {
    // ssh2 throws if the connection has just been lost.
    done(unanswered)
  }
}

export class SshMeetings implements Meetings {
  readonly resolve: Meetings["resolve"]
  private readonly parts: Dialling
  private readonly links: Links
  private readonly listening: HostPort
  private handler: Parameters<Meetings["answer"]>[0] | null = null

  constructor(parts: Dialling, links: Links, listening: HostPort) {
    this.parts = parts
    this.links = links
    this.listening = listening
    this.resolve = new Resolver(parts.settings.dualStack ? parts.settings.host : listening.host).resolve
  }

  readonly answer: Meetings["answer"] = (handler) => void (this.handler = handler)

  readonly locate = (id: NodeId, address: Address): void => this.links.addresses.locate(id, address)

  readonly isDown = (id: NodeId): boolean => this.links.isDown(id)

  /** Answers the request on a channel that a peer with this key has opened. */
  serve(channel: Duplex, publicKey: PublicKey): void {
    readLine(channel, (line) => {
      if (line === null || this.handler === null) channel.end()
      else this.handler(publicKey, decodeLine(line), (reply) => writeLine(channel, reply))
    })
  }

  readonly meet = (address: Address, request: string, timeoutMs: number): Effect.Effect<Met, string> =>
    Effect.callback((resume) => {
      const target = splitHostPort(address)
      if (target === undefined) return resume(Effect.fail("it is not of the form HOST:PORT"))
      let close = (): void => undefined
      const stop = () => {
        clearTimeout(timer)
        giveUp()
        close()
      }
      const end = (result: Effect.Effect<Met, string>) => {
        stop()
        resume(result)
      }
      const timer = setTimeout(() => end(Effect.fail(`it did not answer within ${timeoutMs} ms`)), timeoutMs)
      const giveUp = logIn({
        ...credentialsFor(this.parts),
        target,
        connectTimeoutMs: timeoutMs,
        timeoutMs,
        verify: (blob) => findHostKey(this.parts, blob),
        found: (source) => this.links.addresses.discovered(source),
        failed: (reason) => end(Effect.fail(reason))
      }, (client, socket, { publicKey }) => {
        close = () => {
          close = () => undefined
          client.end()
          socket.destroySoon()
          setTimeout(() => socket.destroy(), 500).unref()
        }
        const ownAddress = findOwnAddress(socket, this.listening)
        ask(client, request, (reply) => end(Effect.map(reply, (reply) => ({ publicKey, reply, ownAddress }))))
        return (reason) => end(Effect.fail(reason))
      })
      return Effect.sync(stop)
    })
}
