/**
 * A search tree of intervals, ordered by their starts. Each node stores the greatest end in its subtree, and random
 * priorities keep the tree balanced (a treap).
 */
import { compareKeys } from "../../domain/Entry.ts"
import type { KeyInterval } from "../../domain/KeyInterval.ts"

export interface Node<A> {
  readonly interval: KeyInterval
  readonly value: A
  readonly priority: number
  left: Node<A> | null
  right: Node<A> | null
  /** The greatest end in this subtree; null is the end of all keys. */
  end: string | null
}

/** The value of exactly this interval. */
export const findExact = <A>(root: Node<A> | null, interval: KeyInterval): A | undefined => {
  let node = root
  while (node !== null) {
    const order = compare(interval, node.interval)
    if (order === 0) return node.value
    node = order < 0 ? node.left : node.right
  }
  return undefined
}

/** Adds an interval that is not in the tree, and returns the new root. */
export const insert = <A>(root: Node<A> | null, interval: KeyInterval, value: A, priority: number): Node<A> => {
  const [before, after] = split(root, interval)
  return join(join(before, { interval, value, priority, left: null, right: null, end: interval.to }), after)!
}

/** True if an interval contains the key. */
export const contains = <A>(root: Node<A> | null, key: string): boolean => {
  let node = root
  while (node !== null) {
    const { interval: { from, to }, left } = node
    const startsBefore = compareKeys(from, key) <= 0
    if (startsBefore && (isBefore(key, to) || (left !== null && isBefore(key, left.end)))) return true
    node = startsBefore ? node.right : left
  }
  return false
}

const isBefore = (key: string, end: string | null): boolean => end === null || compareKeys(key, end) < 0

const compareEnds = (a: string | null, b: string | null): number =>
  a === b ? 0 : a === null ? 1 : b === null ? -1 : compareKeys(a, b)

const compare = (a: KeyInterval, b: KeyInterval): number => compareKeys(a.from, b.from) || compareEnds(a.to, b.to)

/** Calculates the end again after a change below the node. */
const updateEnd = <A>(node: Node<A>): Node<A> => {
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
    return [updateEnd(node), after]
  }
  const [before, after] = split(node.left, at)
  node.left = after
  return [before, updateEnd(node)]
}

/** Joins two trees. All intervals of the first sort before those of the second. */
const join = <A>(before: Node<A> | null, after: Node<A> | null): Node<A> | null => {
  if (before === null || after === null) return before ?? after
  if (before.priority > after.priority) {
    before.right = join(before.right, after)
    return updateEnd(before)
  }
  after.left = join(before, after.left)
  return updateEnd(after)
}

/** Removes an interval, and returns the new root. */
export const remove = <A>(node: Node<A> | null, interval: KeyInterval): Node<A> | null => {
  if (node === null) return null
  const order = compare(interval, node.interval)
  if (order === 0) return join(node.left, node.right)
  if (order < 0) node.left = remove(node.left, interval)
  else node.right = remove(node.right, interval)
  return updateEnd(node)
}

/** Calls `visit` with the value of each interval that contains the key. */
export const search = <A>(node: Node<A>, key: string, visit: (value: A) => void): void => {
  if (!isBefore(key, node.end)) return
  if (node.left !== null) search(node.left, key, visit)
  const { from, to } = node.interval
  if (compareKeys(from, key) > 0) return
  if (isBefore(key, to)) visit(node.value)
  if (node.right !== null) search(node.right, key, visit)
}
