/**
 * The keys with a time to live, the next one to end first: a binary heap whose elements know their places, so that a
 * key that is set again leaves nothing behind.
 */
import { Heap } from "../../domain/order/Heap.ts"
import type { ExpiryPlace } from "../../ports/ExpiryIndex.ts"
import { comparePlaces } from "./Places.ts"

export interface Timed extends ExpiryPlace {
  /** Its place in the queue; -1 if it is in none. */
  place: number
}

const isBefore = (a: ExpiryPlace, b: ExpiryPlace): boolean => comparePlaces(a, b) < 0
const setPlace = (item: Timed, place: number): void => void (item.place = place)

export class TimeQueue<A extends Timed> extends Heap<A> {
  constructor() {
    super(isBefore, setPlace)
  }

  /** True if at least `count` elements are before a place. The cost depends on `count`, and not on the size. */
  hasBefore(bound: ExpiryPlace, count: number): boolean {
    return this.countFirst((item) => isBefore(item, bound), count) === count
  }

  remove(item: A): void {
    if (item.place < 0) return
    this.removeAt(item.place)
    item.place = -1
  }
}
