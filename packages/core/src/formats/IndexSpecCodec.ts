/** The definition of an index in a command or a row: unique u8, number of fields u8, then the prefix and each field. */
import { putText, putU16, utf8Length } from "../domain/Bytes.ts"
import { isKey, type Key } from "../domain/Entry.ts"
import { type IndexSpec, maxIndexFields } from "../domain/indexes/Definition.ts"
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

export const specBytes = ({ on, prefix }: IndexSpec): number =>
  on.reduce((sum, path) => sum + sizedBytes(path), 2 + sizedBytes(prefix))

export const putSpec = (bytes: Uint8Array, at: number, { on, prefix, unique }: IndexSpec): number => {
  bytes[at] = Number(unique)
  bytes[at + 1] = on.length
  return on.reduce((next, path) => putSized(bytes, next, path), putSized(bytes, at + 2, prefix))
}

export const readSpec = (reader: ByteReader): IndexSpec => {
  const [unique, fields] = [reader.flags(1) === 1, reader.u8()]
  if (fields === 0 || fields > maxIndexFields) reader.reject("not the fields of an index")
  return { prefix: readSizedKey(reader), on: Array.from({ length: fields }, () => readSizedKey(reader)), unique }
}
