/** Checks the option `indexes` of a collection. */
import { capture, findUnknownName } from "../../domain/calls/Capture.ts"
import type { Key } from "../../domain/Entry.ts"
import { findSpecFlaw, type IndexSpec, maxIndexesPerCollection } from "../../domain/indexes/Definition.ts"
import { type IndexValue, isIndexValue } from "../../domain/indexes/IndexKeys.ts"
import { toCopyKey } from "../../domain/indexes/Layout.ts"
import { type Checked, invalid, isObject } from "../../requests/Checks.ts"

export interface Definition {
  readonly spec: IndexSpec
  /** True if it does not say what becomes of a record without a value in a later field. */
  readonly refusesNulls: boolean
}

type Given = { readonly [Name in "on" | "unique" | "nulls" | "path" | "default"]?: unknown }

const definitionNames = new Set(["on", "unique", "nulls"])
const fieldNames = new Set(["path", "default"])

const isValidField = (field: Given): boolean =>
  findUnknownName(field, fieldNames) === undefined && isIndexValue(field.default)

/** Returns the flaw of an invalid one. */
const checkDefinition = (prefix: string, given: unknown): Definition | string => {
  if (!isObject(given)) return 'it must be an object, such as { on: ["email"], unique: true }'
  const unknown = findUnknownName(given, definitionNames)
  if (unknown !== undefined) return `unknown option ${JSON.stringify(unknown)}; the options are: on, unique, nulls`
  const { nulls, on, unique = false }: Given = given
  if (typeof unique !== "boolean") return "unique must be true or false"
  if (nulls !== undefined && nulls !== "omit" && nulls !== "first") return 'nulls must be "omit" or "first"'
  const fields: ReadonlyArray<unknown> = Array.isArray(on) ? Array.from(on) : []
  const place = fields.findIndex((field) => isObject(field) && !isValidField(field))
  if (place >= 0) {
    return `on[${place}] must be a path, or one with a default that is a string, a finite number or a boolean, such ` +
      'as { path: "plan", default: "free" }'
  }
  const all = fields.map((field): Given => isObject(field) ? field : { path: field })
  const defaults = all.map((field) => (field.default ?? null) as IndexValue | null)
  const spec: IndexSpec = {
    prefix: prefix as Key,
    on: all.map(({ path }) => path as Key),
    unique,
    ...defaults.some((value) => value !== null) && { defaults },
    ...nulls === "first" && { nulls }
  }
  return findSpecFlaw(spec) ?? { spec, refusesNulls: nulls === undefined }
}

export const checkDefinitions = (prefix: string, given: unknown = {}): Checked<ReadonlyMap<string, Definition>> => {
  if (!isObject(given)) return invalid('indexes must be an object, such as { byEmail: { on: ["email"] } }')
  const definitions = new Map<string, Definition>()
  for (const [name, one] of Object.entries(given)) {
    const checked = checkDefinition(prefix, capture(one))
    if (typeof checked === "string") {
      return invalid(`the index ${JSON.stringify(name)} of ${JSON.stringify(prefix)}: ${checked}`)
    }
    definitions.set(name, checked)
  }
  return new Set(Array.from(definitions.values(), ({ spec }) => toCopyKey(spec))).size > maxIndexesPerCollection
    ? invalid(`a collection has at most ${maxIndexesPerCollection} indexes`)
    : definitions
}
