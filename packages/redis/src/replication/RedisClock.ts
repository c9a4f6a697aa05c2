/**
 * Redis' time on one replica: its wall clock plus an offset. Deadlines are stored in that time, so all owners must
 * agree on it, even if one clock is wrong.
 *
 *     this replica …          its time is
 *     owns the keys           the median of the voters' clocks; with an even number, its own time breaks the tie
 *     forwards to an owner    the owner's time
 *     has just started        the time of any voter that has one
 *     hears no other voter    its clock plus the last offset
 *
 * Invariant (I192): while at most one of three clocks is wrong, no change of owner moves Redis' time noticeably.
 */
import type { Status } from "@distkv/core"
import { Effect } from "effect"
import type { Channels } from "../forwarding/Channels.ts"
import { type Report, type TimedReport, VoterReports } from "./VoterReports.ts"

export interface ClockParts {
  readonly channels: Channels
  readonly wallMs: () => number
  /** Monotonic milliseconds. */
  readonly now: () => number
  /** What the reports have beside the clocks. */
  readonly describeReplica: () => Omit<Report, "wallMs" | "timeMs">
}

/** Reports are renewed this often, and sooner while there is no owner. */
const usualAgeMs = 10_000
const ownerlessAgeMs = 1000
/** A change of the wall clock against the monotonic one counts as a jump from here on. */
const jumpMs = 50
/** Wall clocks are read in whole milliseconds. */
const roundingMs = 2
const warningMs = 1000
/** A first owner waits so long for the reports of connected voters, and for a third clock if two disagree. */
const reportWaitMs = 1000
const thirdClockWaitMs = 10_000
const pollMs = 10

const listOtherVoters = ({ members, nodeId }: Status): Status["members"] =>
  members.filter(({ id, standing }) => standing === "voter" && id !== nodeId)

export class RedisClock {
  readonly #parts: ClockParts
  readonly #voters: VoterReports
  /** The side on which each clock was when the log last warned of it. */
  readonly #warned = new Map<string, string>()
  #offset = 0
  /** False until this replica has owned the keys, or has taken the time of another. */
  #isSet = false
  #owner: { readonly isOwn: boolean; readonly id: string | null } = { isOwn: false, id: null }
  /** The wall clock minus the monotonic one, as last read. */
  #wallBase: number
  #hasJumped = false

