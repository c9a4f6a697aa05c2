/** An adapter for Socket.IO. It serves the server's own clients at once, and the other servers through a `Channel`. */
import type { DistKv } from "../../api/DistKv.ts"
import type { Duration } from "../../api/Keys.ts"
import { checkOptions, invalid, readDuration, takeStore } from "../Checks.ts"
import { Channel, type Subscriber } from "./Channel.ts"
import { type Message, messageType } from "./Messages.ts"

/** The options of `socketIoAdapter`. */
export interface SocketIoAdapterOptions {
  /** Default: `channel/`. */
  readonly prefix?: string | undefined
  /** How often a server tells the others that it lives. Default: 5 s. */
  readonly heartbeatInterval?: Duration | undefined
  /** After this silence, the others no longer wait for its answers. Default: two intervals. */
  readonly heartbeatTimeout?: Duration | undefined
}

interface Namespace {
  readonly name: string
  readonly server?: object
}

/** Socket.IO's `BroadcastOptions`. */
interface Selection {
  readonly rooms: ReadonlySet<string>
  readonly except?: ReadonlySet<string>
  readonly flags?: { readonly local?: boolean }
}

/** The members of `ClusterAdapterWithHeartbeat` that are used here. */
interface ClusterAdapter extends Subscriber {
  readonly nsp: Namespace
  init(): void
  close(): unknown
  publish(message: Message): void
  broadcast(packet: object, selection: Selection): unknown
  addSockets(selection: Selection, rooms: ReadonlyArray<string>): unknown
  delSockets(selection: Selection, rooms: ReadonlyArray<string>): unknown
  disconnectSockets(selection: Selection, close: boolean): unknown
}

type BaseClass = new(namespace: Namespace, options: object) => ClusterAdapter

/** The channel sends the heartbeats of all namespaces together, so their own timers get the longest time. */
const longestTimerMs = 2 ** 31 - 1

const extendAdapter = (
  Base: BaseClass,
  heartbeatTimeout: number
): new(namespace: Namespace, channel: Channel) => object =>
  class DistKvAdapter extends Base {
    readonly #channel: Channel

    constructor(namespace: Namespace, channel: Channel) {
      super(namespace, { heartbeatInterval: longestTimerMs, heartbeatTimeout })
      this.#channel = channel
      channel.subscribe(namespace.name, this)
    }

    override init(): void {
      // The channel sends the greeting.
    }

    override close(): Promise<void> {
      super.close()
      return this.#channel.unsubscribe(this.nsp.name, this)
    }

    override broadcast(packet: object, selection: Selection): unknown {
      return super.broadcast(packet, this.#tellOthers(messageType.broadcast, selection, { packet }))
    }

    override addSockets(selection: Selection, rooms: ReadonlyArray<string>): unknown {
      return super.addSockets(this.#tellOthers(messageType.join, selection, { rooms }), rooms)
    }

    override delSockets(selection: Selection, rooms: ReadonlyArray<string>): unknown {
      return super.delSockets(this.#tellOthers(messageType.leave, selection, { rooms }), rooms)
    }

    override disconnectSockets(selection: Selection, close: boolean): unknown {
      return super.disconnectSockets(this.#tellOthers(messageType.disconnect, selection, { close }), close)
    }

    async doPublish(message: Message): Promise<void> {
      this.#channel.outbox.add(message)
    }

    doPublishResponse(to: string, response: Message): Promise<void> {
      return this.doPublish({ ...response, to })
    }

    /** Publishes a call, and returns its selection as a local one, on which the base class acts without waiting. */
    #tellOthers(type: number, selection: Selection, data: object): Selection {
      const { except = [], flags, rooms } = selection
      if (flags?.local === true) return selection
      this.publish({ type, data: { ...data, opts: { rooms: [...rooms], except: [...except], flags } } })
      return { ...selection, flags: { ...flags, local: true } }
    }
  }

/** An adapter for Socket.IO: `new Server({ adapter: socketIoAdapter(kv, ClusterAdapterWithHeartbeat) })`. */
export const socketIoAdapter = <Adapter extends { onResponse(response: never): void }>(
  kv: DistKv | PromiseLike<DistKv>,
  base: { readonly prototype: Adapter },
  options: SocketIoAdapterOptions = {}
): (namespace: { readonly name: string }) => Adapter => {
  const store = takeStore("socketIoAdapter", kv)
  checkOptions("socketIoAdapter", options, ["heartbeatInterval", "heartbeatTimeout"])
  if (typeof (base as Partial<typeof base> | undefined)?.prototype?.onResponse !== "function") {
    throw invalid("socketIoAdapter needs ClusterAdapterWithHeartbeat of socket.io-adapter as its second argument")
  }
  const { prefix = "channel/" } = options
  const heartbeatInterval = readDuration("heartbeatInterval", options.heartbeatInterval ?? "5s", "1d")
  const heartbeatTimeout = readDuration("heartbeatTimeout", options.heartbeatTimeout ?? 2 * heartbeatInterval)
  if (heartbeatTimeout <= heartbeatInterval) throw invalid("heartbeatTimeout must be longer than heartbeatInterval")

  const DistKvAdapter = extendAdapter(base as unknown as BaseClass, heartbeatTimeout)
  const channels = new WeakMap<object, Channel>()

  // Socket.IO calls it with `new`, which an arrow function refuses.
  return function createAdapter(namespace: Namespace) {
    const { server = namespace } = namespace
    if (channels.get(server)?.isClosed !== false) {
      channels.set(server, new Channel(store, { prefix, heartbeatInterval }))
    }
    return new DistKvAdapter(namespace, channels.get(server)!) as Adapter
  }
}
