/** The dialer's side of authentication: the check of the host's key, and the order of its own attempts. */
import type { AuthHandlerMiddleware } from "ssh2"
import type { AuthorizedKey } from "../keys/AuthorizedKeys.ts"
import { type Introduction, isIntroduced } from "../secrets/Introduction.ts"
import { sshUser } from "../wire/SshWire.ts"

export interface LoginParts {
  readonly introduction?: Introduction | undefined
  readonly verify: (blob: Buffer) => AuthorizedKey | string
}

export class Login {
  /** Why this side has ended the connection; null if it has not. */
  refusal: string | null = null
  private readonly parts: LoginParts
  private host: { readonly blob: Buffer; readonly key: AuthorizedKey } | null = null
  private hasTriedKey = false
  private secret: "unsent" | "sent" | "proved" = "unsent"

  constructor(parts: LoginParts) {
    this.parts = parts
  }

  /** The host's key; null while it is neither trusted nor introduced. A host may accept a password without a proof. */
  get trustedKey(): AuthorizedKey | null {
    const key = this.host?.key ?? null
    return key !== null && isIntroduced(key) && this.secret !== "proved" ? null : key
  }

  /** Called at each key exchange. */
  readonly verifyHost = (blob: Buffer): boolean => {
    const { host } = this
    const verdict = host === null || host.blob.equals(blob) ? this.parts.verify(blob) : "its host key has changed"
    if (typeof verdict === "string") this.refusal = verdict
    else this.host ??= { blob: Buffer.from(blob), key: verdict }
    return typeof verdict !== "string"
  }

  /** A trusted host is offered the key first. The secret is used only if one side does not know the other. */
  readonly nextMethod: AuthHandlerMiddleware = (methods, _isPartial, next) => {
    const { host, parts: { introduction } } = this
    // ssh2's types do not list the value that ends the attempts.
    const giveUp = () => next(false as never)
    if (host === null) return giveUp()
    if (this.secret === "sent" && introduction !== undefined) {
      this.refusal = introduction.judgeAnswer(host.key.publicKey, methods)
      if (this.refusal !== null) return giveUp()
      this.secret = "proved"
      return next("publickey")
    }
    if (this.secret === "unsent" && !this.hasTriedKey && !isIntroduced(host.key)) {
      this.hasTriedKey = true
      return next("publickey")
    }
    if (this.secret !== "unsent" || introduction === undefined) return giveUp()
    this.secret = "sent"
    next({ type: "password", username: sshUser, password: introduction.offer(host.key.publicKey) })
  }
}
