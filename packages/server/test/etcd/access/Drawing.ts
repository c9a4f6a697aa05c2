/** Random messages, with the values at which code tends to break. */
import type { Prng } from "@distkv/simulator"
import type { Field, Layout } from "../../../src/etcd/wire/Layout.ts"
import type { Message } from "../Etcd.ts"

const texts = ["", "\0", "in", "in/", "in/a", "in/b", "in/a/", "in/a\0", "in0", "in/é", "out/", "out/a", "out0", "z"]
const bytes = [...texts.map((text) => Buffer.from(text)), Buffer.from("in/\xff", "latin1"), Buffer.alloc(1100, "in/")]
const numbers = [0, 0, 0, 1, 2, 3, 5, 77, 78, 1000, -1, 2 ** 31, 2 ** 53 - 1, 2n ** 63n - 1n, -(2n ** 63n)]

const drawValue = (prng: Prng, { kind, message, names }: Field, depth: number): unknown => {
  switch (kind) {
    case "message":
      return drawMessage(prng, message!, depth + 1)
    case "bool":
      return prng.int(0, 1) === 1
    case "bytes":
      return prng.pick(bytes)
    case "string":
      return prng.pick(texts)
    case "enum":
      return prng.int(0, 19) === 0 ? prng.pick([-1, 9]) : prng.int(0, names!.length - 1)
    case "uint32":
      return prng.pick([0, 1, 2 ** 32 - 1])
    case "uint64":
      return prng.pick([0, 1, 2n ** 64n - 1n])
    default:
      return prng.pick(numbers)
  }
}

/** Keys are always given, and most other fields are left out, so that many requests are valid. */
export const drawMessage = (prng: Prng, { fields }: Layout, depth = 0): Message => {
  const choices = fields.filter(({ isOneOf }) => isOneOf)
  const chosen = choices.length === 0 ? undefined : prng.pick(choices)
  const isGiven = (field: Field): boolean => {
    if (field.message !== null && depth > 4) return false
    if (field.isOneOf) return field === chosen
    return field.name === "key" || field.name === "name" || field.message !== null || prng.int(0, 2) === 0
  }
  return Object.fromEntries(
    fields.filter(isGiven).map((field) => [
      field.name,
      field.isRepeated
        ? Array.from({ length: prng.int(0, 2) }, () => drawValue(prng, field, depth))
        : drawValue(prng, field, depth)
    ])
  )
}
