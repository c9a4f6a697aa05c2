/** An authority for one store, with a certificate for its nodes and one for a client. */
import { execFileSync } from "node:child_process"
import { join } from "node:path"
import { needTool } from "../programs/Cache.ts"

/** Files in PEM. */
export interface Identity {
  readonly cert: string
  readonly key: string
}

export interface Certificates {
  readonly ca: string
  readonly server: Identity
  readonly client: Identity
}

/** Makes a certificate that is valid for two days. It signs itself unless `options` name an authority. */
export const makeIdentity = (folder: string, name: string, options: ReadonlyArray<string>): Identity => {
  needTool("openssl", "install it, since it makes the certificates")
  const [cert, key] = [join(folder, `${name}.crt`), join(folder, `${name}.key`)]
  const request = ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2"]
  execFileSync("openssl", [...request, "-subj", `/CN=${name}`, "-keyout", key, "-out", cert, ...options], {
    stdio: "pipe"
  })
  return { cert, key }
}

export const forLoopback: ReadonlyArray<string> = ["-addext", "subjectAltName=IP:127.0.0.1"]

export const makeCertificates = (folder: string, clientName: string): Certificates => {
  const authority = makeIdentity(folder, "authority", ["-addext", "keyUsage=keyCertSign"])
  const signed = ["-CA", authority.cert, "-CAkey", authority.key, "-addext", "basicConstraints=CA:FALSE"]
  return {
    ca: authority.cert,
    server: makeIdentity(folder, "node", [...signed, ...forLoopback]),
    client: makeIdentity(folder, clientName, signed)
  }
}
