/** Explains why a TLS handshake failed. After these errors, no request was sent. */
import { isError } from "@distkv/core/internal/contract"

const trustIt = "give the certificate of its authority with --ca-file (caFile in code)"
const unknownIssuer = `its certificate has an unknown issuer: ${trustIt}, and check that the node's --tls-cert file ` +
  "(tls.certFile in code) includes the intermediate certificates"
const noTls = "it does not use TLS on this port: use http:// or ssh://, or start it with --tls-cert and --tls-key " +
  "(tls in code)"

const reasons: ReadonlyMap<unknown, string> = new Map([
  ["CERT_HAS_EXPIRED", "its certificate, or that of its authority, has expired: renew it, or correct this clock"],
  ["CERT_NOT_YET_VALID", "its certificate is not valid yet: check the clocks of both machines"],
  ["DEPTH_ZERO_SELF_SIGNED_CERT", "its certificate is self-signed: give a copy of it with --ca-file (caFile in code)"],
  ["SELF_SIGNED_CERT_IN_CHAIN", `its certificate comes from an authority that is not trusted: ${trustIt}`],
  ["CERT_SIGNATURE_FAILURE", `its certificate comes from another authority with the same name: ${trustIt}`],
  ["UNABLE_TO_VERIFY_LEAF_SIGNATURE", unknownIssuer],
  ["UNABLE_TO_GET_ISSUER_CERT_LOCALLY", unknownIssuer],
  [
    "UNABLE_TO_GET_ISSUER_CERT",
    "the root certificate of its authority is missing: add it to the --ca-file (caFile in code)"
  ],
  ["INVALID_PURPOSE", "its certificate is not for servers (serverAuth), or its issuer is not an authority"],
  ["ERR_SSL_WRONG_VERSION_NUMBER", noTls],
  ["ERR_SSL_PACKET_LENGTH_TOO_LONG", noTls]
])

interface TlsError extends Error {
  readonly code?: unknown
  readonly host?: string
  readonly cert?: { readonly subjectaltname?: string }
}

/** The cause and its remedy; undefined for other errors. */
export const tlsFailureOf = (thrown: unknown): string | undefined => {
  if (!isError(thrown)) return undefined
  const { cert, code, host, message }: TlsError = thrown
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID") {
    // Node escapes control characters in these names.
    return cert?.subjectaltname === undefined
      ? `its certificate has no subjectAltName: issue one that names ${host}`
      : `its certificate is for ${cert.subjectaltname}, not for ${host}: use one of those names, or issue a new one`
  }
  return code === "EPROTO" && /wrong version number|packet length too long/.test(message) ? noTls : reasons.get(code)
}
