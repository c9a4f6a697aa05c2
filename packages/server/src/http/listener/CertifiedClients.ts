/**
 * The connections with a valid client certificate. A certificate is verified only in the handshake, and a connection
 * can last for months. So it is closed when its certificate expires, or an authority is no longer trusted.
 */
import type { AccessRole } from "@distkv/core"
import type { TLSSocket } from "node:tls"
import { noteCertificate } from "../../access/ClientCertificate.ts"

type Authorities = ReadonlySet<string>

export class CertifiedClients {
  readonly #open = new Map<TLSSocket, { readonly expiresAt: number; readonly authorities: Authorities }>()
  readonly #role: AccessRole | undefined

  /** `role` is for the certificates that select no token. */
  constructor(role: AccessRole | undefined) {
    this.#role = role
  }

  /** Takes a connection whose handshake trusted these authorities. */
  admit(socket: TLSSocket, authorities: Authorities): void {
    const certificate = noteCertificate(socket, this.#role)
    if (certificate === undefined) return
    this.#open.set(socket, { expiresAt: certificate.expiresAt, authorities })
    socket.once("close", () => this.#open.delete(socket))
  }

  /** TLS does not tell which authority has verified a client. If one is gone, all clients must connect again. */
  closeOutdated(trusted: Authorities, nowMs: number): void {
    for (const [socket, { authorities, expiresAt }] of this.#open) {
      if (nowMs > expiresAt || (authorities !== trusted && [...authorities].some((one) => !trusted.has(one)))) {
        socket.destroy()
      }
    }
  }
}
