/** Turns the JSON of a request into protobuf, by protobuf's mapping of JSON. Unknown fields are ignored. */
import { Result } from "effect"
import type { Status } from "../calls/Status.ts"
import { shrink } from "../wire/Decode.ts"
import { frame } from "../wire/Framing.ts"
import { type Field, type Layout, layouts } from "../wire/Layout.ts"
import type { MessageName } from "../wire/Messages.ts"
import type { Int64 } from "../wire/MessageTypes.ts"
import { invalidJson } from "./JsonObjects.ts"

class Unfit extends Error {}

const refuse = ({ name }: Field, expected: string): never => {
  throw new Unfit(`the field ${name} must be ${expected}`)
}

const toCamelCase = (name: string): string => name.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase())

/** The fields of each message, in both spellings. */
const spellings: ReadonlyMap<Layout, ReadonlyMap<string, Field>> = new Map(
  Object.values(layouts).map((layout) => [
    layout,
    new Map(layout.fields.flatMap((field) => [[field.name, field], [toCamelCase(field.name), field]]))
  ])
)

/** Both alphabets, with or without padding. Lines may be wrapped, as the program `base64` does. */
const readBytes = (field: Field, value: unknown): Uint8Array => {
  if (typeof value !== "string") return refuse(field, "a string in base64")
  const text = value.replace(/[\r\n]/g, "")
  const length = text.length - (text.endsWith("==") ? 2 : text.endsWith("=") ? 1 : 0)
  const isWhole = length === text.length ? length % 4 !== 1 : text.length % 4 === 0
  // Node would skip all other characters.
  return isWhole && !/[^\w+/-]/.test(text.slice(0, length)) ? Buffer.from(text, "base64") : refuse(field, "base64")
}

const parseInteger = (value: unknown): bigint | undefined => {
  if (typeof value === "number") return Number.isSafeInteger(value) ? BigInt(value) : undefined
  if (typeof value !== "string" || value.length > 32) return undefined
  if (/^-?\d+$/.test(value)) return BigInt(value)
  return /^-?\d+(\.\d+)?(e[+-]?\d+)?$/i.test(value) ? parseInteger(Number(value)) : undefined
}

const readInteger = (field: Field, value: unknown): Int64 => {
  const { kind, names } = field
  const named = typeof value === "string" ? names?.indexOf(value) ?? -1 : -1
  if (named >= 0) return named
  const bits = kind === "enum" || kind === "uint32" ? 32 : 64
  const isUnsigned = kind === "uint32" || kind === "uint64"
  const given = parseInteger(value)
  if (given !== undefined && given === (isUnsigned ? BigInt.asUintN(bits, given) : BigInt.asIntN(bits, given))) {
    return shrink(given)
  }
  return refuse(field, names === null ? `a whole number of ${bits} bits` : `one of ${names.join(", ")}`)
}

const readValue = (field: Field, value: unknown): unknown => {
  switch (field.kind) {
    case "bool":
      return typeof value === "boolean" ? value : refuse(field, "true or false")
    case "string":
      return typeof value === "string" ? value : refuse(field, "a string")
    case "bytes":
      return readBytes(field, value)
    case "message":
      return typeof value === "object" && value !== null && !Array.isArray(value)
        ? readMessage(field.message!, value)
        : refuse(field, "an object")
    default:
      return readInteger(field, value)
  }
}

const readMessage = (layout: Layout, given: object): Record<string, unknown> => {
  const fields = spellings.get(layout)!
  const message: Record<string, unknown> = {}
  let chosen: Field | undefined
  for (const [name, value] of Object.entries(given)) {
    const field = fields.get(name)
    if (field === undefined || value === null) continue
    if (field.name in message) refuse(field, "given only once")
    if (field.isOneOf && chosen !== undefined) refuse(field, `left out beside ${chosen.name}`)
    if (field.isOneOf) chosen = field
    if (!field.isRepeated) message[field.name] = readValue(field, value)
    else if (Array.isArray(value)) message[field.name] = value.map((one) => readValue(field, one))
    else refuse(field, "an array")
  }
  return message
}

/** `JSON.parse` would round ids beyond 2^53. */
const keepDigits = (_name: string, value: unknown, context?: { readonly source?: string }): unknown =>
  typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER ? context?.source : value

/** Takes an object from `JsonObjects`, and returns the message with gRPC's prefix. */
export const parseRequest = (name: MessageName, text: string): Uint8Array | Status => {
  const parsed = Result.try((): object => JSON.parse(text, /\d{16}/.test(text) ? keepDigits : undefined))
  // The parser's own message would quote the text, which may have a password.
  if (Result.isFailure(parsed)) return invalidJson("the request has a syntax error")
  try {
    return frame(name, readMessage(layouts[name], parsed.success))
  } catch (thrown) {
    if (thrown instanceof Unfit) return invalidJson(thrown.message)
    throw thrown
  }
}
