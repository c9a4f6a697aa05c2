/**
 * A leader's replication: what each follower holds, what it gets next, and when it was last in contact (§5.3).
 *
 * Every append carries the number of the leader's latest round of contact, and every reply the highest number received.
 * So a reply proves contact at the beginning of its round, however late it arrives.
 */
import { Equal } from "effect"
import type { NodeId } from "../../domain/Identity.ts"
import type { LogEntry } from "../../domain/LogEntry.ts"
import { directoryOf } from "../../domain/PeerDirectory.ts"
import type { AppendRequest, PeerMessageOf } from "../../domain/PeerMessage.ts"
import { before, type LogIndex, logStart, type Term } from "../../domain/Position.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { ContactRounds } from "../rules/ContactRounds.ts"
import { agreeingUpTo } from "../rules/LogMatching.ts"
import { Progress } from "../rules/Progress.ts"
import { SnapshotSending } from "../snapshots/SnapshotSending.ts"
import { Recipients } from "./Recipients.ts"

/** The most bytes of entries in one append, which has at least one entry. */
const maxAppendBytes = 1024 * 1024
/** The most entries in one append, since a follower takes them in one step. */
const maxAppendEntries = 4096
/** The beginnings of rounds are remembered to this fraction of an election timeout. */
const roundGrain = 1 / 64

export class Replication {
  readonly progress = new Map<NodeId, Progress>()
  /** The same as a list, which is cheaper to walk in each turn. */
  private followers: ReadonlyArray<{ readonly id: NodeId; readonly progress: Progress }> = []
  round = 0
  /** The time of the store's clock, if the followers have to know it. */
  clock: number | undefined = undefined
  private readonly node: NodeState
  private readonly readForPeer: (id: NodeId, from: LogIndex) => void
  private readonly rounds: ContactRounds
  readonly snapshots: SnapshotSending
  /** True if an append is due for every follower in this turn, with or without entries. */
  private broadcast = false
  /** The last append of this turn. Followers in the same position get the same object, which is encoded only once. */
  private last: AppendRequest | null = null
  /** True if removed members get this turn's appends and no later ones. */
  private dismisses = false
  readonly recipients: Recipients
  /** True if nothing is deferred in this turn. */
  private releases = false

  /** `readForPeer` reads entries that have left the memory window; `EntriesRead` follows. */
  constructor(node: NodeState, readForPeer: (id: NodeId, from: LogIndex) => void) {
    this.node = node
    this.snapshots = new SnapshotSending(node, this.progress)
    this.recipients = new Recipients(node, this.progress)
    this.readForPeer = readForPeer
    this.rounds = new ContactRounds(node.parts.electionTimeout * roundGrain)
    this.follow()
  }

  /**
   * Replicates to all other members of the membership in force, and to members whose removal is not committed yet,
   * since they have to learn of it.
   */
  follow(): void {
    const { log, memberships, now } = this.node
    const { members } = directoryOf(memberships.current, memberships.lastCommitted)
    for (const { id } of members) {
      if (id === this.node.id || this.progress.has(id)) continue
      this.progress.set(id, new Progress((log.last + 1) as LogIndex, now))
    }
    for (const id of this.progress.keys()) {
      if (!members.some((member) => member.id === id)) this.progress.delete(id)
    }
    this.followers = Array.from(this.progress, ([id, progress]) => ({ id, progress }))
  }

  /** A membership was committed. All followers hear of it in this turn, and removed members hear nothing after it. */
  dismiss(): void {
    this.broadcast = true
    this.dismisses = true
    this.release()
  }

  /** Sends the deferred appends in this turn. */
  release(): void {
    this.releases = true
  }

  /** Called with every heartbeat: begins a round, and tries links again that accepted nothing. */
  beat(): void {
    for (const progress of this.progress.values()) progress.refused = false
    this.snapshots.retry()
    this.beginRound()
    this.release()
  }

  /** A caller on the follower `id` waits until that knows that `index` is committed. */
  awaited(id: NodeId, index: LogIndex): void {
    this.progress.get(id)?.awaitCommit(index)
  }

  /** True if `id` was sent the entry at `index` and its commit, and finds the outcome of its write there. */
  hasTold(id: NodeId, index: LogIndex): boolean {
    const progress = this.progress.get(id)
    return progress?.state === "Replicate" && progress.watched !== null && progress.next > index &&
      progress.told >= index
  }

  /** The follower `id` tells what its watches wait for. */
  reported(id: NodeId, { watched }: PeerMessageOf<"LinkReport">): void {
    const progress = this.progress.get(id)
    if (progress === undefined) return
    if (watched !== undefined && watched.length > 0 && !Equal.equals(watched, progress.watched)) {
      // Earlier entries were not compared with these ranges.
      progress.awaitCommit(this.node.commit)
      progress.awaitCommit(this.node.log.last)
    }
    progress.watched = watched ?? null
  }

  /** Begins a round of contact, of which a quorum hears in this turn. Returns its number. */
  beginRound(): number {
    this.round++
    this.rounds.begin(this.round, this.node.now)
    this.broadcast = true
    return this.round
  }

