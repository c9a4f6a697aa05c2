/** Copies a user's value. Unlike `capture`, which is for options, it keeps the type of every part. */
import { isPlainObject } from "./Json.ts"

const copyFields = (value: Record<string, unknown>, parents: Array<object>): object => {
  const [fields, prototype] = [{ ...value }, Object.getPrototypeOf(value)]
  for (const name in fields) {
    const part = fields[name]
    if (typeof part === "object" && part !== null) fields[name] = copyValue(part, parents)
  }
  return prototype === Object.prototype ? fields : Object.setPrototypeOf(fields, prototype)
}

const copyObject = (value: object, parents: Array<object>): unknown => {
  if (isPlainObject(value)) return copyFields(value, parents)
  const copy = <Part>(part: Part): Part => copyValue(part, parents)
  if (Array.isArray(value)) return value.map(copy)
  const kind: unknown = Object.getPrototypeOf(value).constructor?.name
  if (kind === "Date") return Reflect.construct(value.constructor, [value])
  if (kind === "Map" && Symbol.toStringTag in value) return new Map(Array.from(value as Map<unknown, unknown>, copy))
  if (kind === "Set" && Symbol.toStringTag in value) return new Set(Array.from(value as Set<unknown>, copy))
  // The `slice` of a Buffer would not copy it.
  return ArrayBuffer.isView(value) && "slice" in value ? Uint8Array.prototype.slice.call(value) : value
}

/** Instances of other classes stay the same objects, since a copy would lose their private state. */
export const copyValue = <A>(value: A, parents: Array<object> = []): A => {
  if (typeof value !== "object" || value === null || parents.includes(value)) return value
  parents.push(value)
  const copy = copyObject(value, parents)
  parents.pop()
  return copy as A
}
