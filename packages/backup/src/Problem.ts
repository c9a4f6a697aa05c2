/** What hinders one task of the backup. It is shown in `status`, and logged when it has lasted, and then sparingly. */
import { Effect } from "effect"

/** A bucket drops a request now and then. */
const quietMs = 3000
const repeatMs = 60_000

export class Problem {
  text: string | null = null
  private readonly clock: () => number
  private logAt = 0
  private wasLogged = false

  constructor(clock: () => number) {
    this.clock = clock
  }

  note(
    doing: string,
    { isTransient = false, message }: { message: string; isTransient?: boolean }
  ): Effect.Effect<void> {
    return Effect.suspend(() => {
      const now = this.clock()
      if (this.text === null) this.logAt = isTransient ? now + quietMs : now
      this.text = `${doing}: ${message}`
      if (now < this.logAt) return Effect.void
      this.logAt = now + repeatMs
      this.wasLogged = true
      return (isTransient ? Effect.logWarning : Effect.logError)(this.text)
    })
  }

  /** `news` is logged if the problem was. */
  clear(news?: string): Effect.Effect<void> {
    return Effect.suspend(() => {
      const { wasLogged } = this
      this.text = null
      this.wasLogged = false
      return wasLogged && news !== undefined ? Effect.logInfo(news) : Effect.void
    })
  }
}
