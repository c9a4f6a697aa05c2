/**
 * Limits how many contenders of one store handle are entering their queues while the process is short of CPU time.
 * Until shedding begins, a flood would otherwise start seconds of work, and the renewals of held locks wait behind it.
 *
 * Invariants:
 *
 * - Contenders wait here only if the process's timers are late. A slow disk or link alone holds none back.
 * - They enter in the order of their calls.
 * - One turn of the event loop admits or refuses only a portion of those that wait.
 */
import { Effect } from "effect"
import type { Backlog } from "../../domain/overload/Backlog.ts"
import { now } from "../Store.ts"

const minWindow = 32
/** The window is the number of contenders that have entered within this time, or within the usual wait. */
const horizonMs = 750
const sweepMs = 10
/** A sweep that is this late shows a shortage of CPU time, which counts for `busyMs`. */
const lateMs = 50
const busyMs = 1000
/**
 * If even the shortest turn outlasts the pause of a CPU quota, other work blocks the event loop. An entry then takes
 * seconds however few are under way, so each further millisecond makes room for some contenders.
 */
const blockedTurn = { minMs: 100, roomPerMs: 3 }
/** If no contender has entered for this long, the store is unavailable, and each must learn why. */
const outageMs = 2500
/** With a shorter timeout, a contender has no time to wait, and shedding begins early enough. */
export const minTimeoutMs = 2000
const minPortion = 64
/** A contender is refused once it has waited for this share of its timeout and patience. */
const maxWaitShare = { usual: 3 / 4, shedding: 1 / 4 }

/** A contender that is entering its queue, or wants to. */
export interface Entrant {
  readonly since: number
  readonly timeoutMs: number
  /** The time that is added to its timeout. */
  readonly patienceMs: number
  state: "waiting" | "admitted" | "refused"
  resume: ((effect: Effect.Effect<void>) => void) | null
}

/** Ends when the contender is admitted or refused. It continues within that sweep, so no new one overtakes it. */
export const awaitDecision = (entrant: Entrant): Effect.Effect<void> =>
  Effect.callback((resume) => {
    if (entrant.state === "waiting") entrant.resume = resume
    else resume(Effect.void)
  })

export class EntryWindow {
  readonly #backlog: Backlog
  readonly #waiting = new Set<Entrant>()
  /** The value of `#ended` at each recent sweep. */
  readonly #marks: Array<{ readonly at: number; readonly ended: number }> = []
  #underWay = 0
  #ended = 0
  #size = minWindow
  #busyUntil = -Infinity
  #enteredAt = 0
  /** When the first waiting contender was called, as of the last sweep. */
  #oldestSince = Infinity
  #isSweeping = false
  /** The shortest time between two sweeps since they began. */
  #shortestTurnMs = Infinity

  constructor(backlog: Backlog) {
    this.#backlog = backlog
  }

  /** Admits the contender or queues it. Run the result uninterruptibly, and call `leave` in any case. */
  join(entrant: Entrant): Effect.Effect<unknown> {
    if (this.#waiting.size === 0 && this.#hasRoom(entrant, entrant.since)) this.#decide(entrant, "admitted")
    else this.#waiting.add(entrant)
    if (this.#isSweeping || !this.#needsSweeps) return Effect.void
    this.#isSweeping = true
    this.#enteredAt = entrant.since
    this.#shortestTurnMs = Infinity
    return Effect.forkDetach(this.#sweepAfter(entrant.since))
  }

  leave(entrant: Entrant, hasEntered: boolean, at: number): void {
    if (hasEntered) this.#enteredAt = at
    if (entrant.state === "waiting") this.#waiting.delete(entrant)
    else if (entrant.state === "admitted") {
      this.#underWay--
      this.#ended++
    }
  }

  /** True if the process is short of CPU time. */
  isBusy(at: number): boolean {
    return at < this.#busyUntil
  }

  /**
   * True while the excess waits here, and has not used up most of this patience. The rate of a busy process cannot
   * tell a burst from a flood sooner, because it spends its time on the calls first, and on their answers later. With
   * an open window, the excess would wait in the store instead, in front of the renewals.
   */
  mayBeBurst(at: number, patienceMs: number): boolean {
    if (!this.isBusy(at) || at - this.#enteredAt > outageMs || this.#backlog.isShedding(at, 0)) return false
    return Math.max(0, at - this.#oldestSince) < maxWaitShare.usual * patienceMs
  }

  get #needsSweeps(): boolean {
    return this.#waiting.size > 0 || this.#underWay >= minWindow
  }

  #hasRoom({ timeoutMs }: Entrant, at: number): boolean {
    if (timeoutMs < minTimeoutMs) return true
    if (this.#underWay < this.#size || at >= this.#busyUntil) return true
    // Amid a flood, an open window would stall the process, and cause the next election.
    const isFlood = this.#backlog.isShedding(at, timeoutMs) || this.#oldestSince < this.#enteredAt - horizonMs
    return at - this.#enteredAt > outageMs && !isFlood
  }

  #decide(entrant: Entrant, state: "admitted" | "refused"): void {
    if (state === "admitted") this.#underWay++
    entrant.state = state
    if (this.#waiting.delete(entrant)) entrant.resume?.(Effect.void)
  }

  #sweepAfter(previous: number): Effect.Effect<void> {
    return Effect.flatMap(Effect.delay(now, sweepMs), (at) => {
      if (at - previous > sweepMs + lateMs) this.#busyUntil = at + busyMs
      this.#resize(at)
      this.#widenIfBlocked(at, at - previous)
      this.#sweep(at)
      this.#oldestSince = this.#waiting.values().next().value?.since ?? Infinity
      this.#isSweeping = this.#needsSweeps
      return this.#isSweeping ? this.#sweepAfter(at) : Effect.void
    })
  }

  #resize(at: number): void {
    const { usualWaitMs } = this.#backlog
    const ms = Number.isFinite(usualWaitMs) ? Math.max(horizonMs, usualWaitMs) : horizonMs
    this.#marks.push({ at, ended: this.#ended })
    while (this.#marks[0]!.at < at - ms) this.#marks.shift()
    this.#size = Math.max(minWindow, this.#ended - this.#marks[0]!.ended)
  }

  #widenIfBlocked(at: number, turnMs: number): void {
    const isFirst = this.#shortestTurnMs === Infinity
    this.#shortestTurnMs = Math.min(this.#shortestTurnMs, turnMs)
    // A flood makes long turns too, but they grow.
    if (isFirst || turnMs > 2 * this.#shortestTurnMs || this.#backlog.isShedding(at, 0)) return
    this.#size = Math.max(this.#size, blockedTurn.roomPerMs * (this.#shortestTurnMs - blockedTurn.minMs))
  }

  #sweep(at: number): void {
    let admissions = Math.max(minPortion, this.#size / 2)
    let refusals = admissions
    for (const entrant of this.#waiting) {
      const { patienceMs, since, timeoutMs } = entrant
      const share = this.#backlog.isShedding(at, timeoutMs) ? maxWaitShare.shedding : maxWaitShare.usual
      if (at - since <= share * (timeoutMs + patienceMs)) {
        if (!this.#hasRoom(entrant, at)) admissions = 0
        if (admissions-- > 0) this.#decide(entrant, "admitted")
      } else if (refusals-- > 0) {
        this.#backlog.noteMissedTurn(at, timeoutMs)
        this.#decide(entrant, "refused")
      }
    }
  }
}
