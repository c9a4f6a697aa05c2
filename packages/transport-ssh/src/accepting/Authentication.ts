/**
 * Authenticates peers and clients: only by a trusted public key, proved by a signature.
 *
 * A `none` request and a key query (publickey without a signature) prove nothing and cost little, so they are answered,
 * but limited in number. A few rejected proofs end the connection.
 */
import type { AuthContext, Connection, PublicKeyAuthContext } from "ssh2"
import type { AuthorizedKey } from "../keys/AuthorizedKeys.ts"

/** Maximum number of requests per connection that do not count as tries. */
const maxFreeRequests = 12

export interface AuthenticationEvents {
  /** The trusted key with this wire form, according to the current files. */
  readonly find: (blob: Uint8Array, user: string) => AuthorizedKey | undefined
  /** An attempt was rejected. */
  readonly rejected: () => void
  /** The connection must be closed. */
  readonly cut: () => void
  /** The peer has proved this key. SSH's `ready` event follows. */
  readonly proved: (key: AuthorizedKey) => void
}

/** The trusted key named in a request. RSA with SHA-1 (reported by ssh2 as no hash algorithm) is never accepted. */
const trustedKey = (context: PublicKeyAuthContext, find: AuthenticationEvents["find"]): AuthorizedKey | undefined => {
  const key = find(context.key.data, context.username)
  return key?.type === "ssh-rsa" && context.hashAlgo === undefined ? undefined : key
}

const isProof = (context: PublicKeyAuthContext, key: AuthorizedKey): boolean => {
  if (context.signature === undefined || context.blob === undefined) return false
  // ssh2 may return an error object here, which is truthy.
  const verdict: unknown = key.parsed.verify(context.blob, context.signature, context.hashAlgo)
  return verdict === true
}

export const authenticate = (connection: Connection, maxTries: number, events: AuthenticationEvents): void => {
  let tries = 0
  let free = 0
  const reject = (context: AuthContext, counts: boolean): void => {
    if (counts) {
      tries++
      events.rejected()
    } else free++
    context.reject(["publickey"])
    if (tries >= maxTries || free > maxFreeRequests) events.cut()
  }
  connection.on("authentication", (context) => {
    if (tries >= maxTries || free > maxFreeRequests) return context.reject()
    if (context.method === "none") return reject(context, false)
    if (context.method !== "publickey") return reject(context, true)
    const key = trustedKey(context, events.find)
    if (context.signature === undefined) {
      if (key === undefined) return reject(context, false)
      context.accept()
      if (++free > maxFreeRequests) events.cut()
      return
    }
    if (key === undefined || !isProof(context, key)) return reject(context, true)
    events.proved(key)
    context.accept()
  })
}
