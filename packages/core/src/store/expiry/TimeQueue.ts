/**
 * The keys with a time to live, the next one to end first: a binary heap whose elements know their places, so that a
 * key that is set again leaves nothing behind.
 */
import type { ExpiryPlace } from "../../ports/ExpiryIndex.ts"
import { comparePlaces } from "./Places.ts"

export interface Timed extends ExpiryPlace {
  /** Its place in the queue; -1 if it is in none. */
  place: number
}

export class TimeQueue<A extends Timed> {
  private readonly heap: Array<A> = []

  get size(): number {
    return this.heap.length
  }

  /** The next one to end. */
  get first(): A | undefined {
    return this.heap[0]
  }

  /** True if at least `count` elements are before a place. The cost depends on `count`, and not on the size. */
  hasBefore(bound: ExpiryPlace, count: number): boolean {
    return this.countBefore(bound, count, 0) === count
  }

  add(item: A): void {
    this.heap.push(item)
    this.rise(item, this.heap.length - 1)
  }

  remove(item: A): void {
    const { place } = item
    if (place < 0) return
    item.place = -1
    const last = this.heap.pop()!
    if (last === item) return
    this.rise(last, place)
    if (last.place === place) this.sink(last, place)
  }

  /** Counts up to `most` in the part of the heap from `place` down. */
  private countBefore(bound: ExpiryPlace, most: number, place: number): number {
    if (most === 0 || place >= this.heap.length || !isBefore(this.heap[place]!, bound)) return 0
    const count = 1 + this.countBefore(bound, most - 1, 2 * place + 1)
    return count + this.countBefore(bound, most - count, 2 * place + 2)
  }

  private rise(item: A, from: number): void {
    const { heap } = this
    let place = from
    while (place > 0) {
      const above = heap[(place - 1) >> 1]!
      if (!isBefore(item, above)) break
      this.put(above, place)
      place = (place - 1) >> 1
    }
    this.put(item, place)
  }

  private sink(item: A, from: number): void {
    const { heap } = this
    let place = from
    while (true) {
      let below = 2 * place + 1
      if (below >= heap.length) break
      if (below + 1 < heap.length && isBefore(heap[below + 1]!, heap[below]!)) below++
      if (!isBefore(heap[below]!, item)) break
      this.put(heap[below]!, place)
      place = below
    }
    this.put(item, place)
  }

  private put(item: A, place: number): void {
    this.heap[place] = item
    item.place = place
  }
}

const isBefore = (a: ExpiryPlace, b: ExpiryPlace): boolean => comparePlaces(a, b) < 0
