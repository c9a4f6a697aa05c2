/** The limits of the HTTP interface. They apply to plain, TLS and tunnelled connections alike. */
import { Setting } from "@distkv/core/internal"
import type { Duration } from "effect"

const MiB = 1024 * 1024

const time = (name: string, initial: Duration.Input, flag: string): ReturnType<typeof Setting.duration> => ({
  ...Setting.duration({ minimum: 1, maximum: "1 day", default: initial, flag }),
  name
})

export const httpLimits = {
  /** The time for a TLS handshake, and for the headers of a request. Default: 10 s. */
  headersTimeout: time("httpHeadersTimeout", "10 seconds", "The time for a TLS handshake, and for a request's headers"),
  /** The time in which a whole request must arrive. Default: 30 s. */
  requestTimeout: time("httpRequestTimeout", "30 seconds", "The time in which a request and its body must arrive"),
  /** How long a connection stays open between requests. Default: 15 s. */
  idleTimeout: time("httpIdleTimeout", "15 seconds", "How long a connection stays open between requests"),
  /** The time in which a client must read a reply. Default: 30 s. */
  writeTimeout: time("httpWriteTimeout", "30 seconds", "The time in which a client must read a reply"),
  /** The target and the headers of a request must be smaller than this, in bytes. Default: 16 KiB. */
  maxHeaderBytes: Setting.bytes(16 * 1024, {
    name: "httpMaxHeaderBytes",
    flag: "The limit for the URL and the headers of a request (default: 16KiB)"
  }),
  /** The maximum number of connections, including tunnelled ones. Default: 8,192. */
  maxConnections: Setting.count(8192, {
    name: "httpMaxConnections",
    flag: "The maximum number of HTTP connections, including those through SSH (default: 8192)"
  }),
  /** The same for one IP address, or for one SSH key. Default: 0, which means no separate limit. */
  maxConnectionsPerClient: Setting.count(0, {
    minimum: 0,
    name: "httpMaxConnectionsPerClient",
    flag: "The maximum number of HTTP connections of one IP address or SSH key (default: 0, no separate limit)"
  }),
  /** The maximum size of the bodies of all requests in progress, in bytes. Default: 256 MiB. */
  bodyMemory: Setting.bytes(256 * MiB, {
    name: "httpBodyMemory",
    flag: "The total size of the bodies of requests in progress (default: 256MiB)"
  }),
  /** The maximum size of all replies that clients have not read yet, in bytes. Default: 256 MiB. */
  replyMemory: Setting.bytes(256 * MiB, {
    name: "httpReplyMemory",
    flag: "The total size of replies that clients have not read yet (default: 256MiB)"
  })
}

export const etcdSettings = {
  etcdProgressInterval: Setting.duration({
    minimum: "10 millis",
    maximum: "1 day",
    default: "10 minutes",
    flag: "With --etcd: the pause between the progress messages of a watch that asks for them"
  })
}

/** etcd's own limit for a request, which its users expect. */
export const etcdValueBytes: number = 1.5 * MiB

/** The limits of the HTTP interface. Each has a default. */
export type HttpLimits = Setting.Inputs<typeof httpLimits>
