/** The expiring keys that are in memory: by name, by lease, and in the order of their times. */
import type { Key } from "../../domain/Entry.ts"
import type { LeaseId } from "../../domain/Lease.ts"
import type { ExpiringKey } from "../../ports/ExpiryIndex.ts"
import { type Timed, TimeQueue } from "./TimeQueue.ts"

export type HeldKey = ExpiringKey & Timed

export const toHeld = ({ key, leaseId, position, revision, ttl, until }: ExpiringKey): HeldKey => ({
  key,
  revision,
  position,
  leaseId,
  ttl,
  until,
  place: -1
})

/** About how much memory a key takes here. */
export const weighKey = (key: Key): number => 192 + key.length

const none: ReadonlySet<HeldKey> = new Set()

export class HeldKeys {
  bytes = 0
  readonly timed = new TimeQueue<HeldKey>()
  private readonly all = new Map<Key, HeldKey>()
  private readonly leased = new Map<LeaseId, Set<HeldKey>>()

  find(key: Key): HeldKey | undefined {
    return this.all.get(key)
  }

  findLeased(lease: LeaseId): ReadonlySet<HeldKey> {
    return this.leased.get(lease) ?? none
  }

  add(held: HeldKey): void {
    const { key, leaseId } = held
    this.all.set(key, held)
    this.bytes += weighKey(key)
    if (leaseId === null) return this.timed.add(held)
    const others = this.leased.get(leaseId)
    if (others === undefined) this.leased.set(leaseId, new Set([held]))
    else others.add(held)
  }

  remove(held: HeldKey): void {
    const { key, leaseId } = held
    this.all.delete(key)
    this.bytes -= weighKey(key)
    if (leaseId === null) return this.timed.remove(held)
    const others = this.leased.get(leaseId)
    others?.delete(held)
    if (others?.size === 0) this.leased.delete(leaseId)
  }
}
