import { type OpenTransport, Transport } from "distkv"
import { SshTransport, type SshTransportOptions } from "distkv/ssh"
import { Effect, Layer } from "effect"

/** The SSH transport, which also counts the messages that it sends by their kind. */
export const countingTransport = (options: SshTransportOptions, counts: Map<string, number>) => {
  const withCounts = (open: OpenTransport): OpenTransport => ({
    ...open,
    send: (to, message, claim) => {
      counts.set(message._tag, (counts.get(message._tag) ?? 0) + 1)
      return open.send(to, message, claim)
    }
  })
  const wrapped = Transport.useSync((ssh) =>
    Transport.of({ ...ssh, open: (...args) => Effect.map(ssh.open(...args), withCounts) })
  )
  return Layer.provideMerge(Layer.effect(Transport, wrapped), SshTransport.layer(options))
}
