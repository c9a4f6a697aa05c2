/**
 * Shares the event loop. After a slice of work, a credential's further work waits until sockets and timers have had a
 * turn. So no flood of requests delays heartbeats or other callers for longer than a slice and one request.
 */

const sliceMs = 10

export class TimeSlices {
  #spentMs = 0
  readonly #waiting: Array<() => void> = []
  readonly #urgent: Array<() => void> = []
  readonly #queues = [this.#waiting, this.#urgent]
  #isRunning = false
  #isScheduled = false

  /** True if new work has to wait. */
  get isSpent(): boolean {
    return this.#isScheduled
  }

  /** True if work that could not wait has taken several slices in this turn. */
  get isOverdrawn(): boolean {
    return this.#spentMs > 5 * sliceMs
  }

  /** Runs `work` now or in a later turn, in the order of the calls. It must not throw. */
  run(work: () => void): void {
    // Work that other work starts is already being timed.
    if (this.#isRunning) work()
    else if (this.#isScheduled) this.#waiting.push(work)
    else this.runNow(work)
  }

  /** Like `run`, for work that may renew a lease. It has a queue of its own, which takes turns with the other. */
  runSoon(work: () => void): void {
    if (this.#isScheduled && !this.#isRunning) this.#urgent.push(work)
    else this.run(work)
  }

  /** Counts work that was done elsewhere. */
  charge(ms: number): void {
    this.#spentMs += ms
    if (this.#spentMs < sliceMs || this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(this.#nextSlice)
  }

  /** Runs work that cannot wait. */
  runNow(work: () => void): void {
    const startedMs = performance.now()
    this.#isRunning = true
    try {
      work()
    } finally {
      this.#isRunning = false
      this.charge(performance.now() - startedMs)
    }
  }

  readonly #nextSlice = (): void => {
    this.#spentMs = 0
    this.#isScheduled = false
    for (const queue of this.#queues.reverse()) {
      let next = 0
      while (next < queue.length && !this.#isScheduled) this.runNow(queue[next++]!)
      queue.splice(0, next)
    }
  }
}
