/**
 * Receives a snapshot from the leader (thesis §5.1). Its pieces are stored, checked as a whole, turned into a state
 * beside the current one, and swapped in as one step. Meanwhile the node still answers its leader and applies entries.
 *
 * Invariants: pieces of different snapshots are never combined. A snapshot that the log or the state already covers
 * changes nothing, so `applied` never falls. A leader installs no snapshot.
 *
 * The log is kept if it has the snapshot's last entry, and otherwise a new one starts after that entry. If the node
 * crashes in between, its next start completes this. A snapshot that is damaged or cannot be written is discarded, and
 * sent again.
 */
import type { NodeId } from "../../domain/Identity.ts"
import type { SnapshotProgress } from "../../domain/MemberReport.ts"
import type { PeerMessageOf } from "../../domain/PeerMessage.ts"
import { isSameSnapshot, type SnapshotId } from "../../domain/Snapshot.ts"
import { sequenceOf, sessionOf } from "../../formats/RecordCodec.ts"
import type { StateMeta } from "../../ports/StateStore.ts"
import type { RowTables } from "../../store/tables/RowTables.ts"
import type { WriteSessions } from "../../store/tables/WriteSessions.ts"
import { readCommittedHistory, stopIfLost } from "../log/LostByLeader.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { findLostInSnapshot } from "../rules/LostEntries.ts"
import { maxWindowBytes } from "../rules/SnapshotWindow.ts"
import { SnapshotRoom } from "../space/SnapshotRoom.ts"
import type { Incoming, SnapshotEvent } from "./SnapshotTasks.ts"

/** Bytes that may wait to be stored. A leader has fewer in flight. */
const waitingMost = 2 * maxWindowBytes

type Piece = PeerMessageOf<"SnapshotPiece">
type IncomingEvent = Extract<SnapshotEvent, { _tag: "SnapshotKept" | "SnapshotPrepared" | "SnapshotRefused" }>
type Progress = PeerMessageOf<"SnapshotReply">["progress"]

export class SnapshotReceiving {
  /** The snapshot that is being received or installed. */
  incoming: Incoming | null = null
  private readonly node: NodeState
  readonly room: SnapshotRoom

  constructor(node: NodeState) {
    this.node = node
    this.room = new SnapshotRoom(node)
  }

  /** True if this node can follow its leader only after this snapshot is installed. */
  get isAwaited(): boolean {
    return this.incoming !== null && this.incoming.id.last.index > this.node.machine.applied
  }

  /** The progress of the awaited snapshot, or null. */
  get progress(): SnapshotProgress | null {
    const { incoming } = this
    return incoming !== null && this.isAwaited
      ? { receivedBytes: incoming.kept, sizeBytes: incoming.id.bytes }
      : null
  }

  /** Handles a piece from the leader of this term. */
  takePiece(from: NodeId, piece: Piece): void {
    const { node } = this
    const { data, id, offset } = piece
    // This comes first, because a node that lacks room discards its state before it stores a piece.
    stopIfLost(findLostInSnapshot(readCommittedHistory(node), id.last, piece.termStarts))
    if (this.holds(id)) {
      const { incoming } = this
      if (incoming !== null && incoming.phase !== "Installing" && isSameSnapshot(incoming.id, id)) this.drop()
      // A snapshot holds only committed entries, so the log is committed up to its end.
      node.commitTo(id.last.index)
      return this.answer(from, id, id.bytes, "done")
    }
    const incoming = this.begin(from, piece)
    if (incoming === null) return
    if (!isSameSnapshot(incoming.id, id)) return this.answer(from, id, 0, "installing")
    if (incoming.phase !== "Receiving") return this.answer(from, id, id.bytes, "installing")
    incoming.at = node.now
    const fits = incoming.taken - incoming.kept + data.length <= waitingMost && offset + data.length <= id.bytes
    if (data.length === 0 || offset !== incoming.taken || !fits) {
      return this.answer(from, id, incoming.kept, "receiving")
    }
    incoming.taken += data.length
    node.parts.snapshots.append(data)
  }

  /** Handles events of the background fibers that store and prepare the snapshot. */
  take(event: IncomingEvent): void {
    const { incoming, node } = this
    if (incoming === null || !isSameSnapshot(incoming.id, event.id)) return
    switch (event._tag) {
      case "SnapshotKept":
        incoming.kept = event.bytes
        if (incoming.kept < incoming.id.bytes) return this.report(incoming.id, incoming.kept, "receiving")
        incoming.phase = "Preparing"
        node.parts.snapshots.prepare()
        return this.report(incoming.id, incoming.kept, "installing")
      case "SnapshotPrepared": {
        const { clusterId, last } = event.header
        const isOurs = clusterId === null || clusterId === node.clusterId
        if (!isOurs || last.index !== incoming.id.last.index || last.term !== incoming.id.last.term) {
          this.report(incoming.id, 0, "damaged")
          return this.drop()
        }
        incoming.phase = "Prepared"
        return this.tryInstall()
      }
      case "SnapshotRefused":
        if (event.lacksRoom === true) this.room.fail(incoming.id)
        this.report(incoming.id, 0, event.malformed ? "damaged" : "receiving")
        return this.drop()
    }
  }

