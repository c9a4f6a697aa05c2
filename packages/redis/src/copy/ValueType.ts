import type { Bytes, Request } from "../protocol/Bytes.ts"
import { formatSize, type RequestLimits } from "../protocol/Limits.ts"
import type { Sides } from "./Copy.ts"
import type { Server } from "./Server.ts"

/** What a value holds. */
export interface Amount {
  items: number
  /** The bytes of its strings. Scores, and the field names that a stream's entries share, do not count. */
  contentBytes: number
  /** What distkv counts for a stream's groups. */
  groupBytes?: number
  /** Why it cannot be copied. */
  obstacle?: string | undefined
}

/** How the keys of one type are copied. Each function reads a large value in pages. */
export interface ValueType {
  /** The `limits` are those of the target. */
  readonly measure: (from: Server, key: Bytes, limits: RequestLimits) => Promise<Amount>
  /** Reads the value from the source, and yields the commands that build it. */
  readonly rebuild: (sides: Sides, key: Bytes) => AsyncGenerator<ReadonlyArray<Request>>
  readonly isEqual: (sides: Sides, key: Bytes) => Promise<boolean>
}

export const countBytes = (items: ReadonlyArray<Bytes>): number => items.reduce((sum, item) => sum + item.length, 0)

/** More than the commands around one element take, with the deadline of its key. */
const framingBytes = 512
const framingArguments = 3

/** Why no request could carry one element of this key, whose strings have these `sizes`. */
export const findExcess = (limits: RequestLimits, key: Bytes, sizes: ReadonlyArray<number>): string | undefined => {
  const describe = (what: string, bytes: number, most: number): string =>
    `it has ${what} of ${bytes} bytes, and the target takes at most ${formatSize(most)}`
  const longest = sizes.reduce((most, size) => Math.max(most, size), key.length)
  if (longest > limits.argumentBytes) return describe("a string", longest, limits.argumentBytes)
  const bytes = sizes.reduce((sum, size) => sum + size, 2 * key.length + framingBytes)
  if (bytes > limits.bytes) return describe("an element", bytes, limits.bytes)
  if (sizes.length + framingArguments <= limits.arguments) return undefined
  return `it has an entry of ${sizes.length} strings, and the target takes at most ${limits.arguments} in a request`
}

export const listSizes = (items: ReadonlyArray<Bytes>): Array<number> => items.map(({ length }) => length)

/** A request or transaction of this size fits into the smallest node. */
const batchBytes = 256 * 1024
const batchArguments = 2000

/** Divides lists of arguments into batches that are small enough to be sent as one. */
export const toBatches = (lists: ReadonlyArray<Request>): Array<Array<Request>> => {
  const batches: Array<Array<Request>> = []
  let [bytes, count] = [Infinity, 0]
  for (const list of lists) {
    const size = countBytes(list)
    if (bytes + size > batchBytes || count + list.length > batchArguments) {
      batches.push([])
      bytes = count = 0
    }
    batches.at(-1)!.push(list)
    bytes += size
    count += list.length
  }
  return batches
}

/** Compares two sequences, whose pages may have different lengths. */
export const haveSameItems = async <Item>(
  first: AsyncIterable<ReadonlyArray<Item>>,
  second: AsyncIterator<ReadonlyArray<Item>>,
  isSame: (one: Item, other: Item) => boolean
): Promise<boolean> => {
  let others: ReadonlyArray<Item> = []
  let index = 0
  for await (const page of first) {
    for (const item of page) {
      if (index === others.length) {
        const next = await second.next()
        if (next.done === true) return false
        others = next.value
        index = 0
      }
      if (!isSame(item, others[index++]!)) return false
    }
  }
  return index === others.length && (await second.next()).done === true
}
