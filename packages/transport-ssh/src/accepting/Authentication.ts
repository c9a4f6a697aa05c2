/**
 * Authenticates peers and clients: only by a public key that is trusted or that a secret has introduced, proved by a
 * signature.
 *
 * A `none` request and a key query (publickey without a signature) prove nothing and cost little, so they are answered,
 * but limited in number. A few rejected proofs end the connection.
 */
import type { AuthContext, AuthenticationType, Connection, PublicKeyAuthContext } from "ssh2"
import { type AuthorizedKey, findKey } from "../keys/AuthorizedKeys.ts"
import type { Introduction } from "../secrets/Introduction.ts"
import { sshUser } from "../wire/SshWire.ts"

/** Maximum number of requests per connection that do not count as tries. */
const maxFreeRequests = 12

export interface AuthenticationEvents {
  /** The trusted key with this wire form, according to the current files. */
  readonly find: (blob: Uint8Array, user: string) => AuthorizedKey | undefined
  /** Absent if this node has no secret. */
  readonly introduction?: Introduction | undefined
  /** An attempt was rejected. */
  readonly rejected: (why: "wrong secret" | "other") => void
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
  let introduced: AuthorizedKey | undefined
  const find: AuthenticationEvents["find"] = (blob, user) =>
    (introduced === undefined ? undefined : findKey([introduced], blob)) ?? events.find(blob, user)
  const reject = (context: AuthContext, counts: boolean, answer?: string): void => {
    if (counts) {
      tries++
      events.rejected(answer === undefined ? "other" : "wrong secret")
    } else free++
    context.reject(answer === undefined ? ["publickey"] : ["publickey", answer as AuthenticationType])
    if (tries >= maxTries || free > maxFreeRequests) events.cut()
  }
  connection.on("authentication", (context) => {
    if (tries >= maxTries || free > maxFreeRequests) return context.reject()
    if (context.method === "none") return reject(context, false)
    const isOffer = context.method === "password" && context.username === sshUser
    const answer = isOffer ? events.introduction?.answer(context.password) ?? null : null
    if (answer !== null) {
      introduced = answer.key
      return reject(context, introduced === undefined, answer.method)
    }
    if (context.method !== "publickey") return reject(context, true)
    const key = trustedKey(context, find)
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
