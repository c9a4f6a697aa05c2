/** TLS certificates, made by `openssl`. */
import { join } from "node:path"
import { system } from "./System.ts"

/** Files in PEM. */
export interface Identity {
  readonly cert: string
  readonly key: string
}

export interface IdentityOptions {
  /** Signs the certificate. Without one, it signs itself and can be an authority. */
  readonly authority?: Identity
  /** The names that it is valid for, such as `IP:127.0.0.1,DNS:kv`. */
  readonly names?: string
}

/** Writes a key, and a certificate for the common name `name`, as `name.key` and `name.crt`. */
export const makeIdentity = (folder: string, name: string, { authority, names }: IdentityOptions = {}): Identity => {
  const [cert, key] = [join(folder, `${name}.crt`), join(folder, `${name}.key`)]
  system(
    "openssl",
    ...["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "30"],
    ...["-subj", `/CN=${name}`, "-keyout", key, "-out", cert],
    ...authority === undefined
      ? ["-addext", "keyUsage=keyCertSign,digitalSignature"]
      : ["-CA", authority.cert, "-CAkey", authority.key, "-addext", "basicConstraints=CA:FALSE"],
    ...names === undefined ? [] : ["-addext", `subjectAltName=${names}`]
  )
  return { cert, key }
}
