/** The part of logging in that belongs to Redis' protocol. The server decides which secrets are valid. */
import type { Effect } from "effect"
import type { Bytes, Request } from "../protocol/Bytes.ts"

/** The right to use the key space. */
export interface Permit {
  /** True if the listener asks for no credentials at all. */
  readonly isAnonymous: boolean
  /** False once the token is revoked or has expired. */
  readonly isValid: () => boolean
  /** Counts a request. Returns false if it must wait because of a rate limit. */
  readonly admit: () => boolean
}

/**
 * Checks a secret, or without one, the connection itself. Returns a permit, or the reason for the refusal. Fails with
 * a reason if that cannot be decided without a quorum.
 */
export type LogIn = (secret: string | undefined) => Effect.Effect<Permit | string, string>

export const isNamed = (word: Bytes | undefined, name: string): boolean =>
  word?.length === name.length && word.toLowerCase() === name

/**
 * Splits `AUTH [user] secret` or `HELLO version … AUTH user secret` into the secret, and the request that the owner
 * answers if it is right. A token identifies its holder, so the user's name is ignored.
 */
export const splitLogin = (request: Request): { readonly secret: string; readonly rest: Request } | undefined => {
  if (isNamed(request[0], "auth") && (request.length === 2 || request.length === 3)) {
    return { secret: request.at(-1)!, rest: ["AUTH", "default", ""] }
  }
  if (!isNamed(request[0], "hello")) return undefined
  const at = isNamed(request[2], "setname") ? 4 : 2
  const secret = request[at + 2]
  return isNamed(request[at], "auth") && secret !== undefined ? { secret, rest: request.toSpliced(at, 3) } : undefined
}
