/**
 * A transport between nodes in one process. It obeys every law of the port, and every message goes through the codec.
 *
 * Messages are delivered in a turn of the receiver's own fiber, never within `send` or `flush`, and without a timer.
 * Links can be cut and healed, so that tests see what a real network does.
 */
import { Context, Duration, Effect, Layer, Queue, type Scope } from "effect"
import { InvalidRequest, MembershipRejected, NoLeader, OutcomeUnknown } from "../DistKvError.ts"
import type { Address, Identity, PublicKey } from "../domain/Identity.ts"
import type { PeerIdentity } from "../domain/PeerDirectory.ts"
import type { AdminCommand, AdminResult, Envelope } from "../domain/PeerMessage.ts"
import { MemoryNode, type MemoryTransportOptions, MemoryWires, type Packet } from "./MemoryNetwork.ts"
import { type Met, type OpenTransport, Transport } from "./Transport.ts"

export type { MemoryTransportOptions } from "./MemoryNetwork.ts"

/** The network between nodes in one process. Each build of its layer is a separate network. */
export class MemoryNetwork extends Context.Service<MemoryNetwork, MemoryWires>()("@distkv/core/MemoryNetwork") {}

/** An empty network. Nodes reach each other if they are given the same build of it. */
export const network: Layer.Layer<MemoryNetwork> = Layer.sync(MemoryNetwork, () => new MemoryWires())

const openNode = Effect.fnUntraced(function*(
  wires: MemoryWires,
  options: MemoryTransportOptions,
  own: MemoryNode["own"],
  identity: Identity,
  receive: (envelope: Envelope) => void
): Effect.fn.Return<OpenTransport, InvalidRequest, Scope.Scope> {
  // Unbounded, because each sender's bytes are counted before they get here.
  const arrivals = yield* Queue.unbounded<Packet>()
  const node = new MemoryNode(wires, options, own, identity, receive, arrivals)
  if (!wires.attach(node)) {
    return yield* new InvalidRequest({ message: `another node on this network already has the address ${own.address}` })
  }
  yield* Effect.addFinalizer(() => Effect.sync(() => wires.detach(node)))
  yield* Queue.takeAll(arrivals).pipe(
    Effect.map((packets) => packets.forEach((packet) => node.arrive(packet))),
    Effect.forever,
    Effect.forkScoped
  )
  return {
    address: own.address,
    send: (to, message) => node.send(to, message),
    flush: () => node.flush(),
    setMembership: (membership) => node.setMembership(membership),
    introduce: (own) => node.introduce(own),
    introductions: () => node.introductions(),
    setClusterId: (clusterId) => node.setClusterId(clusterId),
    links: () => node.links(),
    traffic: () => node.traffic(),
    call: (address, command, remainingMs) => callNode(node, address, command, remainingMs),
    identify: (address, publicKey) => identifyNode(node, address, publicKey),
    meetings: {
      resolve: (peer) => Effect.succeed([peer as Address]),
      meet: (address, request, timeoutMs) => meetNode(node, address, request, timeoutMs),
      answer: (handler) => void (node.answerMeeting = handler),
      locate: (id, address) => node.locate(id, address)
    }
  }
})

const meetNode = (node: MemoryNode, address: Address, request: string, timeoutMs: number): Effect.Effect<Met, string> =>
  Effect.callback<Met, string>((resume) => {
    const target = node.approach(address)
    if (typeof target === "string") return resume(Effect.fail(target))
    if (target.answerMeeting === null) return resume(Effect.fail("it was started without peers"))
    const { publicKey } = target.own
    target.answerMeeting(
      node.own.publicKey,
      request,
      (reply) => resume(Effect.succeed({ publicKey, reply, ownAddress: node.own.address }))
    )
  }).pipe(
    Effect.timeoutOrElse({ duration: Duration.millis(timeoutMs), orElse: () => Effect.fail("it did not answer") })
  )

const identifyNode = (
  node: MemoryNode,
  address: Address,
  publicKey: PublicKey
): Effect.Effect<PeerIdentity, NoLeader | MembershipRejected> =>
  Effect.suspend((): Effect.Effect<PeerIdentity, NoLeader | MembershipRejected> => {
    const found = node.identify(address)
    if (typeof found === "string") return Effect.fail(new NoLeader({ message: found }))
    if (found.publicKey === publicKey) return Effect.succeed(found)
    const reason = `the node at ${address} has the key ${found.publicKey}, not the given key ${publicKey}`
    return Effect.fail(new MembershipRejected({ reason, final: true }))
  })

const callNode = (
  node: MemoryNode,
  address: Address,
  command: AdminCommand,
  remainingMs: number
): Effect.Effect<AdminResult, NoLeader> =>
  Effect.callback<AdminResult, NoLeader>((resume) => {
    const asked = node.call(address, command, remainingMs, (result) => resume(Effect.succeed(result)))
    if (typeof asked !== "string") return Effect.sync(asked)
    resume(Effect.fail(new NoLeader({ message: asked })))
    return Effect.void
  }).pipe(
    Effect.timeoutOrElse({
      duration: Duration.millis(remainingMs),
      orElse: () => Effect.succeed<AdminResult>({ _tag: "Failed", error: unanswered(address) })
    })
  )

const unanswered = (address: Address) =>
  new OutcomeUnknown({ message: `the request reached the node at ${address}, but no answer came in time` })

/** One node's transport on the network provided. The node may be closed and opened again under the same address. */
export const layer = (options: MemoryTransportOptions = {}): Layer.Layer<Transport, never, MemoryNetwork> =>
  Layer.effect(
    Transport,
    Effect.map(MemoryNetwork, (wires) => {
      const address = (options.address ?? wires.drawAddress()) as Address
      const publicKey = (options.publicKey ?? `memory ${address}`) as PublicKey
      return Transport.of({
        publicKey,
        open: (identity, receive) => openNode(wires, options, { address, publicKey }, identity, receive)
      })
    })
  )

/** A transport without peers, for a store in one process. */
export const layerAlone: Layer.Layer<Transport> = Layer.provide(layer(), network)
