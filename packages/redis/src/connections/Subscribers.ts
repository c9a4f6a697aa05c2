/** Decides whether this replica's subscribers stay connected when the owner changes, and gives the reason if not. */
import type { Roster, Welcome } from "../forwarding/Messages.ts"

const mayHaveMissed = "it is a subscriber, and may have missed messages"
const byOption =
  `${mayHaveMissed} when this replica lost the owner of the keys. To keep subscribers connected through ` +
  "a crash, set redis.closeSubscribers to false (DISTKV_REDIS_CLOSE_SUBSCRIBERS=false)"
const beforeRoster = `${mayHaveMissed} when this replica lost an owner that had not yet listed it`
export const leftBehind: string = `${mayHaveMissed} while the others went on without this replica`

export class Subscribers {
  /** That of the last owner that has served this replica. */
  roster: Roster | null = null
  readonly #closeSubscribers: boolean | undefined

  /** The argument is the option. Without it, the store's default applies. */
  constructor(closeSubscribers: boolean | undefined) {
    this.#closeSubscribers = closeSubscribers
  }

  /** Why they are closed if the channel ends without a `Goodbye`, or null. */
  get gapAtCrash(): string | null {
    if (this.#closeSubscribers ?? this.roster?.closeSubscribers ?? true) return byOption
    return this.roster === null ? beforeRoster : null
  }

  /** Returns why they are closed now, or null. An owner that gathers may still send a `Gap`. */
  findGap({ isGathering = false, isSeamless }: Welcome): string | null {
    return isSeamless ? null : isGathering ? this.gapAtCrash : leftBehind
  }
}
