import type { Bytes } from "../protocol/Bytes.ts"
import { NameIndex } from "./NameIndex.ts"

/** Up to this size, searching the names is fast enough to save the memory of an index. */
const unindexedSize = 16

/**
 * A map whose items also have the positions 0 to `size - 1`, for random picks and for scans.
 *
 * An item only ever moves to a lower position. So a scan from the top down misses none, whatever is deleted meanwhile.
 * Positions depend only on the sequence of changes, so a cursor means the same on every replica.
 */
export class Dictionary<Value> {
  readonly names: Array<Bytes> = []
  readonly values: Array<Value> = []
  private positions: NameIndex | undefined
  /** Up to this size, it keeps the order of insertion, which makes deleting slower. */
  protected readonly orderedSize: number = 0

  get size(): number {
    return this.names.length
  }

  has(name: Bytes): boolean {
    return this.find(name) >= 0
  }

  get(name: Bytes): Value | undefined {
    const position = this.find(name)
    return position < 0 ? undefined : this.values[position]
  }

  set(name: Bytes, value: Value): void {
    const position = this.find(name)
    if (position >= 0) this.values[position] = value
    else this.add(name, value)
  }

  /** The name must be new. It gets the last position, so deleting it takes this back. */
  add(name: Bytes, value: Value): void {
    this.restore(this.size, name, value)
  }

  /** The name must be there. Returns its position. */
  delete(name: Bytes): number {
    const position = this.find(name)
    const last = this.size - 1
    const step = this.findStep(position, last)
    this.positions?.delete(name)
    for (let i = position; i < last; i += step) this.move(i + step, i)
    this.names.length = this.values.length = last
    return position
  }

  /** Takes a deletion back, once all later changes have been taken back. */
  restore(position: number, name: Bytes, value: Value): void {
    const step = this.findStep(position, this.size)
    for (let i = this.size; i > position; i -= step) this.move(i - step, i)
    this.place(position, name, value)
    if (this.size > unindexedSize) this.positions ??= new NameIndex(this.names)
  }

  /** Some names, and the cursor for the next ones. A scan begins and ends with the cursor 0. */
  scan(cursor: number, count: number): [cursor: number, names: Array<Bytes>] {
    const end = cursor === 0 ? this.size : Math.min(cursor, this.size)
    const start = Math.max(end - count, 0)
    return [start, this.names.slice(start, end)]
  }

  private find(name: Bytes): number {
    return this.positions === undefined ? this.names.indexOf(name) : this.positions.get(name)
  }

  /** A gap is closed by moving all later items, or only the last. */
  private findStep(position: number, last: number): number {
    return last < this.orderedSize ? 1 : last - position
  }

  private move(from: number, to: number): void {
    this.place(to, this.names[from]!, this.values[from]!)
  }

  private place(position: number, name: Bytes, value: Value): void {
    this.names[position] = name
    this.values[position] = value
    this.positions?.set(name, position)
  }
}
