/** The faults of a simulated network. */
import type { NodeId, PeerMessage } from "@distkv/core"

/** The current behaviour of all links. Times are in milliseconds. */
export interface NetworkFaults {
  minDelayMs: number
  /** Mean of the exponential part of the delay. */
  meanDelayMs: number
  /** Bandwidth of a link, in bytes per millisecond. Messages are sent one after another. */
  bytesPerMs: number
  /**
   * Maximum number of bytes in flight to one peer. Further messages are dropped immediately, which the sender notices.
   */
  linkBytes: number
  /** Probability and maximum of a large additional delay. */
  spikeChance: number
  spikeMs: number
  dropChance: number
  /** Additional drop probability by type of message. */
  dropTypes: ReadonlyMap<PeerMessage["_tag"], number>
  /** Probability of a second copy that arrives shortly after the first. */
  duplicateChance: number
  /** Probability of a copy that arrives much later, up to `replayMs`, across terms and restarts. */
  replayChance: number
  replayMs: number
  /**
   * If true, messages on the same lane of a link may overtake each other. Otherwise they arrive in the order in which
   * they were sent.
   */
  reorders: boolean
}

/** A network without faults and with short delays. */
export const calmNetwork = (): NetworkFaults => ({
  minDelayMs: 0.2,
  meanDelayMs: 0.5,
  bytesPerMs: Number.POSITIVE_INFINITY,
  linkBytes: 16 * 1024 * 1024,
  spikeChance: 0,
  spikeMs: 0,
  dropChance: 0,
  dropTypes: new Map(),
  duplicateChance: 0,
  replayChance: 0,
  replayMs: 60_000,
  reorders: false
})

/** A message in flight. */
export interface Packet {
  readonly from: NodeId
  readonly to: NodeId
  readonly message: PeerMessage
  /** The encoded message, from which the received message is decoded. */
  readonly bytes: Uint8Array
  readonly sentAt: number
}

/** A filter's decision about a packet when it is sent. Held packets wait for `release`. */
export type PacketFate = "deliver" | "drop" | "hold"

/** Number of occurrences of each fault. */
export interface NetworkCounts {
  sent: number
  delivered: number
  dropped: number
  /** Dropped because of their type. */
  droppedByType: number
  duplicated: number
  replayed: number
  spiked: number
  cut: number
  clogged: number
  overflowed: number
  reordered: number
  /** Delayed by other messages on the link. */
  queued: number
}

export const noCounts = (): NetworkCounts => ({
  sent: 0,
  delivered: 0,
  dropped: 0,
  droppedByType: 0,
  duplicated: 0,
  replayed: 0,
  spiked: 0,
  cut: 0,
  clogged: 0,
  overflowed: 0,
  reordered: 0,
  queued: 0
})
