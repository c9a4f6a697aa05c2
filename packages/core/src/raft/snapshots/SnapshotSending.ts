/**
 * Sends snapshots to followers that need entries the leader has dropped (thesis §5.1). One snapshot is built for all of
 * them and sent in pieces, a few at a time. Each piece names its snapshot, so that a follower can resume after a broken
 * connection.
 *
 * Invariants: no piece is read beyond the window. A snapshot is sent only while the log continues from it. For an
 * unreachable follower it is read at most once per heartbeat.
 */
import type { NodeId } from "../../domain/Identity.ts"
import type { SnapshotProgress } from "../../domain/MemberReport.ts"
import type { PeerMessageOf } from "../../domain/PeerMessage.ts"
import type { LogIndex } from "../../domain/Position.ts"
import { isSameSnapshot, type SnapshotId } from "../../domain/Snapshot.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { backOff } from "../rules/BackOff.ts"
import type { Progress } from "../rules/Progress.ts"
import { SnapshotWindow } from "../rules/SnapshotWindow.ts"
import type { SnapshotEvent } from "./SnapshotTasks.ts"

interface Transfer {
  readonly id: SnapshotId
  window: SnapshotWindow
  acknowledged: number
  sent: number
  reading: boolean
  /** True if the link did not take a piece. Nothing more is read before the next heartbeat. */
  held: boolean
  /** The last progress (milliseconds, monotonic). */
  movedAt: number
  /** How often pieces were sent again since then without an answer. This keeps a slow link from filling with copies. */
  repeats: number
}

export class SnapshotSending {
  private readonly node: NodeState
  private readonly progress: ReadonlyMap<NodeId, Progress>
  private readonly transfers = new Map<NodeId, Transfer>()
  private building = false
  /** True from a heartbeat until the end of its turn. */
  private mayDrop = false
  /**
   * Followers that found a snapshot damaged: how often in a row, and until when they get none (milliseconds,
   * monotonic).
   */
  private readonly refusals = new Map<NodeId, { readonly times: number; readonly until: number }>()
  /** The last snapshot that was reported as damaged. Running transfers may finish, but no new one begins with it. */
  private suspect: SnapshotId | null = null

  constructor(node: NodeState, progress: ReadonlyMap<NodeId, Progress>) {
    this.node = node
    this.progress = progress
  }

  /** The lowest index after which a follower in contact will need entries; infinite if none does. */
  needed(isLive: (id: NodeId) => boolean): number {
    let needed = Number.POSITIVE_INFINITY
    for (const [id, progress] of this.progress) {
      if (progress.forgot || progress.lacksRoom || !isLive(id)) continue
      const place = progress.state === "Snapshot" ? this.transfers.get(id)?.id.last.index ?? 0 : progress.match
      needed = Math.min(needed, place)
    }
    return needed
  }

  /** The progress of the snapshot that `id` needs. */
  progressOf(id: NodeId): SnapshotProgress {
    const transfer = this.transfers.get(id)
    return transfer === undefined
      ? { receivedBytes: 0, sizeBytes: null }
      : { receivedBytes: transfer.acknowledged, sizeBytes: transfer.id.bytes }
  }

  /** True if `flush` has nothing to do, unless a follower needs a snapshot. */
  get isIdle(): boolean {
    return this.transfers.size === 0 && !this.mayDrop
  }

  /** Sends pieces to the followers that may get some now. After a heartbeat, it drops a snapshot that none needs. */
  flush(): void {
    for (const [id, progress] of this.progress) {
      if (progress.state === "Snapshot" && !progress.forgot) this.serve(id, progress)
      else this.transfers.delete(id)
    }
    if (!this.mayDrop) return
    this.mayDrop = false
    // This comes after serving, since a snapshot that was built in this turn had no transfer before.
    const { snapshots } = this.node.parts
    if (this.transfers.size === 0 && !this.building && snapshots.current() !== null) snapshots.drop()
  }

  /** Called with every heartbeat: sends lost pieces again, and asks silent followers for their progress. */
  retry(): void {
    const { node, refusals } = this
    if (refusals.size > 0) { for (const id of refusals.keys()) if (!this.progress.has(id)) refusals.delete(id) }
    for (const [id, transfer] of this.transfers) {
      if (!this.progress.has(id)) {
        this.transfers.delete(id)
        continue
      }
      transfer.held = false
      const quiet = node.now - transfer.movedAt
      if (quiet < 2 * node.parts.heartbeat) continue
      // No piece is lost only because its follower is far away, or its link is slow.
      const roundTripMs = transfer.window.estimateRoundTrip(node.parts.electionTimeout)
      // These waits need no upper limit, since any answer to the empty piece below ends them.
      if (quiet >= 2 ** (transfer.repeats + 1) * Math.max(node.parts.heartbeat, roundTripMs)) {
        transfer.repeats++
        transfer.sent = transfer.acknowledged
      }
      // An empty piece asks for the follower's progress. It also is the only heartbeat that this follower gets
      // meanwhile.
      this.send(id, transfer, transfer.id.bytes, new Uint8Array(0))
    }
    this.mayDrop = true
  }

