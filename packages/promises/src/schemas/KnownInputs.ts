/** Remembers the fields that a schema has taken as input, so that a write with only those needs no observation. */
import { isPlainObject } from "@distkv/core/internal/contract"
import type { Tree } from "./Trees.ts"

/** The elements of an array share the fields of the array. */
interface Fields extends Map<string, Fields> {}

/** A record may have any names. */
const maxFields = 2000
const maxNameLength = 100

const hasAll = (fields: Fields, tree: Tree): boolean => {
  if (Array.isArray(tree)) return tree.every((part) => hasAll(fields, part))
  if (!isPlainObject(tree)) return true
  for (const name in tree) {
    const below = fields.get(name)
    if (tree[name] !== undefined && (below === undefined || !hasAll(below, tree[name]))) return false
  }
  return true
}

const bySchema = new WeakMap<object, KnownInputs>()

export class KnownInputs {
  private readonly root: Fields = new Map()
  private size = 0

  static of(schema: object): KnownInputs {
    return bySchema.get(schema) ?? bySchema.set(schema, new KnownInputs()).get(schema)!
  }

  hasAll(tree: Tree): boolean {
    return hasAll(this.root, tree)
  }

  add(tree: Tree, fields: Fields = this.root): void {
    if (Array.isArray(tree)) { for (const part of tree) this.add(part, fields) }
    if (!isPlainObject(tree)) return
    for (const [name, part] of Object.entries(tree)) {
      if (!fields.has(name)) {
        if (this.size === maxFields || name.length > maxNameLength) continue
        fields.set(name, new Map())
        this.size++
      }
      this.add(part, fields.get(name))
    }
  }
}
