/**
 * A leader's knowledge of one follower's log, and what to send it next (§5.3; the states are those of etcd).
 *
 * Probe: the leader does not know where the logs agree, and sends one append at a time. Replicate: appends flow without
 * waiting for answers, within a window of bytes. Snapshot: the follower needs entries that are gone, and gets only
 * heartbeats until it has a snapshot.
 *
 * Invariant: `match < next <= leader's last + 1`, and `match` never falls during a leader's term. Appends in flight lie
 * between the two. A late or repeated rejection changes nothing.
 *
 * If a follower lacks entries that it has acknowledged, its directory was restored to an older state, and quorums can
 * no longer rely on it. A leader that remembers the acknowledgement sends it nothing and does not count it.
 */
import type { KeyInterval } from "../../domain/KeyInterval.ts"
import type { LogId, LogIndex } from "../../domain/Position.ts"
import { AnswerTime } from "./AnswerTime.ts"

/** An append in flight. It ends at `last` and has `bytes` of entries. */
interface Inflight {
  readonly last: LogIndex
  readonly bytes: number
}

export class Progress {
  state: "Probe" | "Replicate" | "Snapshot" = "Probe"
  match = 0 as LogIndex
  next: LogIndex
  /** In Probe: an append was sent, and no answer to it or to a heartbeat has come since. */
  paused = false
  /** The link took no append. Nothing is sent until the follower answers or the next heartbeat is due. */
  refused = false
  /** The highest round of contact answered. */
  round = 0
  /**
   * The leader's round when `match` was last raised. An answer to a later round was sent after that acknowledgement.
   */
  private matchedInRound = 0
  /** True if it returned without entries that it had acknowledged. */
  forgot = false
  /** True while its disk has no room for entries. */
  lacksRoom = false
  /**
   * When it last gave a new answer, or else when it was added (milliseconds, monotonic). An answer counts when it
   * arrives: large entries on a slow link keep one busy for longer than a timeout.
   */
  contactAt: number
  /** The beginning of the newest answered round, from which a lease counts. Negative infinity before the first. */
  answeredAt = Number.NEGATIVE_INFINITY
  /** When it was last found to be behind (`LeaderHealth.ts`), or else when it was added. */
  lateAt: number
  /** Since when it has been behind at every check; null if it keeps up. */
  lateSince: number | null = null
  /** When it was last found to be behind, and no further than at the check before. */
  stalledAt = Number.NEGATIVE_INFINITY
  private lookedMatch = 0 as LogIndex
  /** Entries from `next` are being read from the log store for this follower. */
  reading = false
  /** The commit index of the last append that went out, and the highest index that the follower waits to hear of. */
  told = 0 as LogIndex
  awaited = 0 as LogIndex
  /** No commit below this index is of use to it. */
  awaitedFrom = 0 as LogIndex
  /** The keys that it watches. Null until it has reported them; until then nothing is deferred. */
  watched: ReadonlyArray<KeyInterval> | null = null
  /** An append for it waits for the next heartbeat (`Deferral.ts`). */
  isDeferred = false
  /** The limit of silence that its appends name; 0 for none (`timing/SilenceLimit.ts`). */
  silenceLimitMs = 0
  /** When its last append went out. */
  sentAt = Number.NEGATIVE_INFINITY
  readonly entryTime: AnswerTime = new AnswerTime()
  readonly roundTime: AnswerTime = new AnswerTime()
  /** The bytes of entries and snapshots that it has acknowledged to this leader. */
  acknowledgedBytes = 0
  private inflight: Array<Inflight> = []
  private inflightBytes = 0

  constructor(next: LogIndex, contactAt: number) {
    this.next = next
    this.contactAt = contactAt
    this.lateAt = contactAt
  }

  /** True if it accepts the log's entries and has been behind for less than `ms` milliseconds. */
  keepsUp(now: number, ms: number): boolean {
    return !this.forgot && this.state !== "Snapshot" && (this.lateSince === null || now - this.lateSince < ms)
  }

  /** Checks at `now` if it has all entries up to `due`. */
  look(due: LogIndex, now: number): void {
    if (this.match < due && this.match === this.lookedMatch) this.stalledAt = now
    this.lookedMatch = this.match
    if (this.match >= due) {
      this.lateSince = null
      return
    }
    this.lateAt = now
    this.lateSince ??= now
  }

