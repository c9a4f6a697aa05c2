/**
 * Finds out if a node is silent while a link is in use. It counts the ticks of a timer instead of time, so that a pause
 * of this process counts as one tick.
 */

/** In ticks: the silence after which the node is asked, and after which it is given up. */
const askAfter = 2
const giveUpAfter = 9
/** The node and proxies hear from the client at least this often, in ticks. */
const speakEvery = 20

export interface PulseOwner {
  readonly isInUse: () => boolean
  readonly ping: () => void
  readonly giveUp: () => void
}

export class Pulse {
  readonly #owner: PulseOwner
  readonly #tickMs: number
  #timer: ReturnType<typeof setInterval> | null = null
  #silentTicks = 0
  #ticksSincePing = 0

  constructor(owner: PulseOwner, tickMs: number) {
    this.#owner = owner
    this.#tickMs = tickMs
  }

  /** It stops by itself when a tick finds the link unused. */
  start(): void {
    if (this.#timer !== null) return
    this.#silentTicks = 0
    this.#timer = setInterval(() => this.#tick(), this.#tickMs)
    // Timers of browsers are numbers.
    if (typeof this.#timer === "object") this.#timer.unref()
  }

  hear(): void {
    this.#silentTicks = -1
  }

  stop(): void {
    if (this.#timer !== null) clearInterval(this.#timer)
    this.#timer = null
  }

  #tick(): void {
    if (!this.#owner.isInUse()) return this.stop()
    if (++this.#silentTicks >= giveUpAfter) return this.#owner.giveUp()
    if (this.#silentTicks !== askAfter && ++this.#ticksSincePing < speakEvery) return
    this.#ticksSincePing = 0
    this.#owner.ping()
  }
}
