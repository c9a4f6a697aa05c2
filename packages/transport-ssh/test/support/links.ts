/** The links of a node without a network. */
import type { Address, Envelope, Member } from "@distkv/core"
import { TransportStation } from "@distkv/simulator/internal"
import { Effect } from "effect"
import type { Socket } from "node:net"
import { parseAuthorizedKeys } from "../../src/keys/AuthorizedKeys.ts"
import { TrustedKeys } from "../../src/keys/TrustedKeys.ts"
import { Links } from "../../src/links/Links.ts"
import { SshCounters } from "../../src/SshLog.ts"
import { resolveSettings, type SshTransportOptions } from "../../src/SshSettings.ts"
import { encodeHello } from "../../src/wire/Hello.ts"
import { PeerConnection } from "../../src/wire/PeerConnection.ts"
import { frameKind } from "../../src/wire/SshWire.ts"
import { unconnectedChannel } from "./hostile.ts"
import { temporaryDirectory } from "./keys.ts"
import { frame, helloOf, makeKey } from "./raw.ts"

const { clusterA, identityOf } = TransportStation

/** The links of the node `n1`, which never dials. */
export const makeLinks = Effect.fnUntraced(function*(options: Omit<SshTransportOptions, "dataDir"> = {}) {
  const dataDir = yield* temporaryDirectory
  const log = () => undefined
  const counters = new SshCounters()
  const heard: Array<Envelope> = []
  const links = new Links(
    yield* resolveSettings({ dataDir, ...options }),
    { ...identityOf("n1", clusterA), publicKey: makeKey().publicKey },
    "0".repeat(16),
    new TrustedKeys(dataDir, log),
    (envelope) => void heard.push(envelope),
    () => () => undefined,
    counters,
    log
  )
  return { counters, links }
})

export const memberAt = (name: string, address: string): Member => {
  const { incarnation, nodeId: id } = identityOf(name, clusterA)
  const { publicKey } = makeKey()
  return { id, incarnation, publicKey, address: address as Address, http: null, standing: "voter" }
}

/** An established incoming connection of a member, over unconnected channels. */
export const connectionOf = ({ id, incarnation, publicKey }: Member, links: Links, socket: Socket): PeerConnection => {
  const { keys: [key] } = parseAuthorizedKeys(publicKey)
  if (key === undefined || incarnation === null) throw new Error("the member has no key or incarnation")
  const connection = new PeerConnection({ socket, end: () => undefined, rekey: null }, key, null, links.events)
  const hello = helloOf(id, { incarnation, clusterId: clusterA, run: "1".repeat(16) })
  for (const lane of ["raft", "control"] as const) {
    const channel = unconnectedChannel()
    connection.attach(lane, channel)
    channel.emit("data", frame(frameKind.hello, encodeHello(hello)))
  }
  return connection
}