  /** A caller or a watch on it waits until it knows that `index` is committed. */
  awaitCommit(index: LogIndex): void {
    if (index <= this.told && index < this.next) return
    if (this.awaited <= this.told || index < this.awaitedFrom) this.awaitedFrom = index
    if (index > this.awaited) this.awaited = index
  }

  /** Bytes of entries in flight. */
  get bytesUnderWay(): number {
    return this.inflightBytes
  }

  /** The appends in flight, in order. Each ends after `match` and before `next`. */
  get underWay(): ReadonlyArray<{ readonly last: LogIndex }> {
    return this.inflight
  }

  /** True if an append may be sent now. `windowBytes` limits the bytes without an answer. */
  maySend(windowBytes: number): boolean {
    if (this.refused || this.forgot || this.lacksRoom) return false
    if (this.state === "Snapshot") return false
    return this.state === "Probe" ? !this.paused : this.inflightBytes < windowBytes
  }

  /** It has acknowledged so many more bytes. */
  count(bytes: number): void {
    this.acknowledgedBytes += bytes
  }

  /** It has answered a round that began at `at`. */
  answered(at: number): void {
    if (at > this.answeredAt) this.answeredAt = at
  }

  /** Entries up to `last` were sent. In Probe, `next` stays until there is an answer. */
  sent(last: LogIndex, bytes: number): void {
    if (this.state === "Probe") {
      this.paused = true
      return
    }
    this.next = (last + 1) as LogIndex
    this.inflight.push({ last, bytes })
    this.inflightBytes += bytes
  }

  /**
   * The follower holds all entries up to `index` durably; `round` is the leader's current one. Returns true if that is
   * new.
   */
  matched(index: LogIndex, round = 0): boolean {
    const news = index > this.match
    if (news) {
      this.match = index
      this.matchedInRound = round
    }
    if (this.next <= this.match) this.next = (this.match + 1) as LogIndex
    let done = 0
    while (done < this.inflight.length && this.inflight[done]!.last <= this.match) {
      this.inflightBytes -= this.inflight[done]!.bytes
      this.count(this.inflight[done]!.bytes)
      done++
    }
    if (done > 0) this.inflight.splice(0, done)
    // While a snapshot is needed, only an agreement at its end or later counts.
    if (this.state === "Snapshot" && index < this.next - 1) return news
    if (this.state !== "Replicate") {
      // The logs are known to agree here, so appends may flow.
      this.state = "Replicate"
      this.next = (this.match + 1) as LogIndex
      this.paused = false
    }
    return news
  }

  /**
   * The follower rejected the append after `rejected`. It may agree up to `agreed`, which was already compared with the
   * leader's log. Returns true if the rejection was about an append in flight.
   */
  rejected(rejected: LogIndex, agreed: LogId): boolean {
    if (rejected <= this.match || this.state === "Snapshot") return false
    if (this.state === "Probe" && rejected !== this.next - 1) return false
    this.probe(Math.max(this.match + 1, Math.min(rejected, agreed.index + 1)) as LogIndex)
    return true
  }

  /**
   * The leader's log no longer holds the entries up to `base`, and this follower needs some of them, so only a snapshot
   * helps. `next` stays right after the base, which heartbeats name.
   */
  needSnapshot(base: LogIndex): void {
    if (this.state !== "Snapshot") this.probe((base + 1) as LogIndex)
    this.state = "Snapshot"
    this.next = (base + 1) as LogIndex
  }

  /** The follower has a snapshot, or its log continues after `index`. It is probed there. */
  helped(index: LogIndex): void {
    if (this.state === "Snapshot") this.probe(Math.max(index, this.match) + 1 as LogIndex)
  }

  /**
   * Checks the position where a follower that rejected an append says that its log may agree. An intact follower always
   * names `match` or more, since the leader's log holds its acknowledged entries and terms never fall along a log. If
   * it names less, in answer to a round that began after its acknowledgement arrived, it has lost acknowledged entries.
   */
  judge(hint: LogId, round: number): void {
    if (hint.index < this.match && round > this.matchedInRound) this.forgot = true
  }

  private probe(next: LogIndex): void {
    this.state = "Probe"
    this.paused = false
    this.next = next
    this.inflight = []
    this.inflightBytes = 0
  }
}
