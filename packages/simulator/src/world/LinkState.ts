/** One direction of the link between two simulated nodes. */
import type { laneOf } from "@distkv/core"

export interface LinkState {
  isCut: boolean
  clogUntil: number
  /** After a reset, there is no connection until this time, and all that was sent before it is lost. */
  closedUntil: number
  /** Additional delay of all messages, in milliseconds. */
  extraMs: number
  /** A bandwidth of its own, instead of that of all links. */
  bytesPerMs: number | null
  /** Bytes in flight, without duplicates made by the network. */
  bytesInFlight: number
  /** Arrival time of the last message of each lane, for keeping the order. */
  readonly lastArrival: Record<ReturnType<typeof laneOf>, number>
  /** Time at which the last message has left the link. All lanes share its bandwidth. */
  passedAt: number
  /** The same for the last message that took long to pass. Its bytes arrive meanwhile. */
  saturatedUntil: number
}

export const makeLinkState = (): LinkState => ({
  isCut: false,
  clogUntil: 0,
  closedUntil: 0,
  extraMs: 0,
  bytesPerMs: null,
  bytesInFlight: 0,
  lastArrival: { raft: 0, control: 0, bulk: 0 },
  passedAt: 0,
  saturatedUntil: 0
})
