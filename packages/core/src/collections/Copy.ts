/** Copies a user's value. Unlike `capture`, which is for options, it keeps the type of every part. */
import { isPlainObject } from "./Json.ts"

/** Instances of classes that it does not know stay the same objects, since a copy would lose their private state. */
export class Copier {
  /** True once it has met one plain object or array twice. */
  hasRepeats = false
  private readonly copies = new Map<object, object>()
  private readonly parents: Array<object> = []
  private readonly staysOne: (part: object) => boolean

  /** A part that a value has twice gets two copies, unless `staysOne` holds for it or it contains itself. */
  constructor(staysOne: (part: object) => boolean = () => false) {
    this.staysOne = staysOne
  }

  hasMet(part: object): boolean {
    return this.copies.has(part)
  }

  copy<A>(value: A): A {
    if (typeof value !== "object" || value === null) return value
    const earlier = this.copies.get(value)
    this.hasRepeats ||= earlier !== undefined
    if (this.parents.includes(value) || (earlier !== undefined && this.staysOne(value))) return (earlier ?? value) as A
    this.parents.push(value)
    const copy = Array.isArray(value) || isPlainObject(value) ? this.copyFields(value) : this.copyInstance(value)
    this.parents.pop()
    return copy as A
  }

  private copyFields(value: object): object {
    const [isArray, prototype] = [Array.isArray(value), Object.getPrototypeOf(value)]
    const copy = (Array.isArray(value) ? value.slice() : { ...value }) as Record<string | number, unknown>
    this.copies.set(value, copy)
    for (const name of Array.isArray(copy) ? copy.keys() : Object.keys(copy)) {
      const part = copy[name]
      if (typeof part === "object") copy[name] = this.copy(part)
    }
    return isArray || prototype === Object.prototype ? copy : Object.setPrototypeOf(copy, prototype)
  }

  private copyInstance(value: object): unknown {
    const kind: unknown = Object.getPrototypeOf(value).constructor?.name
    if (kind === "Date") return Reflect.construct(value.constructor, [value])
    if ((kind === "Map" || kind === "Set") && Symbol.toStringTag in value) {
      const parts = Array.from(value as unknown as Iterable<never>, (part) => this.copy(part))
      return kind === "Map" ? new Map(parts) : new Set(parts)
    }
    // The `slice` of a Buffer would not copy it.
    return ArrayBuffer.isView(value) && "slice" in value ? Uint8Array.prototype.slice.call(value) : value
  }
}

export const copyValue = <A>(value: A): A => new Copier().copy(value)
