/**
 * The port over which a service beside the store talks to its own kind on other members. Raft does not use it.
 *
 * A transport opens a lane on each connection between two members that both provide this service. A lane delivers its
 * frames in order, without gaps or repeats, until it closes. It closes on both sides when the peer is silent for an
 * election timeout. It buffers without a limit, so its user must limit what is on its way.
 */
import { Context } from "effect"

/** Neither function may throw. */
export interface LaneReceiver {
  readonly receive: (frame: Uint8Array) => void
  readonly closed: () => void
}

/** Takes a new lane to an authenticated member. A frame has at most 1 MiB, and must not change after `send`. */
export type TakeLane = (peer: string, send: (frame: Uint8Array) => void) => LaneReceiver

export const MemberLanes = Context.Reference<TakeLane | null>("@distkv/core/MemberLanes", { defaultValue: () => null })
