/** Copies a user's value. Unlike `capture`, which is for options, it keeps the type of every part. */
import { isPlainObject } from "./Json.ts"

/** Instances of other classes stay the same objects, since a copy would lose their private state. */
export const copyValue = <A>(value: A, parents: ReadonlyArray<unknown> = []): A => {
  if (typeof value !== "object" || value === null || parents.includes(value)) return value
  const inside = [...parents, value]
  const copy = <Part>(part: Part): Part => copyValue(part, inside)
  if (Array.isArray(value)) return value.map(copy) as A
  if (isPlainObject(value)) {
    const fields = { ...value, ...Object.fromEntries(Object.entries(value).map(copy)) }
    return Object.setPrototypeOf(fields, Object.getPrototypeOf(value))
  }
  const kind: unknown = Object.getPrototypeOf(value).constructor?.name
  if (kind === "Map" && Symbol.toStringTag in value) {
    return new Map(Array.from(value as unknown as Map<unknown, unknown>, copy)) as A
  }
  if (kind === "Set" && Symbol.toStringTag in value) {
    return new Set(Array.from(value as unknown as Set<unknown>, copy)) as A
  }
  if (kind === "Date") return Reflect.construct(value.constructor, [value])
  // The `slice` of a Buffer would not copy it.
  return ArrayBuffer.isView(value) && "slice" in value ? Uint8Array.prototype.slice.call(value) as A : value
}
