import { Effect, type Fiber } from "effect"

/**
 * Calls `ring` at a time. An earlier alarm is kept, which saves a timer for each batch. Its timer is a child of the
 * fiber that sets it, so an alarm must not outlive that fiber.
 */
export class Alarm {
  readonly #now: () => number
  readonly #ring: () => void
  #timer: Fiber.Fiber<void> | null = null
  #at = Infinity

  constructor(now: () => number, ring: () => void) {
    this.#now = now
    this.#ring = ring
  }

  set(at: number): Effect.Effect<void> {
    if (this.#at <= at) return Effect.void
    this.#timer?.interruptUnsafe()
    this.#at = at
    const wait = Effect.map(Effect.sleep(Math.ceil(Math.max(1, at - this.#now()))), () => {
      this.#at = Infinity
      this.#ring()
    })
    return Effect.map(Effect.forkChild(wait), (timer) => void (this.#timer = timer))
  }
}
