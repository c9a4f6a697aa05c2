/** The frames about the connection itself: the client's hello, and the node's reports and goodbye. */
import {
  type Channel,
  FrameKind,
  FrameReader,
  framesVersion,
  GoodbyeReason,
  MalformedFrame,
  type NodeRole,
  nodeRoles,
  problemOf,
  Sender
} from "@distkv/client/internal"
import { InvalidRequest, type ServiceError } from "@distkv/core"

/** The most bytes that a client may send before it is admitted. */
export const maxHelloBytes = 4096

export type Goodbye = ServiceError | "Version" | "Idle"

export interface Report {
  readonly role: NodeRole
  readonly clusterId: string
}

/** Returns the token, which is empty if there is none, or the reason to refuse the client. */
export const readHello = (message: Uint8Array): { readonly token: string } | Goodbye => {
  const frame = new FrameReader(message)
  try {
    if (!frame.next() || frame.kind !== FrameKind.Hello) throw new MalformedFrame("the first frame must be a hello")
    if (frame.u8() !== framesVersion) return "Version"
    const token = frame.text()
    if (message.length > maxHelloBytes || frame.next()) throw new MalformedFrame("the hello must be small and alone")
    return { token }
  } catch (thrown) {
    if (!(thrown instanceof MalformedFrame)) throw thrown
    return new InvalidRequest({ message: `invalid frames: ${thrown.message}` })
  }
}

export const writeReport = (sender: Sender, { clusterId, role }: Report): void => {
  const out = sender.begin(FrameKind.Report, 0)
  out.u8(nodeRoles.indexOf(role))
  out.text(clusterId)
  sender.end()
}

export const sayGoodbye = (channel: Channel, goodbye: Goodbye, written: () => void): void => {
  const sender = new Sender({ send: (message) => channel.send(message, written) }, { wake: () => undefined })
  const out = sender.begin(FrameKind.Goodbye, 0)
  out.u8(GoodbyeReason[typeof goodbye === "string" ? goodbye : "Refused"])
  if (typeof goodbye !== "string") out.utf8(problemOf(goodbye).body)
  sender.end()
  sender.flush()
}
