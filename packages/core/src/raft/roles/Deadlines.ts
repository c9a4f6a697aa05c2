/**
 * The deadlines of many requests, checked by one fiber. Adding and removing a request cost one set operation each.
 *
 * Deadlines are rounded up to 32 ms, so a request may live that much longer.
 */
export const slotMs = 32

export class Deadlines<A extends { readonly deadline: number }> {
  private readonly slots = new Map<number, Set<A>>()
  private firstSlot = Number.POSITIVE_INFINITY

  get isEmpty(): boolean {
    return this.slots.size === 0
  }

  /** No item expires before this time. It may be that of an item which was removed since the last `expire`. */
  get next(): number {
    return this.firstSlot * slotMs
  }

  add(item: A): void {
    const slot = slotOf(item)
    if (slot < this.firstSlot) this.firstSlot = slot
    const set = this.slots.get(slot)
    if (set === undefined) this.slots.set(slot, new Set<A>().add(item))
    else set.add(item)
  }

  remove(item: A): void {
    const slot = slotOf(item)
    const set = this.slots.get(slot)
    if (set === undefined) return
    set.delete(item)
    if (set.size === 0) this.slots.delete(slot)
    if (this.slots.size === 0) this.firstSlot = Number.POSITIVE_INFINITY
  }

  /** Takes all items whose deadline has passed, oldest first. */
  expire(now: number): ReadonlyArray<A> {
    if (this.slots.size === 0) return []
    const expired: Array<A> = []
    const current = Math.floor(now / slotMs)
    const due = [...this.slots.keys()].filter((slot) => slot <= current).sort((a, b) => a - b)
    for (const slot of due) {
      for (const item of this.slots.get(slot)!) expired.push(item)
      this.slots.delete(slot)
    }
    this.firstSlot = Number.POSITIVE_INFINITY
    for (const slot of this.slots.keys()) if (slot < this.firstSlot) this.firstSlot = slot
    return expired
  }

  clear(): ReadonlyArray<A> {
    const all = [...this.slots.values()].flatMap((set) => [...set])
    this.slots.clear()
    this.firstSlot = Number.POSITIVE_INFINITY
    return all
  }
}

const slotOf = (item: { readonly deadline: number }): number => Math.ceil(item.deadline / slotMs)