  /**
   * Installs the prepared snapshot, unless the log has caught up meanwhile. It waits during a checkpoint, and until the
   * sender's term is durable: after a power loss, this node must not take an earlier leader for one that lost entries.
   */
  tryInstall(): void {
    const { incoming, node } = this
    if (incoming?.phase !== "Prepared") return
    if (node.role === "Leader" || this.holds(incoming.id)) return this.drop()
    if (node.machine.isFrozen || node.durable.term < incoming.term) return
    incoming.phase = "Installing"
    node.machine.replace()
    node.parts.snapshots.install()
  }

  /**
   * The store's state now is the snapshot's. If the log contains the snapshot's last entry, later entries stay;
   * otherwise the log begins anew (thesis §5.1, figure 5.3). Writes that waited for an entry in between cannot learn
   * their outcome.
   */
  installed(meta: StateMeta, tables: RowTables): void {
    const { node } = this
    const { log, machine, parts } = node
    const { applied, membership } = meta
    this.incoming = null
    machine.replaced(meta, tables)
    this.room.installed()
    const keepsLog = log.termAt(applied.index) === applied.term
    if (!keepsLog) {
      log.reset(applied)
      node.disk.reset(applied)
      node.ownMembership.reset(applied.index, membership)
      node.forgetStrangers()
    }
    if (parts.observer !== null) parts.observer.installed(node.view, applied, keepsLog)
    node.commitTo(applied.index)
    node.writes.passed(applied, (record) => mayHold(machine.sessions, record))
    node.counters.snapshotsInstalled++
  }

  /**
   * The disk reserve is reached. The remaining space belongs to the log and the state, because their first failed write
   * would end the node. A prepared snapshot is kept, since it needs hardly any more space.
   */
  giveUp(): void {
    const { incoming } = this
    if (incoming?.phase !== "Receiving" && incoming?.phase !== "Preparing") return
    this.drop()
    this.room.fail(incoming.id)
  }

  /** Returns the snapshot that a piece belongs to, or null to ignore the piece. The first piece begins a new one. */
  private begin(from: NodeId, { data, id, offset, term }: Piece): Incoming | null {
    const { incoming, node } = this
    const { now, parts } = node
    if (incoming !== null) {
      if (isSameSnapshot(incoming.id, id)) return incoming
      // A complete snapshot is installed first. The log continues from there, or the newer snapshot follows.
      if (incoming.phase !== "Receiving") return incoming
      const isNewer = term > incoming.term || id.last.index > incoming.id.last.index
      if (!isNewer && now - incoming.at < 2 * parts.electionTimeout) return null
    }
    if (!this.room.make(id)) return null
    if (offset !== 0 || data.length === 0) {
      this.answer(from, id, 0, "receiving")
      return null
    }
    const since = incoming?.since ?? now
    this.incoming = { id, from, term, taken: 0, kept: 0, since, at: now, phase: "Receiving" }
    parts.snapshots.receive(id)
    return this.incoming
  }

  /** True if this node needs nothing from the snapshot. */
  private holds({ last }: SnapshotId): boolean {
    const { commit, log } = this.node
    return last.index <= commit || log.termAt(last.index) === last.term
  }

  private drop(): void {
    this.incoming = null
    this.node.parts.snapshots.abandon()
  }

  private answer(to: NodeId, id: SnapshotId, offset: number, progress: Progress): void {
    const { node } = this
    const { term } = node
    node.whenDurable(() => {
      if (node.term === term) node.send(to, { _tag: "SnapshotReply", term, id, offset, progress })
    })
  }

  /** Tells the current leader, which may be sending the snapshot, about its progress. */
  private report(id: SnapshotId, offset: number, progress: Progress): void {
    const { id: self, leader } = this.node
    if (leader !== null && leader !== self) this.answer(leader, id, offset, progress)
  }
}

/** True if a state with these sessions may already include the write in `record`. */
const mayHold = (sessions: WriteSessions, record: Uint8Array): boolean => {
  const id = sessionOf(record)
  const window = sessions.find(id)?.window
  if (window === undefined) return id !== 0
  return sequenceOf(record) < window.floor || window.find(sequenceOf(record)) >= 0
}
