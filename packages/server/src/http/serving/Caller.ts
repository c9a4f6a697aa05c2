/** One credential, for as long as it is valid on this server. */
import type { Via } from "@distkv/client/contract"
import { type AccessRole, denyRole, type InvalidRequest, Overloaded, type Rights, Unauthorized } from "@distkv/core"
import { RateLimit } from "./RateLimit.ts"

export class Caller {
  readonly rights: Rights
  readonly via: Via
  readonly expiresAt: number | null
  /** They end the caller's streams. */
  readonly streams = new Set<(reason: Unauthorized) => void>()
  readonly #rate: RateLimit | null
  #ended: Unauthorized | null = null

  constructor(rights: Rights, via: Via, expiresAt: number | null = null, perSecond?: number) {
    this.rights = rights
    this.via = via
    this.expiresAt = expiresAt
    this.#rate = perSecond === undefined ? null : new RateLimit(perSecond)
  }

  /** Why the credential is no longer valid; null while it is. */
  ended(): Unauthorized | null {
    if (this.#ended === null && this.expiresAt !== null && Date.now() >= this.expiresAt) {
      this.end(`the token ${this.rights.name} expired at ${new Date(this.expiresAt).toISOString()}`)
    }
    return this.#ended
  }

  end(message: string): void {
    const reason = this.#ended ??= new Unauthorized({ message })
    // The node may be in the middle of applying entries.
    for (const close of this.streams) queueMicrotask(() => close(reason))
  }

  /** Counts a request that needs a role. Returns the reason to refuse it, or null. */
  refusal(needed: AccessRole): InvalidRequest | Overloaded | null {
    const retryAfterMs = this.#rate?.take(performance.now()) ?? 0
    if (retryAfterMs === 0) return denyRole(this.rights, needed)
    const message = `${this.rights.name} may send ${this.#rate?.perSecond} requests per second to this node`
    return new Overloaded({ message, retryAfterMs })
  }
}

/** Any program on this machine, while it needs no token. */
export const localCaller = (): Caller => new Caller({ name: "loopback", role: "admin", prefixes: [] }, "loopback")
