/** Keeps credentials, and renews them before they end. */
import type { BucketFailed } from "@distkv/core/internal"
import { Effect, Semaphore } from "effect"
import type { BucketCredentials } from "../BucketOptions.ts"
import type { CredentialSource } from "./CredentialSources.ts"

/** Renewal begins this long before the end, or after half of a shorter life. */
const marginMs = 300_000

/** While the old ones last, a renewal may take this long, and a failed one is repeated after `pauseMs`. */
const patienceMs = 2_000
const pauseMs = 10_000

export class Credentials {
  readonly source: CredentialSource
  private readonly turn = Semaphore.makeUnsafe(1)
  private held: BucketCredentials | null = null
  private renewAt = Infinity

  constructor(source: CredentialSource) {
    this.source = source
  }

  /** `now` is the server's time. */
  at(now: number): Effect.Effect<BucketCredentials, BucketFailed> {
    return this.turn.withPermit(Effect.suspend(() => {
      const { held } = this
      if (held !== null && now < this.renewAt) return Effect.succeed(held)
      const renew = Effect.tap(this.source.load, (fresh) => Effect.sync(() => this.keep(fresh, now)))
      if (held === null || now >= endOf(held)) return renew
      // A source that stays away is reported once the old credentials have ended.
      this.renewAt = Math.min(now + pauseMs, endOf(held))
      return Effect.orElseSucceed(Effect.timeout(renew, patienceMs), () => held)
    }))
  }

  /** The server has refused these, so the next request asks the source again. */
  forget(refused: BucketCredentials): void {
    if (this.held === refused) this.held = null
  }

  private keep(fresh: BucketCredentials, now: number): void {
    this.held = fresh
    this.renewAt = endOf(fresh) - Math.min(marginMs, (endOf(fresh) - now) / 2)
  }
}

const endOf = ({ expiration }: BucketCredentials): number => expiration?.getTime() ?? Infinity
