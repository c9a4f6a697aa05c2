/** What watchers see of keys with a lease: none may expire while its holder can rely on the lease. */
import type { HeldKey, SeenRevision } from "../clients/Protocol.ts"

export class HeldKeys {
  /** The revisions that only such keys used. */
  revisions = 0
  private readonly held: Array<HeldKey> = []
  /** When the first watcher saw that a key had expired. */
  private readonly expired = new Map<string, number>()

  /** The number of keys that expired. */
  get ended(): number {
    return this.expired.size
  }

  hold(key: HeldKey): void {
    this.held.push(key)
  }

  /** Notes the changes of one revision, which another watcher may have seen before. */
  see(changes: SeenRevision["changes"], at: number, isNew: boolean): void {
    const own = changes.filter(({ key }) => key.startsWith("held/"))
    if (isNew && own.length === changes.length) this.revisions++
    for (const { expired, key } of own) {
      if (expired) this.expired.set(key, Math.min(at, this.expired.get(key) ?? Infinity))
    }
  }

  check(): ReadonlyArray<string> {
    return this.held.flatMap(({ key, until }) => {
      const at = this.expired.get(key) ?? Infinity
      return at >= until ? [] : [`${key} expired ${(until - at) / 1000} ms before its holder had to give up`]
    })
  }
}
