/** A binary heap from which any element can be removed. */
export class Heap<A> {
  private readonly elements: Array<A> = []
  private readonly isBefore: (a: A, b: A) => boolean
  private readonly moved: (element: A, index: number) => void

  /** `moved` reports each new index of an element, for `removeAt`. */
  constructor(isBefore: (a: A, b: A) => boolean, moved: (element: A, index: number) => void = () => {}) {
    this.isBefore = isBefore
    this.moved = moved
  }

  get first(): A | undefined {
    return this.elements[0]
  }

  get size(): number {
    return this.elements.length
  }

  /** Counts up to `most` elements that `isEarly`, which must hold for all before them too. It visits no others. */
  countFirst(isEarly: (element: A) => boolean, most: number, index: number = 0): number {
    if (most === 0 || index >= this.elements.length || !isEarly(this.elements[index]!)) return 0
    const count = 1 + this.countFirst(isEarly, most - 1, 2 * index + 1)
    return count + this.countFirst(isEarly, most - count, 2 * index + 2)
  }

  add(element: A): void {
    this.elements.push(element)
    this.settle(element, this.elements.length - 1)
  }

  removeAt(index: number): void {
    const last = this.elements.pop()
    if (last !== undefined && index < this.elements.length) this.settle(last, index)
  }

  /** Puts an element into the gap at `index`, or above or below it. */
  private settle(element: A, index: number): void {
    const { elements, isBefore } = this
    let gap = index
    while (gap > 0 && isBefore(element, elements[(gap - 1) >> 1]!)) gap = this.fill(gap, (gap - 1) >> 1)
    for (let child = 2 * gap + 1; child < elements.length; child = 2 * gap + 1) {
      if (child + 1 < elements.length && isBefore(elements[child + 1]!, elements[child]!)) child++
      if (!isBefore(elements[child]!, element)) break
      gap = this.fill(gap, child)
    }
    elements[gap] = element
    this.moved(element, gap)
  }

  /** Moves the element at `from` into the gap, and returns the new gap. */
  private fill(gap: number, from: number): number {
    const element = this.elements[from]!
    this.elements[gap] = element
    this.moved(element, gap)
    return from
  }
}
