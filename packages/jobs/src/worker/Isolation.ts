/**
 * Lets suspects run alone, so that the next crash blames one job. A suspect is a job that was lost twice in a row.
 *
 * In a suspect's turn, the process claims nothing else in any queue. It waits for its running jobs, and then runs the
 * suspect. Both waits are bounded, and other jobs get as much time between turns, so that a queue never stalls. Those
 * that run beside a long suspect risk no attempt. Times are monotonic milliseconds.
 */

/** The longest wait for running jobs before a suspect starts. */
const drainMs = 2000
/** Other jobs wait this long for a running suspect. */
const aloneMs = 3000
/** Other suspects wait this long for it, or until it ends if one more loss would make it fail. */
const soleSuspectMs = 30_000

interface Turn {
  readonly owner: object
  readonly since: number
  /** Null until the suspect is claimed. */
  run: { readonly claim: object; readonly since: number; readonly until: number } | null
}

export interface Permit {
  readonly allows: "suspect" | "others" | "nothing"
  /** When to ask again, if no listener is called before. */
  readonly until: number
}

export class Isolation {
  /** Called when a permit may have changed. */
  readonly listeners: Set<() => void> = new Set()
  /** The claims of the process, and the txns that may bring more. */
  private readonly busy = new Set<object>()
  private turn: Turn | null = null
  private nextTurnAt = -Infinity

  /** What the fetcher of a queue may claim now, given what it has found. */
  ask(owner: object, found: { readonly suspect: boolean; readonly others: boolean }, now: number): Permit {
    if (!found.suspect) this.withdraw(owner)
    if (now >= (this.turn?.run?.until ?? Infinity)) this.turn = null
    const isIdle = !found.others && this.busy.size === 0
    if (found.suspect && (isIdle || now >= this.nextTurnAt)) this.turn ??= { owner, since: now, run: null }
    if (this.turn === null) return { allows: "others", until: found.suspect ? this.nextTurnAt : Infinity }
    const { run, since } = this.turn
    if (run === null && this.turn.owner === owner) {
      return { allows: this.busy.size === 0 || now >= since + drainMs ? "suspect" : "nothing", until: since + drainMs }
    }
    const until = (run?.since ?? since + drainMs) + aloneMs
    return now < until ? { allows: "nothing", until } : { allows: "others", until: run?.until ?? Infinity }
  }

  /** Gives up a turn whose suspect has not been claimed. */
  withdraw(owner: object): void {
    if (this.turn?.owner !== owner || this.turn.run !== null) return
    this.turn = null
    this.notify()
  }

  /** Returns false if it is not the owner's turn. */
  startSuspect(owner: object, claim: object, isLastChance: boolean, now: number): boolean {
    if (this.turn?.owner !== owner || this.turn.run !== null) return false
    this.turn.run = { claim, since: now, until: isLastChance ? Infinity : now + soleSuspectMs }
    return true
  }

  enter(work: object): void {
    this.busy.add(work)
  }

  leave(work: object, now: number): void {
    if (!this.busy.delete(work)) return
    if (this.turn?.run?.claim === work) {
      this.nextTurnAt = now + Math.min(now - this.turn.since, drainMs + aloneMs)
      this.turn = null
    } else if (this.busy.size > 0 || (this.turn === null && now >= this.nextTurnAt)) return
    this.notify()
  }

  private notify(): void {
    for (const listener of this.listeners) listener()
  }
}
