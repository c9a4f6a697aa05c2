/**
 * AWS's Signature Version 4. It is computed at once, because WebCrypto waits in libuv's pool, which a host may fill.
 */
import { createHash, createHmac } from "node:crypto"
import type { BucketCredentials } from "../BucketOptions.ts"
import { escape } from "./Address.ts"
import type { Provider } from "./Providers.ts"

interface Unsigned {
  readonly method: string
  readonly url: URL
  /** Their names are in lower case. */
  readonly headers: Readonly<Record<string, string>>
  /** Of the body, in hex. */
  readonly sha256: string
  readonly region: string
  /** Milliseconds since 1970. */
  readonly now: number
}

const hmac = (key: Buffer, text: string): Buffer => createHmac("sha256", key).update(text).digest()

const byName = ([one]: [string, string], [other]: [string, string]): number => one < other ? -1 : 1

/** Returns all headers of the request. */
export const sign = (
  { headers: given, method, now, region, sha256, url }: Unsigned,
  { accessKeyId, secretAccessKey, sessionToken }: BucketCredentials,
  { headerPrefix, headers: usual, scheme, service }: Provider
): Record<string, string> => {
  const time = new Date(now).toISOString().replace(/[:-]|\.\d+/g, "")
  const headers = { ...usual, ...given, [`${headerPrefix}-content-sha256`]: sha256, [`${headerPrefix}-date`]: time }
  if (sessionToken !== undefined) headers[`${headerPrefix}-security-token`] = sessionToken
  const signed = Object.entries({ ...headers, host: url.host }).sort(byName)
  const names = signed.map(([name]) => name).join(";")
  const canonical = [
    method,
    url.pathname.replace(/[^%/]/g, escape),
    [...url.searchParams].sort(byName).map((pair) => pair.map(escape).join("=")).join("&"),
    signed.map(([name, value]) => `${name}:${value.trim().replace(/ +/g, " ")}\n`).join(""),
    names,
    sha256
  ].join("\n")
  const algorithm = `${scheme}-HMAC-SHA256`
  const scope = [time.slice(0, 8), region, service, `${scheme.toLowerCase()}_request`]
  const text = [algorithm, time, scope.join("/"), createHash("sha256").update(canonical).digest("hex")].join("\n")
  const signature = [...scope, text].reduce(hmac, Buffer.from(scheme + secretAccessKey)).toString("hex")
  const credential = [accessKeyId, ...scope].join("/")
  const authorization = `${algorithm} Credential=${credential}, SignedHeaders=${names}, Signature=${signature}`
  return { ...headers, authorization }
}
