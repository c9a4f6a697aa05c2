/**
 * The access tokens of the replicated state: table 3. Each has a row under the index of the entry that created it:
 * version u8, then the token as in `formats/TokenCodec.ts`. A restored cluster continues above all these indexes.
 *
 * Invariant: no two tokens have the same name or the same hash.
 */
import { allocate } from "../../domain/Bytes.ts"
import type { SessionId } from "../../domain/Position.ts"
import { putSessionKey, sessionKeyBytes, type SessionRow } from "../../domain/SessionRow.ts"
import { isTokenHash, type Token } from "../../domain/Token.ts"
import { ByteReader } from "../../formats/ByteReader.ts"
import { putToken, readToken, tokenBytes } from "../../formats/TokenCodec.ts"
import type { Fingerprint } from "./Fingerprint.ts"
import { numberIn, type RowTable, tableSpan } from "./TableRow.ts"

const rowVersion = 1
const block = 3 * tableSpan

export class Tokens implements RowTable {
  /** In the order of their indexes. */
  private readonly byName = new Map<string, { readonly index: number; readonly token: Token }>()
  private readonly byHash = new Map<string, Token>()
  private readonly changed = new Map<number, Uint8Array | null>()
  private readonly fingerprint: Fingerprint

  constructor(fingerprint: Fingerprint) {
    this.fingerprint = fingerprint
  }

  get count(): number {
    return this.byName.size
  }

  find(hash: string): Token | undefined {
    return this.byHash.get(hash)
  }

  findByName(name: string): Token | undefined {
    return this.byName.get(name)?.token
  }

  /** True if the credential was a token that no longer exists. */
  readonly isRevoked = (credential: string): boolean => !this.byHash.has(credential) && isTokenHash(credential)

  /** The oldest first. */
  all(): ReadonlyArray<Token> {
    return Array.from(this.byName.values(), ({ token }) => token)
  }

  /** Returns false if the name or the hash is taken. */
  create(index: number, token: Token): boolean {
    if (this.byName.has(token.name) || this.byHash.has(token.hash)) return false
    this.keep(index, token)
    this.changed.set(index, encode(index, token))
    this.fingerprint.add(index, this.count)
    return true
  }

  /** Returns false if there is no such token. */
  revoke(name: string): boolean {
    const found = this.byName.get(name)
    if (found === undefined) return false
    this.byName.delete(name)
    this.byHash.delete(found.token.hash)
    this.changed.set(found.index, null)
    this.fingerprint.add(found.index, this.count)
    return true
  }

  /** All rows, which stay when the rest of the state is discarded. */
  rows(): ReadonlyArray<Uint8Array> {
    return Array.from(this.byName.values(), ({ index, token }) => encode(index, token))
  }

  takeRows(): ReadonlyArray<SessionRow> {
    const rows = Array.from(this.changed, ([index, bytes]) => ({ session: index as SessionId, block, bytes }))
    this.changed.clear()
    return rows
  }

  load(row: Uint8Array): string | null {
    const token = tokenIn(row)
    if (typeof token === "string") return token
    this.keep(numberIn(row, 0), token)
    return null
  }

  loaded(): void {}

  private keep(index: number, token: Token): void {
    this.byName.set(token.name, { index, token })
    this.byHash.set(token.hash, token)
  }
}

export const isOfToken = (row: Uint8Array): boolean => numberIn(row, 8) === block

/** The token of a row, or the row's flaw. */
export const tokenIn = (row: Uint8Array): Token | string => {
  const reader = new ByteReader(row, sessionKeyBytes)
  if (reader.u8() !== rowVersion) reader.reject("another version")
  const token = readToken(reader)
  reader.end()
  return reader.flaw ?? token
}

const encode = (index: number, token: Token): Uint8Array => {
  const bytes = allocate(sessionKeyBytes + 1 + tokenBytes(token))
  bytes[putSessionKey(bytes, index as SessionId, block)] = rowVersion
  putToken(bytes, sessionKeyBytes + 1, token)
  return bytes
}
