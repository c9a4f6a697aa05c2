/** Finds the fields of an input that a schema looks for. A Standard Schema does not list its fields. */
import { isPlainObject } from "@distkv/core/internal/contract"
import { Effect } from "effect"
import { findName, type Path, readAt, type Tree } from "./Trees.ts"
import { type Read, tryReading } from "./Validate.ts"

export interface Observation {
  /** False if the schema has refused the observed input, as one that uses `structuredClone` does. */
  readonly isComplete: boolean
  /** True if the schema has asked for this field, whether it is there or not. */
  readonly seeks: (path: Path) => boolean
  /** True if it has asked for this field only after listing its object, as a loose schema does with unknown ones. */
  readonly passesOn: (path: Path) => boolean
  /** True if it has listed the object of this field first, as a spread does. It then looks for fields in a copy. */
  readonly copies: (path: Path) => boolean
}

export const observe = (read: Read, input: Tree): Effect.Effect<Observation> => {
  const sought = new Map<Tree, Set<string | symbol>>()
  const copied = new Set<Tree>()
  const soughtFirst = new Map<Tree, Set<string | symbol>>()
  const wrap = (tree: Tree): unknown => {
    if (Array.isArray(tree)) return tree.map(wrap)
    if (!isPlainObject(tree)) return tree
    const names = new Set<string | symbol>()
    sought.set(tree, names)
    const note = <A>(trap: (target: object, name: string | symbol) => A) => (target: object, name: string | symbol) => {
      names.add(name)
      return trap(target, name)
    }
    return new Proxy(Object.fromEntries(Object.entries(tree).map(([name, part]) => [name, wrap(part)])), {
      get: note(Reflect.get),
      has: note(Reflect.has),
      getOwnPropertyDescriptor: note(Reflect.getOwnPropertyDescriptor),
      ownKeys: (target) => {
        if (!Object.keys(target).some((name) => names.has(name))) copied.add(tree)
        if (!soughtFirst.has(tree)) soughtFirst.set(tree, new Set(names))
        return Reflect.ownKeys(target)
      }
    })
  }
  const findParent = (path: Path): Tree => readAt(input, path.slice(0, -1))
  return Effect.mapEager(tryReading(read, wrap(input)), (output) => ({
    isComplete: output !== null,
    seeks: (path) => sought.get(findParent(path))?.has(findName(path)) === true,
    passesOn: (path) => soughtFirst.get(findParent(path))?.has(findName(path)) === false,
    copies: (path) => copied.has(findParent(path))
  }))
}
