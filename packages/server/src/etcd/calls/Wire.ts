/** The transport of one call: a stream of HTTP/2, or a request with JSON. */
import type { Status } from "./Status.ts"

/** A write of at most this size needs no turn. It is one frame of HTTP/2. */
export const smallBytes: number = 16 * 1024

/** Writes at most so many bytes, and returns their number. */
export type Turn = (maxBytes: number) => number

/** Its bytes are messages with gRPC's prefixes, cut anywhere. */
export interface Wire {
  /** Calls `taken` when the connection has taken the bytes. There is one write at a time, of at most 256 KiB. */
  write(bytes: Uint8Array, taken: () => void): void
  /** Calls `turn` when the other calls of the connection have had theirs. Absent if the call has it alone. */
  awaitTurn?(turn: Turn): void
  /** Ends the response, after `last`. The transport then calls `Exchange.close` when the client has it, or is gone. */
  end(status: Status, last: Uint8Array | null): void
  /** Cuts the call off, because its client is stuck or a message cannot be completed. */
  reset(): void
  /** Stops and resumes the request's bytes. */
  pause(): void
  resume(): void
}

/** The metadata of a call. */
export interface Arrival {
  /** The socket, as the gate and the listener know it. */
  readonly connection: object
  /** The secret of a token. */
  readonly secret: string | undefined
  /** The client's deadline, in milliseconds from now; `Infinity` without one. */
  readonly timeoutMs: number
  /** The metadata `hasleader`. */
  readonly requiresLeader: boolean
  readonly traceparent: unknown
}
