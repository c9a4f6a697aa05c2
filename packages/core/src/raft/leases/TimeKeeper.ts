/**
 * A leader's part in times to live: it advances the store's clock, and deletes the keys whose time has passed.
 *
 * Invariant (I310): no write meets a key whose time had passed when the write reached this leader. The deletion of
 * those keys enters the log before the write. All other overdue keys go as fast as checkpoints allow.
 */
import type { Key } from "../../domain/Entry.ts"
import { endsNamedKeys } from "../../domain/LogRules.ts"
import type { LogIndex, Term } from "../../domain/Position.ts"
import { decodeCommand, needsClock } from "../../store/Commands.ts"
import { isCounting } from "../../store/commands/GuardedTxn.ts"
import { EndedKeys } from "../../store/expiry/EndedKeys.ts"
import { clockGrainMs, windowGrainMs } from "../../store/tables/Attachment.ts"
import type { LeaderLog } from "../log/LeaderLog.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { PendingWrite } from "../writes/PendingWrite.ts"
import { Downtime } from "./Downtime.ts"
import type { StoreClock } from "./StoreClock.ts"

/** The most timed keys that one entry deletes. */
const keysAtOnce = 2000
/**
 * While keys have a time to live, the clock is logged in case all nodes crash. The interval doubles from the shortest
 * to the longest, so that short terms add up too.
 */
const logIntervalMs = { shortest: 1000, longest: 10_000 }

/** A write that has met ended keys at the time `ms`. They are deleted up to `index`, and if `isClear`, all of them. */
interface Meeting {
  readonly ms: number
  readonly index: LogIndex
  readonly isClear: boolean
}

/** True unless it is certain that no key has a time to live, now or once the log is applied. */
const mayHaveTimedKeys = ({ log, machine }: NodeState): boolean => {
  for (let index = machine.applied + 1; index <= log.last; index++) {
    const entry = log.entryAt(index as LogIndex)
    if (entry === undefined || needsClock(entry.record)) return true
  }
  return machine.ends.timedCount > 0
}

export class TimeKeeper {
  /** Null without `countDowntime`. */
  readonly downtime: Downtime | null
  /** True until the time of this term is known and applied, if keys live by it. No call is served before. */
  holdsCalls: boolean
  private hasBegun = false
  private readonly node: NodeState
  private readonly storeClock: StoreClock
  private readonly term: Term
  private readonly log: LeaderLog
  private readonly meetings = new WeakMap<PendingWrite, Meeting>()
  /** The last entry that deletes the keys that are next. The following one waits until it is applied. */
  private expiryIndex = 0 as LogIndex
  /** The entry that adds a downtime to the clock. */
  private resumeIndex = 0 as LogIndex
  /** Calls that wait can go on once this entry is applied. */
  private awaitedIndex = Number.POSITIVE_INFINITY
  /** No later entry sets a key with a time to live. */
  private timedIndex = 0
  /** The last time in the log. */
  private loggedMs = Number.NEGATIVE_INFINITY
  /** The store's time when this leader began. */
  private beganMs = 0

  constructor(node: NodeState, storeClock: StoreClock, log: LeaderLog) {
    this.node = node
    this.storeClock = storeClock
    this.term = node.term
    this.log = log
    this.downtime = node.parts.countDowntime ? new Downtime(node, log.notes) : null
    this.holdsCalls = mayHaveTimedKeys(node)
  }

  /** True if the term must end, so that the next one counts a suspend of this machine. */
  hasSlept(now: number): boolean {
    return this.downtime !== null && this.downtime.hasSlept(now)
  }

  /** True if a key may be set with a time to live. A crash must not come between that and the note of the time. */
  get knowsTime(): boolean {
    return this.hasBegun && this.downtime?.hasReports !== false
  }

  /** The time for followers; undefined if no key can live by it in a state up to `index`. */
  findClock(index: number): number | undefined {
    const { applied, ends } = this.node.machine
    const isUsed = ends.timedCount > 0 || (applied < index && applied < this.timedIndex)
    return this.hasBegun && isUsed ? this.clock : undefined
  }

  /** True if a key ends with the next heartbeat. It may be called between turns. */
  needsBeat(now: number): boolean {
    return this.hasSlept(now) || this.node.machine.ends.nextEnd <= this.storeClock.time(now)
  }

  /** The time at which this leader begins, once it has applied its first entry; null if it cannot begin yet. */
  findStart(mayAppend: boolean): number | null {
    const ms = this.downtime === null ? 0 : this.downtime.findTime()
    return ms === 0 || mayAppend ? ms : null
  }

  begin(ms: number, mayAppend: boolean): void {
    const { machine: { leases }, now, term } = this.node
    this.hasBegun = true
    this.storeClock.lead(term, leases.clock, now)
    const hasStoodStill = ms > this.clock
    if (hasStoodStill) this.storeClock.hear({ term, ms }, now)
    if (mayAppend) this.writeNote()
    if (hasStoodStill) this.awaitedIndex = this.resumeIndex = this.advance(ms, 0)
    this.beganMs = this.clock
  }

