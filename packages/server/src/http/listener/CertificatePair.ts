/** Checks a certificate chain and its private key for the usual mistakes, which OpenSSL reports obscurely or never. */
import { certificatesIn, parseKeyPair } from "@distkv/client/internal"
import { describeThrown } from "@distkv/core/internal"
import { Result } from "effect"
import { constants, type X509Certificate } from "node:crypto"
import { isIP } from "node:net"
import { createSecureContext, type SecureContextOptions } from "node:tls"
import type { TlsFiles } from "../../options/ServerConfig.ts"

export interface CertificateInFile {
  readonly certificate: X509Certificate
  readonly file: string
}

export interface CertificatePair {
  readonly leaf: X509Certificate
  readonly issuers: ReadonlyArray<X509Certificate>
  /** The fingerprints of the authorities of client certificates. Without any, clients are not asked for one. */
  readonly authorities: ReadonlySet<string>
  /** The whole chain and those authorities. */
  readonly all: ReadonlyArray<CertificateInFile>
  readonly context: SecureContextOptions
}

export type TlsContents = readonly [cert: Buffer, key: Buffer, clientCa: Buffer | undefined]

export const oneLine = (name: string | undefined): string => JSON.stringify((name ?? "").replaceAll("\n", ", "))

const flawOfDates = ({ validFromDate, validToDate }: X509Certificate, nowMs: number): string | undefined => {
  if (validToDate.getTime() < nowMs) return `expired on ${validToDate.toISOString()}: renew it`
  return validFromDate.getTime() > nowMs
    ? `is not valid before ${validFromDate.toISOString()}: check this machine's clock`
    : undefined
}

/** OpenSSL's settings of trust in DER: SEQUENCE { SEQUENCE { clientAuth } }. */
const trustedForClients = Buffer.from("300c300a06082b06010505070302", "hex")

/** Lets an intermediate authority end a chain too. Node's TLS server ignores `allowPartialTrustChain`. */
const trustForClients = ({ raw }: X509Certificate): string => {
  const lines = Buffer.concat([raw, trustedForClients]).toString("base64").replace(/.{1,64}/g, "$&\n")
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`
}

/** The pair in the contents of these files, or the reason why clients could not connect with it. */
export const pairOf = (
  { certFile, clientCaFile, keyFile }: TlsFiles,
  [certContent, keyContent, caContent]: TlsContents,
  nowMs: number
): Result.Result<CertificatePair, string> =>
  Result.gen(function*() {
    const about = (flaw: string) => `the TLS certificate ${certFile} ${flaw}`
    const { chain: [leaf, ...issuers], pem } = yield* parseKeyPair([certFile, keyFile], [certContent, keyContent])
    const outdated = flawOfDates(leaf, nowMs)
    if (outdated !== undefined) return yield* Result.fail(about(outdated))
    const authorities = caContent === undefined
      ? []
      : yield* Result.mapError(certificatesIn(caContent), (flaw) => `the TLS client CA ${clientCaFile} ${flaw}`)
    const context: SecureContextOptions = {
      ...pem,
      minVersion: "TLSv1.2",
      secureOptions: constants.SSL_OP_NO_RENEGOTIATION,
      ...(authorities.length > 0 && {
        ca: authorities.map(trustForClients),
        // A resumed session would skip the check of the client's chain, which may have expired since.
        secureOptions: constants.SSL_OP_NO_RENEGOTIATION | constants.SSL_OP_NO_TICKET
      })
    }
    yield* Result.try({
      try: () => createSecureContext(context),
      catch: (cause) => about(`cannot be used: ${describeThrown(cause)}`)
    })
    const all = [
      ...[leaf, ...issuers].map((certificate) => ({ certificate, file: certFile })),
      ...clientCaFile === undefined ? [] : authorities.map((certificate) => ({ certificate, file: clientCaFile }))
    ]
    const fingerprints = new Set(authorities.map((one) => one.fingerprint256))
    return { leaf, issuers, authorities: fingerprints, all, context }
  })

const serverAuth = "1.3.6.1.5.5.7.3.1"

/** The mistakes that affect only some clients. Each completes a sentence that begins with the certificate. */
export const doubtsAbout = ({ issuers, leaf }: CertificatePair, host: string, nowMs: number): ReadonlyArray<string> => {
  const doubts: Array<string> = []
  if ((isIP(host) === 0 ? leaf.checkHost(host, { subject: "never" }) : leaf.checkIP(host)) === undefined) {
    doubts.push(
      `is for ${leaf.subjectAltName ?? "no subjectAltName"}, not for ${host}: ` +
        "issue one with that name, or set --advertise-http (advertiseHttp in code) to a name that it has"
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
