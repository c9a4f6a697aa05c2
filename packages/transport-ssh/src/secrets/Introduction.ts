/**
 * Introduces an unknown key with a secret, during SSH's authentication (`SecretProofs.ts` of core has the proofs).
 *
 * The dialer sends its public key and its proofs as a password. That attempt always fails, but the methods that the
 * acceptor lists in its failure include its own proof, or a name that says that the secret is wrong. The dialer then
 * authenticates with its key. So both keys are introduced and proved before any channel opens, and a node without
 * secrets sees only a failed attempt.
 */
import { answerProofs, isAnswerRight, type Mac, offerProofs } from "@distkv/core/internal"
import { type AuthorizedKey, encodePublicKey, parseAuthorizedKeys } from "../keys/AuthorizedKeys.ts"
import { maxSecrets } from "./Secrets.ts"

/** A key that a secret has introduced. It is trusted for the one connection on which that happened. */
export type IntroducedKey = AuthorizedKey & { readonly isIntroduced: true }

export const isIntroduced = (key: AuthorizedKey): key is IntroducedKey => "isIntroduced" in key

/** Parsing a key can take time proportional to the square of its length. This is enough for RSA with 8,192 bits. */
const maxKeyLength = 1500

const proofMethod = /^([0-9a-f]{64})@distkv$/
const wrongSecretMethod = "wrong-secret@distkv"

const parseKey = (text: string): IntroducedKey | undefined => {
  const [key] = text.length > maxKeyLength ? [] : parseAuthorizedKeys(text).keys
  return key?.publicKey === text ? { ...key, isIntroduced: true } : undefined
}

export class Introduction {
  private readonly macs: ReadonlyArray<Mac>
  private readonly ownKey: string

  constructor(macs: ReadonlyArray<Mac>, ownKey: string) {
    this.macs = macs
    this.ownKey = ownKey
  }

  /** The key that a host has presented. It must not be trusted before `judgeAnswer` has accepted the host's proof. */
  readHostKey(blob: Buffer): IntroducedKey | undefined {
    const type = blob.length < 4 ? "" : blob.toString("latin1", 4, 4 + blob.readUInt32BE(0))
    return parseKey(encodePublicKey(type, blob))
  }

  /** The password for the host with this key. */
  offer(hostKey: string): string {
    return [this.ownKey, ...offerProofs(this.macs, { dialer: this.ownKey, acceptor: hostKey })].join(",")
  }

  /** Null if the methods that the host has listed after the password prove a secret; otherwise the reason. */
  judgeAnswer(hostKey: string, methods: ReadonlyArray<string>): string | null {
    const proof = methods.map((method) => proofMethod.exec(method)?.[1]).find((one) => one !== undefined)
    if (proof !== undefined && isAnswerRight(this.macs, { dialer: this.ownKey, acceptor: hostKey }, proof)) return null
    return proof !== undefined || methods.includes(wrongSecretMethod)
      ? "wrong secret: it has none of this node's secrets, or another cluster name. Give all replicas the same"
      : "it has no secret"
  }

  /**
   * Answers a dialer's password with the method to list. `key` is missing if the dialer has proved no secret. Null if
   * the password is not an introduction.
   */
  answer(password: unknown): { readonly method: string; readonly key: IntroducedKey | undefined } | null {
    const [dialer = "", ...proofs] = typeof password === "string" ? password.split(",", 1 + maxSecrets) : []
    if (proofs.length === 0 || dialer.length > maxKeyLength) return null
    const proof = answerProofs(this.macs, { dialer, acceptor: this.ownKey }, proofs)
    const key = proof === null ? undefined : parseKey(dialer)
    return { method: key === undefined ? wrongSecretMethod : `${proof}@distkv`, key }
  }
}