  /** Keeps the note of the wall time true while keys have a time to live, and removes it afterwards. */
  writeNote(): void {
    const { applied, ends } = this.node.machine
    // It stays a while, so that keys which come and go do not write it each time.
    const isUsed = ends.timedCount > 0 || applied < this.timedIndex ||
      this.clock - this.loggedMs < logIntervalMs.longest
    this.downtime?.note(isUsed ? this.clock : null)
  }

  /** Makes sure that the log has the present time before a key is set with a time to live. It needs `knowsTime`. */
  tellTime(record: Uint8Array): void {
    const ms = this.clock
    const grainMs = this.storeClock.test !== null ? 1 : isCounting(record) ? windowGrainMs : clockGrainMs
    if (ms - this.loggedMs >= grainMs) {
      this.downtime?.note(ms)
      this.advance(ms, 0)
    }
    this.timedIndex = this.node.log.last + 1
  }

  /** Logs the deletion of the ended keys that a write would meet. Returns false if the write must wait for that. */
  clearWay(write: PendingWrite): boolean {
    const { machine, membership } = this.node
    if (!this.hasBegun || machine.ends.timedCount === 0 || machine.ends.nextEnd > this.clock) return true
    // The first time counts, or keys that keep ending would hold a write for ever.
    const { index = 0, isClear = false, ms = this.clock } = this.meetings.get(write) ?? {}
    if (isClear || machine.applied < index) return isClear
    const ended = new EndedKeys(machine, ms)
    this.log.intake.spend(() => ended.checkCommand(decodeCommand(write.record)))
    if (ended.isClear) return true
    const { isComplete, keys } = ended
    if (keys.size === 0 || !endsNamedKeys(membership)) {
      if (this.mayEndKeys) this.advance(this.clock, keysAtOnce)
      return this.noteMeeting(write, { ms, index: this.expiryIndex, isClear: false })
    }
    // The entries of indexes may not fit into one command. Then it deletes only the first keys.
    const deletesAll = isComplete && (keys.size === 1 || machine.tables.indexes.mostPerKey === 0)
    return this.noteMeeting(write, { ms, index: this.logTime(this.clock, keys.size, [...keys]), isClear: deletesAll })
  }

  private noteMeeting(write: PendingWrite, meeting: Meeting): boolean {
    this.meetings.set(write, meeting)
    if (!meeting.isClear && meeting.index > this.node.machine.applied) this.awaitedIndex = meeting.index
    return meeting.isClear
  }

  /** Called at the end of each turn once this leader has begun. `mayEnd` is false during a transfer of leadership. */
  decide(mayEnd: boolean, hasBeat: boolean): void {
    const { machine, turn } = this.node
    if (this.holdsCalls && machine.applied >= this.resumeIndex) {
      this.holdsCalls = false
      turn.goOn()
    }
    if (!mayEnd || machine.ends.timedCount === 0) return
    const ms = hasBeat ? this.clock : this.loggedMs
    const interval = Math.min(logIntervalMs.longest, Math.max(logIntervalMs.shortest, this.loggedMs - this.beganMs))
    // Between heartbeats, keys are left if more were over than one entry may delete.
    if ((machine.ends.nextEnd <= ms || ms - this.loggedMs >= interval) && this.mayEndKeys) this.advance(ms, keysAtOnce)
  }

  /** Asks for another turn if the entries that calls have waited for were applied in this one. */
  wake(): void {
    if (this.node.machine.applied < this.awaitedIndex) return
    this.awaitedIndex = Number.POSITIVE_INFINITY
    this.node.turn.goOn()
  }

  /** The node closes. The time since the last entry would be lost if the other nodes close too. */
  close(): void {
    if (this.hasBegun && this.node.machine.ends.timedCount > 0) this.advance(this.clock, 0)
  }

  /** This node no longer leads. If it leads again, it goes on from here. The log's time may be much older. */
  end(): void {
    if (this.hasBegun) this.storeClock.hear({ term: this.term, ms: this.clock }, this.node.now)
  }

  private get clock(): number {
    return Math.floor(this.storeClock.time(this.node.now))
  }

  /**
   * If millions of keys are due, they end as fast as checkpoints write their deletion, and leave room for other writes.
   * New keys do not count, so that writers cannot outrun the expiry.
   */
  private get mayEndKeys(): boolean {
    const { diskSpeed, machine, parts } = this.node
    // On a slow disk, a checkpoint that is full and has ended keys already takes no more.
    const isFull = diskSpeed.isCheckpointFull && machine.applied - machine.unfrozen.entries < this.expiryIndex
    if (isFull || this.log.memory.holdsExpiry) return false
    return machine.applied >= this.expiryIndex && machine.ends.netRemovedBytes <= parts.maxDirtyBytes / 4
  }

  private advance(ms: number, keys: number): LogIndex {
    const most = Math.min(keys, Math.ceil(this.node.diskSpeed.limit), this.log.memory.maxExpiringKeys)
    const index = this.logTime(ms, most)
    if (most > 0) this.expiryIndex = index
    return index
  }

  private logTime(ms: number, most: number, keys?: ReadonlyArray<Key>): LogIndex {
    const index = this.log.add({ _tag: "AdvanceClock", term: this.node.term, ms, most, ...(keys && { keys }) })
    this.loggedMs = ms
    this.log.observe()
    return index
  }
}
