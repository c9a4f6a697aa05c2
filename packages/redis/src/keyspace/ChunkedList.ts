const maxChunkSize = 512

type Place = readonly [chunk: number, offset: number]

/** The number of leading items that satisfy a test, which all later items fail. */
export const bisect = <Item>(items: ReadonlyArray<Item>, isBefore: (item: Item) => boolean): number => {
  let low = 0
  for (let high = items.length; low < high;) {
    const middle = (low + high) >>> 1
    if (isBefore(items[middle]!)) low = middle + 1
    else high = middle
  }
  return low
}

/**
 * An array in which inserting and removing is cheap at any place, because it is kept in chunks. It holds lists, and
 * the order of scores and of deadlines. Finding an index walks over the chunks from an end, or from
 * the last index if that is nearer.
 */
export class ChunkedList<Item> {
  size = 0
  /** There is always a chunk, and only a sole chunk can be empty. */
  private readonly chunks: Array<Array<Item>> = [[]]
  /** The chunk that was located last, and the index of its first item. */
  private recentChunk = 0
  private recentStart = 0

  at(index: number): Item | undefined {
    if (index < 0 || index >= this.size) return undefined
    const [chunk, offset] = this.locate(index)
    return this.chunks[chunk]![offset]
  }

  /** A random item of a random chunk, without a walk over the chunks. The list must not be empty. */
  pickAny(pick: (size: number) => number): Item {
    const items = this.chunks[this.chunks.length === 1 ? 0 : pick(this.chunks.length)]!
    return items[pick(items.length)]!
  }

  /** The items from `start` up to, but without, `end`. */
  slice(start: number = 0, end: number = this.size): Array<Item> {
    const items = new Array<Item>(Math.max(Math.min(end, this.size) - start, 0))
    if (items.length === 0) return items
    for (let [chunk, offset] = this.locate(start), i = 0; i < items.length; chunk++, offset = 0) {
      const source = this.chunks[chunk]!
      while (offset < source.length && i < items.length) items[i++] = source[offset++]!
    }
    return items
  }

  /** The first `count` indexes of an item among the first `within` items, as seen from one end. */
  indexesOf(item: Item, backwards: boolean, count: number, within: number = Infinity): Array<number> {
    const found: Array<number> = []
    for (let n = 0, seen = 0; n < this.chunks.length; n++) {
      const chunk = this.chunks[backwards ? this.chunks.length - 1 - n : n]!
      for (let i = 0; i < chunk.length; i++, seen++) {
        if (found.length >= count || seen >= within) return found
        if (chunk[backwards ? chunk.length - 1 - i : i] === item) found.push(backwards ? this.size - 1 - seen : seen)
      }
    }
    return found
  }

  insert(index: number, item: Item): void {
    this.insertAt(this.locate(index), item)
  }

  /** Returns the removed items. They must all be there. */
  remove(index: number, count: number): Array<Item> {
    const removed = this.removeAt(this.locate(index), count)
    while (removed.length < count) removed.push(...this.removeAt(this.locate(index), count - removed.length))
    return removed
  }

  /** In a sorted list: the number of items before a point. */
  countBefore(isBefore: (item: Item) => boolean): number {
    const [chunk, offset] = this.search(isBefore)
    const { chunks } = this
    const isEarly = chunk < chunks.length / 2
    let count = 0
    for (let i = isEarly ? 0 : chunk, end = isEarly ? chunk : chunks.length; i < end; i++) count += chunks[i]!.length
    return (isEarly ? count : this.size - count) + offset
  }

  insertSorted(item: Item, precedes: (a: Item, b: Item) => boolean): void {
    this.insertAt(this.search((other) => precedes(other, item)), item)
  }

  /** The item must be there. */
  removeSorted(item: Item, precedes: (a: Item, b: Item) => boolean): void {
    this.removeAt(this.search((other) => precedes(other, item)), 1)
  }

  private search(isBefore: (item: Item) => boolean): Place {
    const last = this.chunks.length - 1
    const chunk = last === 0 ? 0 : Math.min(bisect(this.chunks, (items) => isBefore(items[items.length - 1]!)), last)
    return [chunk, bisect(this.chunks[chunk]!, isBefore)]
  }

  private locate(index: number): Place {
    const { chunks } = this
    const last = chunks.length - 1
    let { recentChunk: chunk, recentStart: start } = this
    if (index < start / 2) chunk = start = 0
    else if (index > (start + this.size) / 2) {
      chunk = last
      start = this.size - chunks[last]!.length
    }
    while (start > index) start -= chunks[--chunk]!.length
    while (chunk < last && start + chunks[chunk]!.length <= index) start += chunks[chunk++]!.length
    this.recentChunk = chunk
    this.recentStart = start
    return [chunk, index - start]
  }

  private insertAt([chunk, offset]: Place, item: Item): void {
    const items = this.chunks[chunk]!
    if (offset === items.length) items.push(item)
    else items.splice(offset, 0, item)
    this.size++
    if (chunk < this.recentChunk) this.recentChunk = this.recentStart = 0
    if (items.length > maxChunkSize) this.chunks.splice(chunk + 1, 0, items.splice(maxChunkSize / 2))
  }

  /** Removes items from one chunk, which takes in the next one if both are small. */
  private removeAt([chunk, offset]: Place, count: number): Array<Item> {
    const items = this.chunks[chunk]!
    const removed = items.splice(offset, count)
    this.size -= removed.length
    if (items.length === 0 && this.size > 0) this.chunks.splice(chunk, 1)
    else if (items.length + (this.chunks[chunk + 1]?.length ?? Infinity) < maxChunkSize / 2) {
      items.push(...this.chunks.splice(chunk + 1, 1)[0]!)
    }
    if (chunk < this.recentChunk || this.recentChunk >= this.chunks.length) this.recentChunk = this.recentStart = 0
    return removed
  }
}
