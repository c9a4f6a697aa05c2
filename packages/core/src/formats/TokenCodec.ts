/**
 * A token in commands and rows: role u8, created u64, expires u64 (0: never), number of prefixes u8, then name, hash
 * and prefixes, each with its length u16.
 */
import { putText, putU16, putU64, utf8Length } from "../domain/Bytes.ts"
import { AccessRole } from "../domain/Rights.ts"
import { isToken, type Token } from "../domain/Token.ts"
import type { ByteReader } from "./ByteReader.ts"

const roles = AccessRole.literals

export const sizedBytes = (text: string): number => 2 + utf8Length(text)

/** Writes a text after its length. */
export const putSized = (bytes: Uint8Array, at: number, text: string): number => {
  const length = utf8Length(text)
  return putText(bytes, putU16(bytes, at, length), text, length)
}

export const readSized = (reader: ByteReader): string => reader.text(reader.u16())

const textsOf = ({ hash, name, prefixes }: Token): ReadonlyArray<string> => [name, hash, ...prefixes]

export const tokenBytes = (token: Token): number => textsOf(token).reduce((sum, text) => sum + sizedBytes(text), 18)

export const putToken = (bytes: Uint8Array, from: number, token: Token): void => {
  bytes[from] = roles.indexOf(token.role)
  let at = putU64(bytes, putU64(bytes, from + 1, token.createdAt), token.expiresAt ?? 0)
  bytes[at++] = token.prefixes.length
  for (const text of textsOf(token)) at = putSized(bytes, at, text)
}

/** The result must be ignored if the reader has found a flaw. */
export const readToken = (reader: ByteReader): Token => {
  const role = roles[reader.u8()]
  const createdAt = reader.u64()
  const end = reader.u64()
  const [name, hash, ...prefixes] = Array.from({ length: 2 + reader.u8() }, () => readSized(reader))
  const token: unknown = { name, hash, role, prefixes, createdAt, expiresAt: end === 0 ? null : end }
  if (!isToken(token)) reader.reject("not a token")
  return token as Token
}
