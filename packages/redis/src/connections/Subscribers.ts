/**
 * Decides whether this replica's subscribers stay connected when the owner changes, and gives the reason if not.
 *
 *     the last `Position`   they are closed
 *     is exact              by the next owner, each if it has missed a message that the journal lacks
 *     is not exact          unless the owner hands over, since a full disk keeps no messages
 *     has never come        if the others have gone on without this replica, since the upgrade is not finished
 */
import type { Position, Roster, Welcome } from "../forwarding/Messages.ts"

const mayHaveMissed = "it is a subscriber, and may have missed messages"
const byOption =
  `${mayHaveMissed} when this replica lost the owner of the keys. To keep subscribers connected through ` +
  "a crash, set redis.closeSubscribers to false (DISTKV_REDIS_CLOSE_SUBSCRIBERS=false)"
const onFullDisk = `${mayHaveMissed} when this replica lost the owner of the keys, since a full disk keeps none`
const beforeRoster = `${mayHaveMissed} when this replica lost an owner that had not yet listed it`
const leftBehind = `${mayHaveMissed} while the others went on without this replica`
const withJournal = `${mayHaveMissed}, since Redis' stored data no longer knows this replica`
export const notKept: string = `${mayHaveMissed} that are no longer kept`

export class Subscribers {
  /** That of the last owner that has served this replica. */
  roster: Roster | null = null
  readonly #closeSubscribers: boolean | undefined
  #position = 0
  /** Undefined before the first `Position`. */
  #isExact: boolean | undefined

  /** The argument is the option. Without it, the store's default applies until the first `Position`. */
  constructor(closeSubscribers: boolean | undefined) {
    this.#closeSubscribers = closeSubscribers
  }

  /** The number of the stored message after which the next owner is to go on, if that is known. */
  get position(): number | undefined {
    return this.#isExact === false ? undefined : this.#position
  }

  /** Why they are closed if the channel ends without a `Goodbye`, or null. */
  get gapAtCrash(): string | null {
    if (this.#closeSubscribers === true) return byOption
    if (this.#isExact !== undefined) return this.#isExact ? null : onFullDisk
    if (this.#closeSubscribers ?? this.roster?.closeSubscribers ?? true) return byOption
    return this.roster === null ? beforeRoster : null
  }

  /** Why they are closed if an owner has gone on without this replica, or null. */
  get gapIfLate(): string | null {
    return this.#isExact === true && this.gapAtCrash === null ? null : leftBehind
  }

  /** Returns why they are closed now, or null. An owner that gathers may still send a `Gap`. */
  findGap({ isGathering = false, isSeamless }: Welcome): string | null {
    return isSeamless ? null : isGathering ? this.gapAtCrash : this.gapIfLate
  }

  takePosition({ isExact, position }: Position): void {
    // An owner that was replaced unawares may be behind.
    this.#position = Math.max(this.#position, position)
    this.#isExact = isExact
  }

  /** Another journal numbers its messages anew. Returns why the subscribers are closed. */
  loseJournal(): string {
    this.#position = 0
    this.#isExact = undefined
    return withJournal
  }
}
