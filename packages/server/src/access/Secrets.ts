/** The secrets of tokens. They have 256 random bits, so a fast hash without salt is enough. */
import { hash, randomBytes } from "node:crypto"

export const tokenStart = "dkv_"
export const operatorStart = "dkv_operator_"

export const newSecret = (start: string = tokenStart): string => start + randomBytes(32).toString("hex")

/** Tokens are looked up by it, so the time of a lookup tells nothing about a secret. */
export const hashSecret = (secret: string): string => hash("sha256", secret)

/** Compares in constant time. `timingSafeEqual` would need a buffer for each request. */
export const isSameSecret = (a: string, b: string): boolean => {
  if (a.length !== b.length) return false
  let difference = 0
  for (let i = 0; i < a.length; i++) difference |= a.charCodeAt(i) ^ b.charCodeAt(i)
  return difference === 0
}

/** The secret in an `Authorization` header. Undefined for credentials that are not ours, such as those for a proxy. */
export const findSecret = (header: string | undefined): string | undefined => {
  if (header === undefined) return undefined
  if (header.startsWith("Bearer dkv_")) return header.slice("Bearer ".length)
  const secret = /^bearer +(.+)$/i.exec(header)?.[1]
  return secret?.startsWith(tokenStart) === true ? secret : undefined
}
