/** Checks that no key with a lease expires while its holder may still rely on the lease. */
import type { HeldKey, SeenRevision } from "../workloads/Protocol.ts"
import { limitProblems } from "./Problems.ts"

export class LeaseAudit {
  /** The number of revisions since the last `clear` that changed only such keys. */
  revisions = 0
  /** The number of keys that expired during the whole run. */
  expiries = 0
  private held: Array<HeldKey> = []
  /** The earliest time at which a watcher saw each expiry. */
  private readonly expiredAt = new Map<string, number>()

  hold(key: HeldKey): void {
    this.held.push(key)
  }

  /** Records the changes of one revision. `isNew` is false if another watcher has seen it already. */
  record(changes: SeenRevision["changes"], at: number, isNew: boolean): void {
    const own = changes.filter(({ key }) => key.startsWith("held/"))
    if (isNew && own.length === changes.length) this.revisions++
    for (const { expired, key } of own) {
      if (!expired) continue
      if (isNew) this.expiries++
      this.expiredAt.set(key, Math.min(at, this.expiredAt.get(key) ?? Infinity))
    }
  }

  check(): ReadonlyArray<string> {
    return limitProblems(this.held.flatMap(({ key, until }) => {
      const at = this.expiredAt.get(key) ?? Infinity
      return at >= until ? [] : [`${key} expired ${(until - at) / 1000} ms before its holder had to give up`]
    }))
  }

  clear(): void {
    this.revisions = 0
    this.held = []
    this.expiredAt.clear()
  }
}
