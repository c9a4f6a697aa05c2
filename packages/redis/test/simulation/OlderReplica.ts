/** Makes a replica's channels carry only what an older version sends and understands. */
import type { Channels } from "../../src/forwarding/Channels.ts"
import type { ToOwner, ToReplica } from "../../src/forwarding/Messages.ts"
import { encodePacket } from "../../src/forwarding/Packets.ts"

/** The fields of each message. */
type Known = Readonly<Record<string, ReadonlyArray<string>>>

export const knownTo050: Known = {
  Open: ["id", "state"],
  Request: ["id", "texts"],
  Read: ["id", "bytes"],
  End: ["id"],
  Close: ["id"],
  Resign: [],
  Welcome: ["isSeamless"],
  Output: ["id", "texts", "answered", "close", "state"],
  Goodbye: ["states"]
}

export const knownTo060: Known = {
  ...knownTo050,
  Hello: ["run", "isRegistered", "outageTimeoutMs", "takesPublished", "clientBytes"],
  Open: ["id", "state", "answered", "inDoubt", "hasGap"],
  End: ["id", "hasLeft"],
  Confirm: ["outputs", "earlyOutputs"],
  Reads: [],
  Term: ["term"],
  Leave: [],
  Welcome: ["isSeamless", "clusterId", "storesReplies"],
  Registration: ["outcome"],
  Published: ["texts"],
  Output: ["id", "texts", "answered", "close", "state", "partial", "published", "hasGap", "isEarly"]
}

/** Like those versions, it throws unless the packet is one part of JSON. */
export const decodeAsOlder = (bytes: Uint8Array): ReadonlyArray<ToOwner | ToReplica> => {
  const packet = Buffer.from(bytes)
  let offset = 4 + packet.readUInt32BE()
  const messages = JSON.parse(packet.toString("latin1", 4, offset)) as Array<{ texts?: Array<unknown> }>
  for (const one of messages) {
    if (one.texts !== undefined) {
      one.texts = one.texts.map((size) => packet.toString("latin1", offset, offset += size as number))
    }
  }
  if (offset !== packet.length) throw new RangeError(`a packet has ${packet.length} bytes instead of ${offset}`)
  return messages as Array<ToOwner | ToReplica>
}

const reduce = (packet: Uint8Array, known: Known): Uint8Array =>
  encodePacket(
    decodeAsOlder(packet).filter(({ _tag }) => _tag in known).map((message) =>
      Object.fromEntries(
        Object.entries(message).filter(([name]) => name === "_tag" || known[message._tag]!.includes(name))
      )
    ) as Array<ToOwner>
  )

export const actAsOlder = (channels: Channels, known: Known): void => {
  const dial = channels.dial.bind(channels)
  channels.dial = (peer, use) =>
    dial(peer, (channel) => {
      const { closed, receive } = use({ ...channel, send: (packet) => channel.send(reduce(packet, known)) })
      return { closed, receive: (packet) => receive(reduce(packet, known)) }
    })
}
