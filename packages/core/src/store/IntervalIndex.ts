/**
 * Values under intervals of keys, found by a key in one of them. The cost of a search depends on the intervals that
 * contain the key, and not on the others.
 *
 * Single keys are in a map. The other intervals are in a search tree in the order of their beginnings. Each node knows
 * how far the intervals below it reach, and random priorities keep the tree flat (a treap).
 */
import { compareKeys } from "../domain/Entry.ts"
import { KeyFilter } from "./KeyFilter.ts"
import { type KeyInterval, onlyKey } from "./KeyInterval.ts"

interface Node<A> {
  readonly interval: KeyInterval
  readonly value: A
  readonly priority: number
  left: Node<A> | null
  right: Node<A> | null
  /** The greatest end of the intervals of this node and those below; null is the end of all keys. */
  end: string | null
}

export class IntervalIndex<A> {
  private readonly keys = new Map<string, A>()
  private readonly filter = new KeyFilter()
  private root: Node<A> | null = null
  /** The last priority. They need not be secret, only without relation to the order of the intervals. */
  private drawn = 1

  /** The value of exactly this interval. */
  get(interval: KeyInterval): A | undefined {
    if (isOneKey(interval)) return this.keys.get(interval.from)
    let node = this.root
    while (node !== null) {
      const order = compare(interval, node.interval)
      if (order === 0) return node.value
      node = order < 0 ? node.left : node.right
    }
    return undefined
  }

  /** Adds a value under an interval that has none. */
  add(interval: KeyInterval, value: A): void {
    if (isOneKey(interval)) {
      this.keys.set(interval.from, value)
      this.filter.add(interval.from)
      return
    }
    const [before, after] = split(this.root, interval)
    this.drawn = (Math.imul(this.drawn, 1_664_525) + 1_013_904_223) >>> 0
    const node = { interval, value, priority: this.drawn, left: null, right: null, end: interval.to }
    this.root = join(join(before, node), after)
  }

  remove(interval: KeyInterval): void {
    if (!isOneKey(interval)) this.root = without(this.root, interval)
    else if (this.keys.delete(interval.from)) this.filter.remove(interval.from)
  }

  /** True if an interval contains the key. */
  has(key: string): boolean {
    if (this.filter.mayHave(key) && this.keys.has(key)) return true
    let node = this.root
    while (node !== null) {
      const { interval: { from, to }, left } = node
      const hasBegun = compareKeys(from, key) <= 0
      if (hasBegun && (isBefore(key, to) || (left !== null && isBefore(key, left.end)))) return true
      node = hasBegun ? node.right : left
    }
    return false
  }

  /** Calls `visit` with the value of each interval that contains the key. It must not change the index. */
  find(key: string, visit: (value: A) => void): void {
    const alone = this.filter.mayHave(key) ? this.keys.get(key) : undefined
    if (alone !== undefined) visit(alone)
    if (this.root !== null) search(this.root, key, visit)
  }
}

const isOneKey = ({ from, to }: KeyInterval): boolean => to === onlyKey(from).to

const isBefore = (key: string, end: string | null): boolean => end === null || compareKeys(key, end) < 0

const compareEnds = (a: string | null, b: string | null): number =>
  a === b ? 0 : a === null ? 1 : b === null ? -1 : compareKeys(a, b)

const compare = (a: KeyInterval, b: KeyInterval): number => compareKeys(a.from, b.from) || compareEnds(a.to, b.to)

/** Calculates the end again after a change below the node. */
const measured = <A>(node: Node<A>): Node<A> => {
  let end = node.interval.to
  if (node.left !== null && compareEnds(node.left.end, end) > 0) end = node.left.end
  if (node.right !== null && compareEnds(node.right.end, end) > 0) end = node.right.end
  node.end = end
  return node
}

/** The nodes before and after an interval. */
const split = <A>(node: Node<A> | null, at: KeyInterval): [Node<A> | null, Node<A> | null] => {
  if (node === null) return [null, null]
  if (compare(node.interval, at) < 0) {
    const [before, after] = split(node.right, at)
    node.right = before
    return [measured(node), after]
  }
  const [before, after] = split(node.left, at)
  node.left = after
  return [before, measured(node)]
}

/** One tree of two, all of whose intervals are in order. */
const join = <A>(before: Node<A> | null, after: Node<A> | null): Node<A> | null => {
  if (before === null || after === null) return before ?? after
  if (before.priority > after.priority) {
    before.right = join(before.right, after)
    return measured(before)
  }
  after.left = join(before, after.left)
  return measured(after)
}

const without = <A>(node: Node<A> | null, interval: KeyInterval): Node<A> | null => {
  if (node === null) return null
  const order = compare(interval, node.interval)
  if (order === 0) return join(node.left, node.right)
  if (order < 0) node.left = without(node.left, interval)
  else node.right = without(node.right, interval)
  return measured(node)
}

const search = <A>(node: Node<A>, key: string, visit: (value: A) => void): void => {
  if (!isBefore(key, node.end)) return
  if (node.left !== null) search(node.left, key, visit)
  const { from, to } = node.interval
  if (compareKeys(from, key) > 0) return
  if (isBefore(key, to)) visit(node.value)
  if (node.right !== null) search(node.right, key, visit)
}
