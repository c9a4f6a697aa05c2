/** Checks a certificate chain and its private key for the usual mistakes, which OpenSSL reports obscurely or never. */
import { certificatesIn, pemText } from "@distkv/client/internal"
import { Result } from "effect"
import { constants, createPrivateKey, type KeyObject, type X509Certificate } from "node:crypto"
import { isIP } from "node:net"
import { createSecureContext, type SecureContextOptions } from "node:tls"
import type { TlsFiles } from "../../ServerConfig.ts"

export interface CertificatePair {
  readonly leaf: X509Certificate
  readonly issuers: ReadonlyArray<X509Certificate>
  readonly context: SecureContextOptions
}

const oneLine = (name: string | undefined): string => JSON.stringify((name ?? "").replaceAll("\n", ", "))

const keyIn = (content: Uint8Array, file: string): Result.Result<KeyObject, string> => {
  const text = pemText(content)
  return Result.try({ try: () => createPrivateKey({ key: text, passphrase: "" }), catch: () => flawOfKey(text, file) })
}

const flawOfKey = (text: string, file: string): string => {
  if (text.includes("ENCRYPTED")) return `the TLS key ${file} has a passphrase: remove it with openssl pkey`
  if (text.includes("OPENSSH PRIVATE")) return `the TLS key ${file} is an SSH key: use the key of the certificate`
  return text.includes("PRIVATE KEY")
    ? `the TLS key ${file} is damaged or incomplete`
    : `the TLS key ${file} contains no private key in PEM; one begins with a line such as BEGIN PRIVATE KEY`
}

const flawOfDates = ({ validFromDate, validToDate }: X509Certificate, nowMs: number): string | undefined => {
  if (validToDate.getTime() < nowMs) return `expired on ${validToDate.toISOString()}: renew it`
  return validFromDate.getTime() > nowMs
    ? `is not valid before ${validFromDate.toISOString()}: check this machine's clock`
    : undefined
}

/** The pair in the contents of these files, or the reason why clients could not connect with it. */
export const pairOf = (
  { certFile, keyFile }: TlsFiles,
  [certContent, keyContent]: readonly [Uint8Array, Uint8Array],
  nowMs: number
): Result.Result<CertificatePair, string> =>
  Result.gen(function*() {
    const about = (flaw: string) => `the TLS certificate ${certFile} ${flaw}`
    const chain = yield* Result.mapError(certificatesIn(certContent), about)
    const key = yield* keyIn(keyContent, keyFile)
    const [leaf, ...issuers] = chain
    if (!leaf.checkPrivateKey(key)) {
      return yield* Result.fail(about(
        issuers.some((other) => other.checkPrivateKey(key))
          ? "is in the wrong order: put this node's certificate first, and its issuers after it"
          : `does not match the key ${keyFile}: use the key for which it was issued`
      ))
    }
    const outdated = flawOfDates(leaf, nowMs)
    if (outdated !== undefined) return yield* Result.fail(about(outdated))
    const context: SecureContextOptions = {
      cert: chain.join(""),
      key: key.export({ type: "pkcs8", format: "pem" }),
      minVersion: "TLSv1.2",
      secureOptions: constants.SSL_OP_NO_RENEGOTIATION
    }
    yield* Result.try({
      try: () => createSecureContext(context),
      catch: (cause) => about(`cannot be used: ${cause instanceof Error ? cause.message : String(cause)}`)
    })
    return { leaf, issuers, context }
  })

const serverAuth = "1.3.6.1.5.5.7.3.1"

/** The mistakes that affect only some clients. Each completes a sentence that begins with the certificate. */
export const doubtsAbout = ({ issuers, leaf }: CertificatePair, host: string, nowMs: number): ReadonlyArray<string> => {
  const doubts: Array<string> = []
  if ((isIP(host) === 0 ? leaf.checkHost(host, { subject: "never" }) : leaf.checkIP(host)) === undefined) {
    doubts.push(
      `is for ${leaf.subjectAltName ?? "no subjectAltName"}, not for ${host}: ` +
        "issue one with that name, or set --advertise-http to a name that it has"
    )
  }
  if (leaf.issuer !== leaf.subject && !issuers.some((issuer) => leaf.checkIssued(issuer))) {
    doubts.push(
      `does not include its issuer ${oneLine(leaf.issuer)}: unless that is the root that clients trust, ` +
        "they will refuse it. Append the issuer's certificate to the file"
    )
  }
  for (const issuer of issuers) {
    const outdated = flawOfDates(issuer, nowMs)
    if (outdated !== undefined) doubts.push(`includes ${oneLine(issuer.subject)}, which ${outdated}`)
  }
  const usages: ReadonlyArray<string> | undefined = leaf.keyUsage
  if (usages !== undefined && !usages.includes(serverAuth)) doubts.push("is not for servers: issue one with serverAuth")
  return doubts
}
