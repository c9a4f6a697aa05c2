/** Issues certificates for tests, so that no private key is in the repository. */
import * as x509 from "@peculiar/x509"
import { Effect } from "effect"
import { KeyObject, randomUUID, webcrypto } from "node:crypto"
import * as fs from "node:fs"
import * as path from "node:path"
import type { TlsFiles } from "../../src/options/ServerConfig.ts"

export interface Issued {
  readonly cert: string
  readonly key: string
  readonly subject: string
  readonly signingKey: webcrypto.CryptoKey
}

interface Request {
  /** Default: self-signed. */
  readonly by?: Issued
  readonly isAuthority?: boolean
  /** Default: the address 127.0.0.1. */
  readonly name?: string
  /** Default: a random common name. */
  readonly subject?: string
  /** The only extended key usage. Default: any. */
  readonly usage?: "serverAuth" | "clientAuth"
  /** The validity, in days from now. */
  readonly days?: readonly [from: number, to: number]
}

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" }

export const issue = (
  { by, days = [-1, 90], isAuthority = false, name, subject = `CN=${randomUUID()}`, usage }: Request = {}
): Effect.Effect<Issued> =>
  Effect.promise(async () => {
    const { privateKey, publicKey } = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"])
    const cert = await x509.X509CertificateGenerator.create({
      subject,
      issuer: by?.subject ?? subject,
      notBefore: new Date(Date.now() + days[0] * 86_400_000),
      notAfter: new Date(Date.now() + days[1] * 86_400_000),
      publicKey,
      signingKey: by?.signingKey ?? privateKey,
      signingAlgorithm: algorithm,
      extensions: [
        new x509.BasicConstraintsExtension(isAuthority, undefined, true),
        ...(usage === undefined ? [] : [new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage[usage]])]),
        new x509.SubjectAlternativeNameExtension([{
          type: name === undefined ? "ip" : "dns",
          value: name ?? "127.0.0.1"
        }])
      ]
    })
    const key = KeyObject.from(privateKey).export({ type: "pkcs8", format: "pem" }).toString()
    return { cert: `${cert.toString("pem")}\n`, key, subject, signingKey: privateKey }
  })

export const writePair = (dir: string, pair: Record<"cert" | "key", string | Uint8Array>): TlsFiles => {
  const files = { certFile: path.join(dir, "tls.crt"), keyFile: path.join(dir, "tls.key") }
  fs.mkdirSync(dir, { recursive: true })
  fs.writeFileSync(files.certFile, pair.cert)
  fs.writeFileSync(files.keyFile, pair.key)
  return files
}
