/** The certificate that the client of a TLS connection has sent. */
import { type AccessRole, Unauthorized } from "@distkv/core"
import type { TLSSocket } from "node:tls"

export interface ClientCertificate {
  /** The common name, which selects a token. */
  readonly name: string
  /** Milliseconds of the wall clock. */
  readonly expiresAt: number
  /** Its role while the cluster has no token of that name; undefined if it is then refused. */
  readonly role: AccessRole | undefined
  /** The answer while the cluster has no token of that name. */
  readonly unknown: Unauthorized
}

const noted = new WeakMap<object, ClientCertificate | Unauthorized>()

const refuse = (reason: string): Unauthorized => new Unauthorized({ message: `the client certificate ${reason}` })

export const expiredCertificate: Unauthorized = refuse("or that of its authority has expired: renew it")

/** By OpenSSL's code. */
const refusals: ReadonlyMap<string, Unauthorized> = new Map([
  ["CERT_HAS_EXPIRED", expiredCertificate],
  ["CERT_NOT_YET_VALID", refuse("is not valid yet: check the clocks of both machines")],
  ["INVALID_PURPOSE", refuse("is not for clients (clientAuth), or its issuer is not an authority")]
])

const inspect = (socket: TLSSocket, role: AccessRole | undefined): ClientCertificate | Unauthorized | undefined => {
  const leaf = socket.getPeerX509Certificate()
  if (leaf === undefined) return undefined
  if (!socket.authorized) {
    const code = String(socket.authorizationError)
    return refusals.get(code) ??
      refuse(
        `is not from an authority in this node's --tls-client-ca (tls.clientCaFile in code), or lacks its ` +
          `intermediate certificates (${code})`
      )
  }
  // Several common names come as an array.
  const name: unknown = leaf.toLegacyObject().subject?.CN
  if (typeof name !== "string") return refuse("must have exactly one common name: the name of a token")
  const unknown = refuse(
    `names ${JSON.stringify(name)}, but the cluster has no such token: see distkv token create, or --tls-client-role`
  )
  return { name, expiresAt: leaf.validToDate.getTime(), role, unknown }
}

/** Call it after the handshake, before a server gets the connection. Returns the certificate if it is valid. */
export const noteCertificate = (socket: TLSSocket, role: AccessRole | undefined): ClientCertificate | undefined => {
  const found = inspect(socket, role)
  if (found !== undefined) noted.set(socket, found)
  return found instanceof Unauthorized ? undefined : found
}

/** The verified certificate of a connection, the reason why it gives no rights, or undefined if there is none. */
export const findCertificate = (connection: object): ClientCertificate | Unauthorized | undefined =>
  noted.get(connection)