  constructor(parts: ClockParts) {
    this.#parts = parts
    this.#wallBase = parts.wallMs() - parts.now()
    this.#voters = new VoterReports(parts.channels, parts.now, () => {
      const timeMs = this.read()
      return { wallMs: timeMs - this.#offset, timeMs: this.#isSet ? timeMs : null, ...parts.describeReplica() }
    })
  }

  get isVoterLoading(): boolean {
    return [...this.#voters.reports.values()].some(({ isLoading }) => isLoading)
  }

  /** True if the wall clock has jumped since the last `check`. */
  get hasJumped(): boolean {
    this.read()
    return this.#hasJumped
  }

  /** The last report of each other voter, if there is one. */
  listReports(status: Status): Array<Report | undefined> {
    return listOtherVoters(status).map(({ id }) => this.#voters.reports.get(id))
  }

  /** Redis' time in whole milliseconds. A jump of this replica's clock is noticed before any command sees it. */
  read(): number {
    const wallMs = this.#parts.wallMs()
    const wallBase = wallMs - this.#parts.now()
    const jump = Math.round(wallBase - this.#wallBase)
    this.#wallBase = wallBase
    if (Math.abs(jump) > jumpMs) {
      // Alone, it follows its clock as Redis does, unless the jump has corrected that clock.
      const isCorrection = Math.abs(this.#offset - jump) < Math.abs(this.#offset)
      if (this.#voters.reports.size > 0 || isCorrection) this.#offset -= jump
      this.#hasJumped = true
    }
    return wallMs + this.#offset
  }

  /** Call it regularly. Returns warnings of clocks that have begun to differ. */
  check(status: Status, owner: string | null, lacksOwner: boolean): ReadonlyArray<string> {
    this.#owner = { isOwn: owner === status.nodeId, id: owner }
    this.#adjust()
    // A first report of the owner may be older than its time.
    const lacksTime = !this.#isSet && this.#voters.reports.has(owner ?? "")
    const ageMs = this.#hasJumped || lacksTime ? 0 : lacksOwner ? ownerlessAgeMs : usualAgeMs
    this.#voters.refresh(listOtherVoters(status).map(({ id }) => id), ageMs)
    this.#hasJumped = false
    const wallMs = this.read() - this.#offset
    return [...this.#voters.reports].flatMap(([peer, report]) => {
      const difference = this.#estimate(report, report.wallMs, wallMs) - wallMs
      if (Math.abs(difference) < warningMs / 2) this.#warned.delete(peer)
      const side = difference > 0 ? "ahead of" : "behind"
      if (Math.abs(difference) <= warningMs || this.#warned.get(peer) === side) return []
      this.#warned.set(peer, side)
      return `the clock of ${peer} is ${
        (Math.abs(difference) / 1000).toFixed(1)
      } s ${side} that of this node. Redis' ` +
        "keys expire by the median of the voters' clocks: synchronise them"
    })
  }

  /** Sets the time before this replica serves as the owner. One that has just started first hears the others. */
  readonly takeOver = Effect.fnUntraced(function*(this: RedisClock, status: Status): Effect.fn.Return<void> {
    const { reports } = this.#voters
    const others = listOtherVoters(status)
    const began = this.#parts.now()
    for (this.#adjust(); !this.#isSet; this.#adjust()) {
      this.#voters.refresh(others.map(({ id }) => id), ownerlessAgeMs)
      const [own, ...heard] = this.#listClocks()
      const isDisputed = heard.length === 1 && Math.abs(heard[0]! - own!) > warningMs
      const waitMs = isDisputed && others.length > 1
        ? thirdClockWaitMs
        : others.every(({ connected, id }) => connected !== true || reports.has(id))
        ? 0
        : reportWaitMs
      if (this.#parts.now() - began < waitMs) yield* Effect.sleep(pollMs)
      else {
        // Nothing tells which of two clocks is right. The earlier one ends no key before its time.
        if (isDisputed) this.#offset = Math.min(0, Math.round(heard[0]! - own!))
        this.#isSet = true
      }
    }
    this.#owner = { isOwn: true, id: null }
    this.#adjust()
  })

  #adjust(): void {
    const time = this.read()
    const aim = this.#owner.isOwn && this.#isSet ? this.#findMedian(time) : this.#findOthersTime(time)
    this.#offset += Math.round((aim ?? time) - time)
    this.#isSet ||= aim !== undefined
  }

  #findMedian(time: number): number {
    const clocks = this.#listClocks()
    if (clocks.length === 1) return time
    if (clocks.length % 2 === 0) clocks.push(time)
    return clocks.sort((a, b) => a - b)[(clocks.length - 1) / 2]!
  }

  #findOthersTime(time: number): number | undefined {
    const { reports } = this.#voters
    const candidates = [reports.get(this.#owner.id ?? ""), ...this.#isSet ? [] : reports.values()]
    const report = candidates.find((one) => one !== undefined && one.timeMs !== null)
    return report && this.#estimate(report, report.timeMs!, time)
  }

  /** This replica's clock, and then those of the others. */
  #listClocks(): Array<number> {
    const time = this.read()
    const others = Array.from(this.#voters.reports.values(), (report) => this.#estimate(report, report.wallMs, time))
    return [time - this.#offset, ...others]
  }

  /** What a reported clock shows now. Of all values that fit the report, it is the one nearest to `expected`. */
  #estimate({ answeredAt, askedAt }: TimedReport, reported: number, expected: number): number {
    const now = this.#parts.now()
    return Math.min(Math.max(expected, reported + now - answeredAt - roundingMs), reported + now - askedAt + roundingMs)
  }
}
