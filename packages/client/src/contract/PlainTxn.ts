/**
 * Decodes the most frequent transactions without the Schema, which would cost more than executing them: comparisons,
 * and operations on single keys without options. For these it returns what `TxnJson` decodes. Everything else,
 * including every mistake, is left to the Schema.
 */
import { type Guard, isKey, type Op, type Txn } from "@distkv/core/internal/contract"
import { Predicate } from "effect"

const hasFields = (json: unknown, count: number): json is Readonly<Record<string, unknown>> =>
  Predicate.isObject(json) && Object.keys(json).length === count

const isKeyText = (json: unknown): json is string => typeof json === "string" && isKey(json)

/** `Buffer` skips characters that are not base64, so the bytes must encode to the same text again. */
const bytesOf = (json: unknown): Uint8Array | null => {
  if (typeof json !== "string") return null
  const bytes = Buffer.from(json, "base64")
  return bytes.toString("base64") === json ? bytes : null
}

const numberOf = (json: unknown): number | null => {
  const number = typeof json === "string" && String(Number(json)) === json ? Number(json) : json
  return typeof number === "number" && Number.isSafeInteger(number) && number >= 0 ? number : null
}

const guardOf = (json: unknown): Guard | null => {
  if (!hasFields(json, 4)) return null
  const { key, op, target } = json
  if (!isKeyText(key) || (op !== "=" && op !== "!=" && op !== "<" && op !== ">")) return null
  if (target === "value") {
    const operand = bytesOf(json["operand"])
    return operand === null ? null : { key, target, op, operand }
  }
  if (target !== "modRevision" && target !== "createRevision" && target !== "version" && target !== "lease") return null
  const operand = numberOf(json["operand"])
  return operand === null ? null : { key, target, op, operand }
}

const opOf = (json: unknown): Op | null => {
  if (!hasFields(json, 1)) return null
  const { delete: remove, get, set } = json
  if (hasFields(set, 2) && isKeyText(set["key"])) {
    const value = bytesOf(set["value"])
    return value === null ? null : { set: { key: set["key"], value } }
  }
  if (hasFields(get, 1) && isKeyText(get["key"])) return { get: { key: get["key"] } }
  return hasFields(remove, 1) && isKeyText(remove["key"]) ? { delete: { key: remove["key"] } } : null
}

const allOf = <A>(json: unknown, decode: (part: unknown) => A | null): ReadonlyArray<A> | null => {
  if (json === undefined) return []
  if (!Array.isArray(json)) return null
  const parts = json.map(decode)
  return parts.every(Predicate.isNotNull) ? parts : null
}

/** The transaction in this parsed JSON; null if it takes the Schema to decode or refuse it. */
export const decodePlainTxn = (json: unknown): Txn | null => {
  if (!Predicate.isObject(json)) return null
  for (const name in json) if (name !== "if" && name !== "then" && name !== "else") return null
  const guards = allOf(json["if"], guardOf)
  const whenHeld = allOf(json["then"], opOf)
  const otherwise = allOf(json["else"], opOf)
  return guards === null || whenHeld === null || otherwise === null
    ? null
    : { if: guards, then: whenHeld, else: otherwise }
}