  /** Handles a snapshot that was built, or bytes that were read. */
  take(event: Extract<SnapshotEvent, { readonly _tag: "SnapshotBuilt" | "SnapshotRead" }>): void {
    if (event._tag === "SnapshotBuilt") {
      this.building = false
      return
    }
    const transfer = this.transfers.get(event.to)
    if (transfer === undefined || !isSameSnapshot(transfer.id, event.id)) return
    transfer.reading = false
    if (event.data.length === 0 || event.offset !== transfer.sent) return
    if (this.send(event.to, transfer, event.offset, event.data)) {
      transfer.sent += event.data.length
      transfer.window.sent(transfer.sent, this.node.now)
    } else transfer.held = true
  }

  /**
   * Handles a follower's reply about its snapshot. Returns the index after which its log begins anew, if that is known.
   */
  receive(from: NodeId, { id, offset, progress }: PeerMessageOf<"SnapshotReply">): LogIndex | null {
    const { node } = this
    const transfer = this.transfers.get(from)
    if (transfer === undefined || !isSameSnapshot(transfer.id, id)) return null
    if (progress === "done") {
      this.transfers.delete(from)
      this.refusals.delete(from)
      return id.last.index
    }
    if (progress === "damaged") {
      this.transfers.delete(from)
      this.suspect = id
      const times = (this.refusals.get(from)?.times ?? 0) + 1
      this.refusals.set(from, { times, until: node.now + backOff(times, node.parts.electionTimeout) })
      return null
    }
    if (progress === "installing") transfer.acknowledged = id.bytes
    else if (offset > transfer.acknowledged) {
      // The first reply may tell of bytes from an earlier leader.
      this.progress.get(from)?.count(Math.min(offset - transfer.acknowledged, transfer.window.bytes))
      transfer.window.acknowledged(offset, node.now)
      transfer.acknowledged = Math.min(offset, id.bytes)
    } else if (offset < transfer.acknowledged && node.now - transfer.movedAt > node.parts.electionTimeout / 2) {
      // The follower has lost pieces, perhaps in a restart.
      transfer.acknowledged = offset
      transfer.sent = offset
      transfer.window = new SnapshotWindow(node.now)
    } else {
      // Since it answers, nothing sent earlier is still in flight. Lost pieces are due soon, however long it was
      // silent.
      if (offset === transfer.acknowledged && transfer.repeats > 0) {
        transfer.repeats = 0
        transfer.movedAt = node.now
      }
      return null
    }
    transfer.movedAt = node.now
    transfer.repeats = 0
    transfer.sent = Math.max(transfer.sent, transfer.acknowledged)
    return null
  }

  /** This node no longer leads. */
  end(): void {
    const { snapshots } = this.node.parts
    if (this.building || snapshots.current() !== null) snapshots.drop()
  }

  private serve(id: NodeId, { contactAt }: Progress): void {
    const { node } = this
    const current = node.parts.snapshots.current()
    let transfer = this.transfers.get(id)
    if (node.now < (this.refusals.get(id)?.until ?? 0)) return
    const isSuspect = transfer === undefined && this.suspect !== null && current !== null &&
      isSameSnapshot(current, this.suspect)
    if (current === null || isSuspect || current.last.index < node.log.base.index) {
      this.transfers.delete(id)
      // For a member that is down, each snapshot would be outdated before it is needed.
      if (node.now - contactAt < 2 * node.parts.electionTimeout) this.build()
      return
    }
    if (transfer === undefined || !isSameSnapshot(transfer.id, current)) {
      const start = { acknowledged: 0, sent: 0, reading: false, held: false, movedAt: node.now, repeats: 0 }
      transfer = { id: current, window: new SnapshotWindow(node.now), ...start }
      this.transfers.set(id, transfer)
    }
    if (transfer.reading || transfer.held || transfer.sent >= current.bytes) return
    const { bytes: windowBytes, pieceBytes } = transfer.window
    if (transfer.sent - transfer.acknowledged + pieceBytes > windowBytes) return
    transfer.reading = true
    node.parts.snapshots.read(id, current, transfer.sent, pieceBytes)
  }

  private build(): void {
    if (this.building) return
    this.building = true
    this.suspect = null
    this.node.parts.snapshots.build()
  }

  /** Until the follower has accepted a piece, each one names the snapshot's terms, which it compares with its own. */
  private send(to: NodeId, { acknowledged, id }: Transfer, offset: number, data: Uint8Array): boolean {
    const { node, node: { machine, term } } = this
    const claim = { term, votedFor: node.id, index: 0 as LogIndex }
    const piece = { _tag: "SnapshotPiece", term, id, offset, data } as const
    const termStarts = acknowledged > 0
      ? []
      : machine.tables.termStarts.all.filter(({ index }) => index <= id.last.index)
    return node.send(to, termStarts.length === 0 ? piece : { ...piece, termStarts }, claim)
  }
}
