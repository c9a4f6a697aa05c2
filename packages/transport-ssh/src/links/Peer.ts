/** What a node keeps about another one, across connections. */
import type { Membership, NodeId } from "@distkv/core"
import { findMember } from "@distkv/core/internal"
import type { PeerConnection } from "../wire/PeerConnection.ts"
import { learnerPace } from "../wire/Pings.ts"
import type { MemberDialer } from "./MemberDialer.ts"

export class Peer {
  readonly id: NodeId
  link: PeerConnection | null = null
  dialer: MemberDialer | null = null
  /** As announced on the last connection. */
  level: number | null = null
  /** True if the last attempt to connect was refused, and there has been no link since. */
  isDown = false
  sentBytes = 0
  receivedBytes = 0
  droppedMessages = 0
  private unused: { readonly link: PeerConnection; readonly bytes: number; readonly since: number } | null = null

  constructor(id: NodeId) {
    this.id = id
  }

  /**
   * Closes a link that is not needed and has carried no message for `afterMs`. A node that lags may take its leader for
   * a learner, so the membership alone does not decide.
   */
  closeIfUnused(isNeeded: boolean, now: number, afterMs: number): void {
    const { link, unused } = this
    const bytes = this.sentBytes + this.receivedBytes
    if (link === null || isNeeded) this.unused = null
    else if (unused?.link !== link || unused.bytes !== bytes) this.unused = { link, bytes, since: now }
    else if (now - unused.since >= afterMs) link.close("two learners need no link")
  }
}

const isLearner = (membership: Membership, id: NodeId): boolean =>
  (findMember(membership, id)?.standing ?? "voter") !== "voter"

/** The pace of the pings between two nodes. */
export const choosePace = (membership: Membership, own: NodeId, peer: NodeId = own): number =>
  isLearner(membership, own) || isLearner(membership, peer) ? learnerPace : 1

/** Names the other end of a connection for the log. */
export const describePeer = (connection: PeerConnection): string =>
  connection.peer === null
    ? `a peer with the key ${connection.key.fingerprint}`
    : `${connection.peer.nodeId} (${connection.key.fingerprint})`
