/** What passes the channels from one run of a replica to its owners. */
import type { Channels } from "../../src/forwarding/Channels.ts"

const has = (packet: Uint8Array, text: string): boolean =>
  Buffer.from(packet.buffer, packet.byteOffset, packet.length).includes(text)

export class ChannelWatch {
  /** The packets with replies to hold. */
  holds = 0
  /** Texts that must not be sent on any channel that is welcomed after they were added. */
  readonly banned: Array<string> = []

  constructor(channels: Channels, onBanned: (text: string) => void) {
    const dial = channels.dial.bind(channels)
    channels.dial = (peer, use) =>
      dial(peer, (channel) => {
        let banned: ReadonlyArray<string> | undefined
        const receiver = use({
          ...channel,
          send: (packet) => {
            for (const text of banned ?? []) if (has(packet, text)) onBanned(text)
            channel.send(packet)
          }
        })
        const receive = (packet: Uint8Array): void => {
          banned ??= this.banned.slice(-10)
          if (has(packet, `"Hold"`)) this.holds++
          receiver.receive(packet)
        }
        return { receive, closed: () => receiver.closed() }
      })
  }
}
