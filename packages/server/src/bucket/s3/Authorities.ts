/** The certificate authorities in `AWS_CA_BUNDLE`, as for a server of your own or a proxy that inspects TLS. */
import { describeThrown } from "@distkv/core/internal"
import { Effect } from "effect"
import { X509Certificate } from "node:crypto"
import { readFileSync } from "node:fs"
import { fetchWithoutPool } from "./fetchWithoutPool.ts"
import { isUntrusted, type Surroundings } from "./Http.ts"

type Fetch = Surroundings["fetch"]

const readBundle = (path: string): string => {
  const bundle = readFileSync(path, "utf8")
  // This throws for a file without a certificate, which TLS would ignore without a word.
  void new X509Certificate(bundle)
  return bundle
}

/**
 * Tries the default authorities first, since requests with others miss a proxy that is set only for `fetch`. It then
 * begins with those that have last worked for the server.
 */
const trustAlso = (bundle: string): Fetch => {
  const usesBundle = new Map<string, boolean>()
  return async (target, init) => {
    const { origin } = new URL(target)
    const first = usesBundle.get(origin) ?? false
    try {
      return await fetchWithoutPool(target, init, first ? bundle : undefined)
    } catch (cause) {
      if (!isUntrusted(cause)) throw cause
      usesBundle.set(origin, !first)
      return await fetchWithoutPool(target, init, first ? undefined : bundle)
    }
  }
}

/**
 * A `fetch` that also trusts the authorities in this PEM file. The variable may be set for other programs, so the
 * defaults stay trusted, and a wrong file gets only a warning.
 */
export const makeTrustingFetch = (path: string | undefined): Effect.Effect<Fetch> =>
  path === undefined || path.trim() === ""
    ? Effect.succeed(fetchWithoutPool)
    : Effect.catch(Effect.try({ try: () => trustAlso(readBundle(path)), catch: describeThrown }), (reason) =>
      Effect.as(
        Effect.logWarning(
          `AWS_CA_BUNDLE is ignored, since ${path} is no readable PEM file of certificates (${reason})`
        ),
        fetchWithoutPool
      ))
