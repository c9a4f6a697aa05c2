/**
 * The keys with a time to live, the next one to end first: a binary heap whose elements know their places, so that a
 * key that is set again leaves nothing behind.
 */
export interface Timed {
  /** When it ends, in milliseconds of the store's clock. */
  readonly until: number
  /** The revision that set it and the place of its event there, which make the order the same on all replicas. */
  readonly revision: number
  readonly position: number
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

const isBefore = (a: Timed, b: Timed): boolean =>
  a.until !== b.until
    ? a.until < b.until
    : a.revision !== b.revision
    ? a.revision < b.revision
    : a.position < b.position
