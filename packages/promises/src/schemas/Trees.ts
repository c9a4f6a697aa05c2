/** Inputs and outputs of schemas as trees, which can be compared and patched whatever types they have. */
import { isPlainObject } from "@distkv/core/internal/contract"
import { Buffer } from "node:buffer"
import { types } from "node:util"

/** What JSON makes of a value. A Map or a Set becomes an array, and other parts that JSON lacks stay as leaves. */
export type Tree = unknown

export type Path = ReadonlyArray<string | number>

/** A place at which two trees differ. An absent part is undefined. */
export interface Difference {
  readonly path: Path
  readonly from: Tree
  readonly to: Tree
}

type Branch = Record<string | number, Tree>

const isBranch = (tree: Tree): tree is Branch => Array.isArray(tree) || isPlainObject(tree)

export const toTree = (given: unknown, parents: ReadonlyArray<unknown> = []): Tree => {
  if (typeof given === "function" || typeof given === "symbol") return undefined
  if (typeof given !== "object" || given === null || types.isUint8Array(given)) return given
  if (parents.includes(given)) return undefined
  const value: unknown = "toJSON" in given && typeof given.toJSON === "function" ? given.toJSON() : given
  if (typeof value !== "object" || value === null) return value
  const inside = [...parents, given]
  return Array.isArray(value) || types.isMap(value) || types.isSet(value)
    ? Array.from(value as Iterable<unknown>, (part) => toTree(part, inside))
    : Object.fromEntries(Object.entries(value).map(([name, part]) => [name, toTree(part, inside)]))
}

const readField = (tree: Tree, step: string | number): Tree =>
  isBranch(tree) && Object.hasOwn(tree, step) ? tree[step] : undefined

export const readAt = (tree: Tree, path: Path): Tree => path.reduce(readField, tree)

const isSameLeaf = (a: Tree, b: Tree): boolean =>
  a === b || Object.is(a, b) || (types.isUint8Array(a) && types.isUint8Array(b) && Buffer.compare(a, b) === 0)

/** Arrays of different lengths differ as a whole, and also in the elements that both have. */
export const compare = (first: Tree, second: Tree): ReadonlyArray<Difference> => {
  const found: Array<Difference> = []
  const path: Array<string | number> = []
  const descend = (from: Tree, to: Tree, step: string | number): void => {
    path.push(step)
    visit(readField(from, step), readField(to, step))
    path.pop()
  }
  const visit = (from: Tree, to: Tree): void => {
    if (from === to) return
    if (Array.isArray(from) && Array.isArray(to)) {
      for (let index = 0; index < Math.min(from.length, to.length); index++) descend(from, to, index)
      if (from.length !== to.length) found.push({ path: [...path], from, to })
    } else if (isPlainObject(from) && isPlainObject(to)) {
      for (const name of Object.keys(from)) descend(from, to, name)
      for (const name of Object.keys(to)) if (!Object.hasOwn(from, name)) descend(from, to, name)
    } else if (!isSameLeaf(from, to)) found.push({ path: [...path], from, to })
  }
  visit(first, second)
  return found
}

/** True if `compare` would find nothing. Every write asks this, so it notes no paths. */
export const isSame = (a: Tree, b: Tree): boolean => {
  if (a === b) return true
  if (Array.isArray(a)) return Array.isArray(b) && a.length === b.length && a.every((part, i) => isSame(part, b[i]))
  if (!isPlainObject(a) || !isPlainObject(b)) return isSameLeaf(a, b)
  for (const name in a) if (!isSame(a[name], b[name])) return false
  for (const name in b) if (!Object.hasOwn(a, name) && b[name] !== undefined) return false
  return true
}

/** A copy of the tree with the `to` of each difference, wherever the tree has the branch for it. */
export const patch = (tree: Tree, differences: ReadonlyArray<Difference>): Tree => {
  const root = [toTree(tree)]
  for (const { path, to } of differences) {
    const branch = readAt(root, [0, ...path].slice(0, -1))
    // An assignment to a field named __proto__ would change the prototype.
    const field = { value: toTree(to), enumerable: true, writable: true, configurable: true }
    if (to === undefined && isPlainObject(branch)) delete branch[path.at(-1)!]
    else if (isBranch(branch)) Object.defineProperty(branch, path.at(-1) ?? 0, field)
  }
  return root[0]
}

/** The name of the field at a path. The elements of an array go by the name of the array. */
export const findName = (path: Path): string => path.findLast((step) => typeof step === "string") ?? ""

/** Puts a path before a message. */
export const locate = (path: Path, message: string): string =>
  path.length === 0 ? message : `${path.join(".")}: ${message}`
