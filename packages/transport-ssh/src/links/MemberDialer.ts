/** Keeps dialling one member while there is no connection to it, with increasing delays. */

export interface MemberDialerSettings {
  /** Delay before the first attempt after a connection was lost, in milliseconds. */
  readonly firstMs: number
  /** Delay after the first failed attempt. It doubles with each further one … */
  readonly baseMs: number
  /** … up to this. */
  readonly maxMs: number
}

export class MemberDialer {
  private readonly settings: MemberDialerSettings
  private readonly isConnected: () => boolean
  /** Starts an attempt and reports whether it succeeded. The returned function cancels it. */
  private readonly attempt: (done: (reached: boolean) => void) => () => void
  private timer: NodeJS.Timeout | null = null
  private giveUp: (() => void) | null = null
  private failures = 0
  private stopped = false

  constructor(
    settings: MemberDialerSettings,
    isConnected: () => boolean,
    attempt: (done: (reached: boolean) => void) => () => void
  ) {
    this.settings = settings
    this.isConnected = isConnected
    this.attempt = attempt
  }

  /** Schedules an attempt if there is no connection. Call it whenever the connection may have been lost. */
  kick(): void {
    if (this.failures === 0) this.schedule(this.settings.firstMs)
    else this.schedule(Math.min(this.settings.maxMs, this.settings.baseMs * 2 ** Math.min(this.failures - 1, 16)))
  }

  /** Resets the delay, because the connection is established. */
  connected(): void {
    this.failures = 0
  }

  stop(): void {
    this.stopped = true
    if (this.timer !== null) clearTimeout(this.timer)
    this.timer = null
    this.giveUp?.()
    this.giveUp = null
  }

  private schedule(delay: number): void {
    if (this.stopped || this.timer !== null || this.giveUp !== null || this.isConnected()) return
    // Randomised, so that two nodes do not keep dialling each other at the same time.
    this.timer = setTimeout(() => {
      this.timer = null
      this.begin()
    }, delay * (0.75 + Math.random() / 2)).unref()
  }

  private begin(): void {
    if (this.stopped || this.isConnected()) return
    this.giveUp = this.attempt((reached) => {
      this.giveUp = null
      this.failures += 1
      // `connected` resets this after the hellos; a connection that the peer closes before that counts as a failure.
      if (!reached) this.kick()
    })
  }
}
