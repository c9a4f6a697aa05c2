/** The certificate authorities that `AWS_CA_BUNDLE` names, as for a server of your own or a proxy that inspects TLS. */
import { describeThrown } from "@distkv/core/internal"
import { Effect } from "effect"
import { X509Certificate } from "node:crypto"
import { readFileSync } from "node:fs"
import * as tls from "node:tls"

const readBundle = (path: string): string => {
  const bundle = readFileSync(path, "utf8")
  // This throws for a file without a certificate, which TLS would ignore without a word.
  void new X509Certificate(bundle)
  const defaults = typeof tls.getCACertificates === "function" ? tls.getCACertificates() : tls.rootCertificates
  return [bundle, ...defaults].join("\n")
}

/**
 * The file's certificates and the default ones, in PEM; undefined without a file. Releases before 0.9.0 ignored the
 * variable, so the defaults stay trusted, and a wrong file gets only a warning.
 */
export const readAuthorities = (path: string | undefined): Effect.Effect<string | undefined> =>
  path === undefined || path.trim() === ""
    ? Effect.undefined
    : Effect.catch(Effect.try({ try: () => readBundle(path), catch: describeThrown }), (reason) =>
      Effect.as(
        Effect.logWarning(
          `AWS_CA_BUNDLE is ignored, since ${path} is no readable PEM file of certificates (${reason})`
        ),
        undefined
      ))
