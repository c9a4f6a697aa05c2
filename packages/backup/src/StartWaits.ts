/** Warnings of what a starting node waits for in its bucket. They come whether or not a caller waits for the node. */
import { Effect } from "effect"
import type { Chain } from "./chain/Chain.ts"

/** In milliseconds: the length of a step that is not logged, and the pause before a warning is repeated. */
const quietMs = 3000
const repeatMs = 60_000

export const describeSilence = ({ bucket }: Chain): string =>
  `${bucket.url} has not answered yet: check its endpoint, and that this machine can reach it`

export class StartWaits {
  private readonly clock: () => number
  /** When each recent reason was logged. */
  private readonly logged = new Map<string, number>()

  constructor(clock: () => number) {
    this.clock = clock
  }

  warn(reason: string): Effect.Effect<void> {
    return Effect.suspend(() => {
      const now = this.clock()
      for (const [text, at] of this.logged) if (now >= at + repeatMs) this.logged.delete(text)
      if (this.logged.has(reason)) return Effect.void
      this.logged.set(reason, now)
      return Effect.logWarning(`waiting: ${reason}`)
    })
  }

  /** Runs a step, and warns if it takes long. */
  during<A, E>(reason: string, step: Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.raceFirst(step, Effect.forever(Effect.delay(this.warn(reason), quietMs)))
  }
}
