/** An adapter for Socket.IO, with one channel for each namespace. */
import type { DistKv } from "../api/DistKv.ts"
import type { Duration } from "../api/Keys.ts"
import { Channel } from "./Channel.ts"
import { checkArguments, invalid, readDuration } from "./Checks.ts"
import { toKeyPart } from "./Keys.ts"

/** The options of `socketIoAdapter`. */
export interface SocketIoAdapterOptions {
  /** Default: `channel/`. */
  readonly prefix?: string | undefined
  /** How often a server tells the others that it lives. Default: 5 s. */
  readonly heartbeatInterval?: Duration | undefined
  /** After this silence, the others no longer wait for its answers. Default: two intervals. */
  readonly heartbeatTimeout?: Duration | undefined
}

/** The members of `ClusterAdapterWithHeartbeat` that are used here. */
interface ClusterAdapter {
  readonly uid: string
  init(): void
  close(): void
  onMessage(message: object, offset: string): void
}

/** An adapter for Socket.IO: `new Server({ adapter: socketIoAdapter(kv, ClusterAdapterWithHeartbeat) })`. */
export const socketIoAdapter = <Adapter extends { onResponse(response: never): void }>(
  kv: DistKv,
  base: { readonly prototype: Adapter },
  options: SocketIoAdapterOptions = {}
): (namespace: { readonly name: string }) => Adapter => {
  checkArguments("socketIoAdapter", kv, options, ["heartbeatInterval", "heartbeatTimeout"])
  if (typeof (base as Partial<typeof base> | undefined)?.prototype?.onResponse !== "function") {
    throw invalid("socketIoAdapter needs ClusterAdapterWithHeartbeat of socket.io-adapter as its second argument")
  }
  const { prefix = "channel/" } = options
  const heartbeatInterval = readDuration("heartbeatInterval", options.heartbeatInterval ?? "5s", "1d")
  const heartbeatTimeout = readDuration("heartbeatTimeout", options.heartbeatTimeout ?? 2 * heartbeatInterval)
  if (heartbeatTimeout <= heartbeatInterval) throw invalid("heartbeatTimeout must be longer than heartbeatInterval")

  class DistKvAdapter extends (base as unknown as new(namespace: object, options: object) => ClusterAdapter) {
    readonly #channel: Channel

    constructor(namespace: { readonly name: string }) {
      super(namespace, { heartbeatInterval, heartbeatTimeout })
      this.#channel = new Channel(kv, prefix + toKeyPart(namespace.name))
      void this.#channel.subscribe({
        onStart: () => super.init(),
        onMessage: (received, revision) => {
          const { to = this.uid, ...message } = received as { readonly to?: string }
          if (to === this.uid) this.onMessage(message, String(revision))
        }
      })
    }

    override init(): void {
      // The greeting waits for the watch, so that no answer to it is missed.
    }

    override close(): void {
      this.#channel.close()
      super.close()
    }

    async doPublish(message: object): Promise<string> {
      return String(await this.#channel.publish(message))
    }

    async doPublishResponse(to: string, response: object): Promise<void> {
      await this.#channel.publish({ ...response, to })
    }
  }

  // Socket.IO calls it with `new`, which an arrow function refuses.
  return function createAdapter(namespace) {
    return new DistKvAdapter(namespace) as unknown as Adapter
  }
}
