/**
 * Items that wait until a rising number reaches their own. They are taken in the order of their numbers; the cost
 * depends on the items taken, not on those that still wait.
 */
import { Heap } from "../../domain/order/Heap.ts"

const isLess = (a: number, b: number): boolean => a < b

export class Thresholds<A> {
  /** The numbers waited for. */
  private heap = new Heap(isLess)
  private readonly waiting = new Map<number, Array<A>>()

  get isEmpty(): boolean {
    return this.waiting.size === 0
  }

  get size(): number {
    let size = 0
    for (const items of this.waiting.values()) size += items.length
    return size
  }

  add(at: number, item: A): void {
    const items = this.waiting.get(at)
    if (items !== undefined) {
      items.push(item)
      return
    }
    this.waiting.set(at, [item])
    this.heap.add(at)
  }

  /** Takes all items that wait for `reached` or less. */
  reach(reached: number, take: (item: A) => void): void {
    for (let at = this.heap.first; at !== undefined && at <= reached; at = this.heap.first) {
      this.heap.removeAt(0)
      const items = this.waiting.get(at)!
      this.waiting.delete(at)
      for (const item of items) take(item)
    }
  }

  /** Removes items that no longer wait. */
  prune(isOver: (item: A) => boolean): void {
    for (const [at, items] of this.waiting) {
      const left = items.filter((item) => !isOver(item))
      if (left.length > 0) this.waiting.set(at, left)
      else this.waiting.delete(at)
    }
    this.heap = new Heap(isLess)
    for (const at of this.waiting.keys()) this.heap.add(at)
  }

  clear(): void {
    this.heap = new Heap(isLess)
    this.waiting.clear()
  }
}
