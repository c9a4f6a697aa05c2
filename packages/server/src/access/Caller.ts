/** One credential, for as long as it is valid on this server. */
import type { Via } from "@distkv/client/internal"
import { type AccessRole, type InvalidRequest, Overloaded, type Rights, Unauthorized } from "@distkv/core"
import { type Backend, denyRole, type LeasedQueues, leasedQueues } from "@distkv/core/internal"
import { Effect, Stream } from "effect"
import type { Account } from "./admission/Account.ts"
import { RateLimit } from "./RateLimit.ts"
import { SharedValues } from "./SharedValues.ts"

/** `certificate` stands for a token that a client certificate has selected. */
export type Source = Via | "certificate"

export interface Credential {
  readonly rights: Rights
  readonly via: Source
  /** Milliseconds of the wall clock. */
  readonly expiresAt?: number | null | undefined
  /** The most requests per second. */
  readonly rateLimit?: number | undefined
}

const makeQueues = ({ kv, watch }: Backend): LeasedQueues => {
  const { share } = new SharedValues()
  // Recipes give up at once if the store has stopped. That is right here too: the client can ask another node.
  return leasedQueues({
    ...kv,
    watch: (range, options) => Stream.map(watch(range, options), share),
    stopped: Effect.void
  })
}

export class Caller {
  readonly rights: Rights
  readonly via: Source
  readonly expiresAt: number | null
  /** Does only what the rights allow. */
  readonly backend: Backend
  /** Each request needs a `Ticket` of this account. */
  readonly account: Account
  #rate: RateLimit | null
  #queues: LeasedQueues | undefined
  #ended: Unauthorized | null = null
  #certified: Caller | undefined

  constructor({ expiresAt = null, rateLimit, rights, via }: Credential, backend: Backend, account: Account) {
    this.rights = rights
    this.via = via
    this.expiresAt = expiresAt
    this.backend = backend
    this.account = account
    this.#rate = rateLimit === undefined ? null : new RateLimit(rateLimit)
  }

  /** Locks and elections on the caller's leases. Its requests share the watches of semaphores. */
  get queues(): LeasedQueues {
    return this.#queues ??= makeQueues(this.backend)
  }

  /** The same token for clients with its certificate. They have one share, one rate limit and the same leases. */
  get certified(): Caller {
    if (this.#certified === undefined) {
      const { account, backend, expiresAt, rights } = this
      this.#certified = new Caller({ rights, via: "certificate", expiresAt }, backend, account)
      this.#certified.#rate = this.#rate
      this.#certified.#ended = this.#ended
    }
    return this.#certified
  }

  /** The reason why the credential is no longer valid; null while it is. */
  ended(): Unauthorized | null {
    if (this.#ended === null && this.expiresAt !== null && Date.now() >= this.expiresAt) {
      this.end(`the token ${this.rights.name} expired at ${new Date(this.expiresAt).toISOString()}`)
    }
    return this.#ended
  }

  end(message: string): void {
    if (this.#ended !== null) return
    const reason = this.#ended = new Unauthorized({ message })
    if (this.#certified !== undefined) this.#certified.#ended ??= reason
    // The node may be in the middle of applying entries.
    queueMicrotask(() => this.account.revoke(reason))
  }

  /** Counts a request that needs a role. Returns the reason to refuse it, or null. */
  refusal(needed: AccessRole): InvalidRequest | Overloaded | null {
    const retryAfterMs = this.#rate?.take(performance.now()) ?? 0
    if (retryAfterMs === 0) return denyRole(this.rights, needed)
    const message = `${this.rights.name} may send ${this.#rate?.perSecond} requests per second to this node; send fewer`
    return new Overloaded({ message, reason: "quota", retryAfterMs })
  }
}
