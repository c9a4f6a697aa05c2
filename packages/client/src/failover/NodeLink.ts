/** The link to one address: frames over a WebSocket, or HTTP if a proxy refuses the upgrade. */
import type { Channel } from "../calls/Channel.ts"
import type { Link, NodeListener } from "../calls/Link.ts"
import { Unreachable } from "../calls/Unreachable.ts"
import type { Probed } from "../choice/Job.ts"
import type { Endpoint } from "../connections/Endpoint.ts"
import { type NoChannel, openChannel } from "../connections/WebSockets.ts"
import { FrameLink } from "../frames/FrameLink.ts"
import { HttpLink } from "../http/HttpLink.ts"
import { LazyLink } from "./LazyLink.ts"

/** After a refusal, the upgrade is tried again this often: the proxy or the node may have changed. */
const retryMs = 30_000
/** The time limit for opening a WebSocket. */
const upgradeMs = 10_000

/** Shared by the links of one client. */
export interface Protocols {
  now(): number
  wantsFrames(): boolean
  fallsBack(reason: string): void
}

export class NodeLink extends LazyLink implements Probed {
  readonly endpoint: Endpoint
  readonly #listener: NodeListener
  readonly #protocols: Protocols
  #frames: FrameLink | null = null
  #http: HttpLink | null = null
  /** True if calls use HTTP while there are no frames. */
  #usesHttp = false
  #upgrade: AbortController | null = null
  #upgradeAt = -Infinity
  #isClosed = false

  constructor(endpoint: Endpoint, listener: NodeListener, protocols: Protocols) {
    super()
    this.endpoint = endpoint
    this.#protocols = protocols
    this.#listener = {
      ...listener,
      lost: (failure) => {
        // The node may have come back with another certificate or address.
        endpoint.reloadAfterLoss()
        listener.lost(failure)
      }
    }
  }

  get url(): string {
    return this.endpoint.url
  }

  get sendsSeparately(): boolean {
    return this.#frames === null && this.#usesHttp
  }

  get isTransferring(): boolean {
    return this.#http?.isTransferring === true
  }

  get keepsOrder(): boolean {
    return this.#frames !== null
  }

  /** For the calls that only HTTP has. */
  get http(): HttpLink {
    return this.#http ??= new HttpLink(this.endpoint, this.#listener)
  }

  close(): void {
    this.#isClosed = true
    this.#upgrade?.abort()
    this.#frames?.close()
    this.#http?.close()
    this.tell(new Unreachable({ message: `the connection to ${this.url} was closed` }))
  }

  /** The link to use now; null while the first one is being opened. */
  protected find(): Link | null {
    if (this.#frames !== null) return this.#frames
    if (!this.#protocols.wantsFrames()) this.#usesHttp = true
    else if (this.#upgrade === null && this.#protocols.now() >= this.#upgradeAt) this.#connect()
    return this.#usesHttp ? this.http : null
  }

  #connect(): void {
    const upgrade = this.#upgrade = new AbortController()
    const limit = setTimeout(() => upgrade.abort(new Error(`no connection within ${upgradeMs} ms`)), upgradeMs)
    // A browser's timer is a number.
    if (typeof limit === "object") limit.unref()
    openChannel(this.endpoint, upgrade.signal).finally(() => clearTimeout(limit)).then((channel) => {
      this.#upgrade = null
      if (this.#isClosed) channel.close()
      else this.#begin(channel)
    }, ({ failure, isRefused }: NoChannel) => {
      this.#upgrade = null
      if (this.#isClosed) return
      if (isRefused) return this.#fallBack(failure.message)
      if (this.#usesHttp) return void (this.#upgradeAt = this.#protocols.now() + retryMs)
      this.#listener.lost(failure)
      this.tell(failure)
    })
  }

  #begin(channel: Channel): void {
    const listener: NodeListener = {
      ...this.#listener,
      lost: (failure) => {
        if (this.#frames !== frames) return
        this.#frames = null
        if (frames.isVersionRefused) this.#fallBack(failure.message)
        else if (frames.wasIdle) this.#listener.idled?.()
        else this.#listener.lost(failure)
      }
    }
    const frames: FrameLink = new FrameLink(this.url, channel, listener, { token: this.endpoint.token })
    this.#frames = frames
    this.#usesHttp = false
    this.tell(frames)
  }

  #fallBack(reason: string): void {
    const wasWaiting = !this.#usesHttp
    this.#usesHttp = true
    this.#upgradeAt = this.#protocols.now() + retryMs
    this.#protocols.fallsBack(reason)
    if (wasWaiting) this.http.probe()
    this.tell(this.http)
  }
}
