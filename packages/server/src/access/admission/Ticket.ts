/** Counts what one request holds against its credential. `close` gives all of it back, so no route can leak a share. */
import type { Overloaded, Unauthorized } from "@distkv/core"
import type { Account, Revocable } from "./Account.ts"
import type { Resource } from "./Limits.ts"
import type { Pool } from "./Pool.ts"

export class Ticket implements Revocable {
  readonly account: Account
  previous: Revocable | null = null
  next: Revocable | null = null
  onRevoked: Revocable["onRevoked"] = null
  /** The pools that it has used, and its holdings in each. Most requests use one or two. */
  readonly #holdings: Array<{ readonly pool: Pool; amount: number }> = []
  #isClosed = false

  constructor(account: Account) {
    this.account = account
  }

  /**
   * Takes an amount, or nothing if the credential has used up its share. Set `isLenient` if the request can no longer
   * be refused cleanly, or may use the reserve. A closed ticket counts nothing.
   */
  take(resource: Resource, amount: number, isLenient = false): Overloaded | null {
    if (this.#isClosed) return null
    const { held, pools, standing } = this.account
    const pool = pools[resource]
    if (!pool.allows(standing, held[pool.index]!, amount, isLenient)) return this.account.refusal(resource)
    this.#add(pool, amount)
    return null
  }

  /** Gives back an amount; by default, all of it. */
  give(resource: Resource, amount = Infinity): void {
    const pool = this.account.pools[resource]
    for (const holding of this.#holdings) if (holding.pool === pool) this.#add(pool, -Math.min(amount, holding.amount))
  }

  /** Calls `listener` if the credential is revoked or expires before the ticket closes. It replaces an earlier one. */
  whenRevoked(listener: (reason: Unauthorized) => void): void {
    if (this.#isClosed) return
    if (this.onRevoked === null) this.account.link(this)
    this.onRevoked = listener
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    for (const { amount, pool } of this.#holdings) if (amount > 0) this.#add(pool, -amount)
    if (this.onRevoked !== null) this.account.unlink(this)
    this.onRevoked = null
  }

  #add(pool: Pool, amount: number): void {
    pool.used += amount
    this.account.held[pool.index]! += amount
    for (const holding of this.#holdings) {
      if (holding.pool === pool) return void (holding.amount += amount)
    }
    this.#holdings.push({ pool, amount })
  }
}
