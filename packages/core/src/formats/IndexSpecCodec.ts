/**
 * The definition of an index in a command or a row: flags u8, number of fields u8, then the prefix and each field.
 *
 * The flags are 1 for unique and, from level 6 on, 2 for nulls first, 4 if the defaults follow as JSON, and 8 if the
 * owner follows after that.
 */
import { Option, Schema } from "effect"
import { putText, putU16, utf8Length } from "../domain/Bytes.ts"
import { isKey, type Key } from "../domain/Entry.ts"
import { IndexSpec, maxIndexFields } from "../domain/indexes/Definition.ts"
import { LeaseOwner } from "../domain/Lease.ts"
import type { ByteReader } from "./ByteReader.ts"

/** A text is its length u16, and its UTF-8. */
export const sizedBytes = (text: string): number => 2 + utf8Length(text)

export const putSized = (bytes: Uint8Array, at: number, text: string): number =>
  putText(bytes, putU16(bytes, at, utf8Length(text)), text, utf8Length(text))

export const readSizedKey = (reader: ByteReader): Key => {
  const text = reader.text(reader.u16())
  if (!isKey(text)) reader.reject("not a key")
  return text as Key
}

export interface OwnedSpec {
  readonly spec: IndexSpec
  readonly owner?: string | undefined
}

const listTexts = ({ owner, spec: { defaults, on, prefix } }: OwnedSpec): ReadonlyArray<string> =>
  [prefix, ...on, defaults && JSON.stringify(defaults), owner].filter((text) => text !== undefined)

export const specBytes = (owned: OwnedSpec): number => listTexts(owned).reduce((sum, text) => sum + sizedBytes(text), 2)

export const putSpec = (bytes: Uint8Array, at: number, owned: OwnedSpec): number => {
  const { owner, spec: { defaults, nulls, on, unique } } = owned
  bytes[at] = (unique ? 1 : 0) | (nulls ? 2 : 0) | (defaults ? 4 : 0) | (owner === undefined ? 0 : 8)
  bytes[at + 1] = on.length
  return listTexts(owned).reduce((next, text) => putSized(bytes, next, text), at + 2)
}

const parseDefaults = Schema.decodeUnknownOption(Schema.fromJsonString(IndexSpec.fields.defaults.schema))

const readDefaults = (reader: ByteReader): NonNullable<IndexSpec["defaults"]> => {
  const text = reader.text(reader.u16())
  const defaults = Option.getOrElse(parseDefaults(text), () => [])
  if (JSON.stringify(defaults) !== text) reader.reject("not the defaults of an index")
  return defaults
}

const isOwner = Schema.is(LeaseOwner)

export const readSpec = (reader: ByteReader): { readonly spec: IndexSpec; readonly owner?: string } => {
  const [flags, fields] = [reader.flags(15), reader.u8()]
  if (fields === 0 || fields > maxIndexFields) reader.reject("not the fields of an index")
  const spec: IndexSpec = {
    prefix: readSizedKey(reader),
    on: Array.from({ length: fields }, () => readSizedKey(reader)),
    unique: (flags & 1) !== 0,
    ...(flags & 2) !== 0 && { nulls: "first" },
    ...(flags & 4) !== 0 && { defaults: readDefaults(reader) }
  }
  if ((flags & 8) === 0) return { spec }
  const owner = reader.text(reader.u16())
  if (!isOwner(owner)) reader.reject("not an owner")
  return { spec, owner }
}