  /** The last index that `id` holds durably. For this node, its own disk counts. */
  readonly match = (id: NodeId): LogIndex =>
    id === this.node.id ? this.node.durable.index : this.matchOf(this.progress.get(id))

  /**
   * How many entries of this leader's log `id` lacks; null if that is not known yet. Entries before the start of the
   * log do not count: they arrive as a snapshot, and indexes jump if a backup was restored.
   */
  lag(id: NodeId): number | null {
    const { log } = this.node
    const progress = this.progress.get(id)
    if (progress !== undefined && progress.state === "Probe" && progress.match === 0) return null
    return Math.max(0, log.last - Math.max(log.base.index, this.match(id)))
  }

  private matchOf(progress: Progress | undefined): LogIndex {
    return progress === undefined || progress.forgot ? (0 as LogIndex) : progress.match
  }

  /** Bytes of entries in flight to all followers. */
  get inflightBytes(): number {
    let bytes = 0
    for (const progress of this.progress.values()) bytes += progress.bytesUnderWay
    return bytes
  }

  /** True if `id` was in contact less than `withinMs` milliseconds ago. */
  isLive(id: NodeId, withinMs: number): boolean {
    if (id === this.node.id) return true
    const progress = this.progress.get(id)
    return progress !== undefined && !progress.forgot && this.node.now - progress.contactAt < withinMs
  }

  /** When `id` last failed to keep up with the log, in milliseconds. */
  lateAt(id: NodeId): number {
    return this.progress.get(id)?.lateAt ?? this.node.now
  }

  /** True if `id` has answered `round` or a later one. */
  answered(id: NodeId, round: number): boolean {
    return id === this.node.id || (this.progress.get(id)?.round ?? -1) >= round
  }

  /** Handles a follower's reply in this term. */
  receive(from: NodeId, reply: PeerMessageOf<"AppendReply">): void {
    const progress = this.progress.get(from)
    if (progress === undefined || progress.forgot || reply.round > this.round) return
    if (!reply.matched) progress.judge(reply.hint, reply.round)
    if (progress.forgot) return
    progress.refused = false
    let isNews = reply.round > progress.round
    if (isNews) {
      progress.round = reply.round
      progress.answered(this.rounds.beganBy(reply.round))
    }
    if (!reply.matched) this.rejected(progress, reply)
    else if (reply.index <= this.node.log.last && progress.matched(reply.index, this.round)) isNews = true
    if (isNews) progress.contactAt = this.node.now
    progress.roundTime.noteAnswer(progress.round, this.node.now)
    progress.entryTime.noteAnswer(progress.match, this.node.now)
  }

  private rejected(progress: Progress, { hint, index }: PeerMessageOf<"AppendReply">): void {
    const { log } = this.node
    const { base } = log
    const agreed = agreeingUpTo(log, hint)
    // Dropped entries cannot be compared. If the logs agree only before the base, that counts as no agreement.
    const isBefore = hint.index < base.index || (hint.index === base.index && hint.term !== base.term) ||
      (agreed.index === base.index && base.term > hint.term)
    if (isBefore) progress.rejected(index, { ...logStart, index: Math.min(hint.index, base.index - 1) as LogIndex })
    else if (progress.state !== "Snapshot") progress.rejected(index, agreed)
    else if (agreed.index > base.index) progress.helped(agreed.index)
  }

  /** Handles a follower's reply about its snapshot. */
  snapshotReply(from: NodeId, reply: PeerMessageOf<"SnapshotReply">): void {
    const done = this.snapshots.receive(from, reply)
    if (done !== null && done <= this.node.log.last) this.progress.get(from)?.helped(done)
  }

  /** The last index that all followers hold; infinite if there are none. */
  replicated(): number {
    let lowest = Number.POSITIVE_INFINITY
    for (const { progress } of this.followers) lowest = Math.min(lowest, progress.match)
    return lowest
  }

  /** Handles entries that were read for a follower. The log may have been compacted past them meanwhile. */
  entriesRead(id: NodeId, entries: ReadonlyArray<LogEntry>): void {
    const progress = this.progress.get(id)
    if (progress === undefined) return
    progress.reading = false
    const [first] = entries
    if (first?.index !== progress.next || !this.holds(entries)) return
    for (let at = 0; at < entries.length; at += maxAppendEntries) {
      if (!progress.maySend(this.node.parts.limits.inflightBytes)) return
      if (!this.sendEntries(id, progress, entries.slice(at, at + maxAppendEntries))) return
    }
  }

  /**
   * True if these entries are still in this log. Since they are contiguous, comparing the last one is enough (§5.3).
   */
  private holds(entries: ReadonlyArray<LogEntry>): boolean {
    const { log } = this.node
    const last = entries.at(-1)!
    return entries[0]!.index > log.base.index && log.termAt(last.index) === last.term
  }

