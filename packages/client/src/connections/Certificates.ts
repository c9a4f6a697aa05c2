/** Reads files of certificates. Node's TLS ignores what it cannot read in them, which would hide the mistake. */
import { decodeFile } from "@distkv/files/text"
import { Result } from "effect"
import type { KeyObject, X509Certificate } from "node:crypto"
import { builtin } from "./Builtins.ts"

/** The text of a PEM file without what editors and shells add: UTF-16, byte order marks, indentation, empty lines. */
export const pemText = (content: Uint8Array): string =>
  decodeFile(content).replaceAll("----------", "-----\n-----").split(/[\r\n]+/)
    .map((line) => line.trim()).filter((line) => line !== "").join("\n")

type Certificates = readonly [X509Certificate, ...Array<X509Certificate>]

/** The certificates in PEM, or a single one in DER. A failure completes a sentence that begins with the file's name. */
export const certificatesIn = (content: Uint8Array): Result.Result<Certificates, string> => {
  const crypto = builtin("node:crypto")
  const text = pemText(content)
  const certificates: Array<X509Certificate> = []
  for (const block of text.match(/-----BEGIN (?:TRUSTED )?CERTIFICATE-----[^-]*(?:-----END [A-Z ]+-----)?/g) ?? []) {
    const parsed = Result.try(() => new crypto.X509Certificate(block))
    if (Result.isFailure(parsed)) {
      return Result.fail(`has a damaged or incomplete certificate (number ${certificates.length + 1})`)
    }
    certificates.push(parsed.success)
  }
  const [first, ...others] = certificates
  if (first !== undefined) return Result.succeed([first, ...others])
  return Result.try({ try: (): Certificates => [new crypto.X509Certificate(content)], catch: () => otherContent(text) })
}

const otherContent = (text: string): string => {
  if (text === "") return "is empty"
  const label = /-----BEGIN ([A-Z0-9 ]{1,40})-----/.exec(text)?.[1]
  return label === undefined
    ? "contains no certificate; one in PEM begins with -----BEGIN CERTIFICATE-----"
    : `contains no certificate, but begins with BEGIN ${label}`
}

const explainKey = (text: string): string => {
  if (text.includes("ENCRYPTED")) return "has a passphrase: remove it with openssl pkey"
  if (text.includes("OPENSSH PRIVATE")) return "is an SSH key: use the key of the certificate"
  return text.includes("PRIVATE KEY")
    ? "is damaged or incomplete"
    : "contains no private key in PEM; one begins with a line such as BEGIN PRIVATE KEY"
}

export interface KeyPair {
  readonly chain: Certificates
  /** Both in PEM, as Node's TLS takes them. */
  readonly pem: { readonly cert: string; readonly key: string }
}

/** Reads a certificate chain and its private key. Failures use the names, which are normally those of files. */
export const parseKeyPair = (
  [certName, keyName]: readonly [string, string],
  [certContent, keyContent]: readonly [Uint8Array, Uint8Array]
): Result.Result<KeyPair, string> =>
  Result.gen(function*() {
    const about = (flaw: string) => `the TLS certificate ${certName} ${flaw}`
    const chain = yield* Result.mapError(certificatesIn(certContent), about)
    const text = pemText(keyContent)
    const key: KeyObject = yield* Result.try({
      try: () => builtin("node:crypto").createPrivateKey({ key: text, passphrase: "" }),
      catch: () => `the TLS key ${keyName} ${explainKey(text)}`
    })
    const place = chain.findIndex((one) => one.checkPrivateKey(key))
    if (place === 0) {
      return { chain, pem: { cert: chain.join(""), key: key.export({ type: "pkcs8", format: "pem" }).toString() } }
    }
    return yield* Result.fail(about(
      place > 0
        ? "is in the wrong order: put the key's certificate first, and its issuers after it"
        : `does not match the key ${keyName}: use the key for which it was issued`
    ))
  })