  /** Sends each follower all that it may get now. */
  flush(): void {
    const { recipients } = this
    recipients.begin(this.round)
    let needsSnapshot = false
    for (const { id, progress } of this.followers) {
      if (progress.forgot) {
        progress.isDeferred = false
        if (this.broadcast) this.refuse(id, progress.match)
        continue
      }
      const { index: base } = this.node.log.base
      if (progress.next <= base || progress.state === "Snapshot") progress.needSnapshot(base)
      needsSnapshot ||= progress.state === "Snapshot"
      const owesCommit = this.owesCommit(progress)
      const isOwed = this.broadcast || progress.isDeferred || owesCommit
      if (!isOwed && progress.next > this.node.log.last) continue
      if (!this.releases && !owesCommit && recipients.mayWait(progress)) progress.isDeferred = true
      else if (isOwed) this.serve(id, progress)
      else this.sendNew(id, progress)
    }
    recipients.completeQuorum(this.round, this.serveQuorum)
    if (needsSnapshot || !this.snapshots.isIdle) this.snapshots.flush()
    this.broadcast = false
    this.releases = false
    this.last = null
    if (!this.dismisses) return
    this.dismisses = false
    this.follow()
  }

  /** Sends the new entries, or else an empty append. */
  private serve(id: NodeId, progress: Progress): void {
    progress.isDeferred = false
    if (!this.sendNew(id, progress)) this.sendAppend(id, progress, [])
  }

  /** A follower whose window is full is tried in each turn, so an empty append must bring a new round. */
  private readonly serveQuorum = (id: NodeId, progress: Progress): void => {
    const lacksRound = progress.roundTime.sent < this.round && this.recipients.confirmedRound < this.round
    if (lacksRound && !progress.refused) return this.serve(id, progress)
    progress.isDeferred = false
    this.sendNew(id, progress)
  }

  /** Tells a follower that it has lost acknowledged entries, so that it stops voting. */
  private refuse(id: NodeId, index: LogIndex): void {
    const { log, term } = this.node
    const lost = { term: log.termAt(index) ?? term, index }
    this.node.send(id, { _tag: "Refused", term, reason: "rolledBack", lost })
  }

  /** True if a caller or a watch on this follower waits for a commit that no append has announced yet. */
  private owesCommit({ awaited, awaitedFrom, refused, told }: Progress): boolean {
    return told < this.node.commit && told < awaited && awaitedFrom <= this.node.commit && !refused
  }

  private sendNew(id: NodeId, progress: Progress): boolean {
    const { log, parts } = this.node
    let sent = false
    while (progress.next <= log.last && !progress.reading && progress.maySend(parts.limits.inflightBytes)) {
      const entries = log.slice(progress.next, maxAppendBytes, maxAppendEntries)
      if (entries === undefined) {
        progress.reading = true
        this.readForPeer(id, progress.next)
        break
      }
      if (!this.sendEntries(id, progress, entries)) break
      sent = true
    }
    return sent
  }

  private sendEntries(id: NodeId, progress: Progress, entries: ReadonlyArray<LogEntry>): boolean {
    if (!this.sendAppend(id, progress, entries)) {
      progress.refused = true
      return false
    }
    let bytes = 0
    for (const entry of entries) bytes += entry.record.length
    progress.sent(entries.at(-1)!.index, bytes)
    progress.entryTime.noteSent(entries.at(-1)!.index, this.node.now)
    return true
  }

  private sendAppend(id: NodeId, progress: Progress, entries: ReadonlyArray<LogEntry>): boolean {
    const { commit, log, term } = this.node
    const previous = before(progress.next)
    const previousTerm = log.termAt(previous)
    if (previousTerm === undefined) throw new Error(`the log has no entry ${previous} that ${id} needs`)
    // A new round costs a reply of its own, so one that a quorum has answered waits for the next heartbeat.
    const isSettled = !this.releases && progress.watched !== null && this.recipients.confirmedRound === this.round
    const round = isSettled ? progress.roundTime.sent : this.round
    const append = this.appendOf(previous, previousTerm, round, entries, progress.silenceLimitMs)
    const sent = this.node.send(id, append, { term, votedFor: this.node.id, index: 0 as LogIndex })
    if (!sent) return false
    progress.told = commit
    progress.sentAt = this.node.now
    progress.roundTime.noteSent(append.round, this.node.now)
    return true
  }

  private appendOf(
    index: LogIndex,
    previousTerm: Term,
    round: number,
    entries: ReadonlyArray<LogEntry>,
    silenceLimitMs: number
  ): AppendRequest {
    const { clock, last } = this
    const { commit, term } = this.node
    // These entries are contiguous and come from one log, so equal ends mean equal entries.
    if (
      last !== null && last.previous.index === index && last.term === term && last.committed === commit &&
      last.round === round && last.entries.length === entries.length && last.entries.at(-1) === entries.at(-1) &&
      (last.silenceLimitMs ?? 0) === silenceLimitMs
    ) return last
    const previous = { term: previousTerm, index }
    this.last = silenceLimitMs === 0
      ? { _tag: "AppendRequest", term, previous, committed: commit, round, entries }
      : { _tag: "AppendRequest", term, previous, committed: commit, round, entries, silenceLimitMs }
    if (clock !== undefined) this.last = { ...this.last, clock }
    return this.last
  }
}
