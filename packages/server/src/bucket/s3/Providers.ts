/** What differs between the servers that speak S3's protocol. */

type HeaderValues = Readonly<Record<string, string>>

export interface Provider {
  /** The names in a signature of version 4. */
  readonly scheme: "AWS4" | "GOOG4"
  readonly service: "s3" | "storage"
  readonly headerPrefix: "x-amz" | "x-goog"
  /** The headers of every request. */
  readonly headers: HeaderValues
  /** The headers with which a write fails if its key exists. */
  readonly ifAbsent: HeaderValues
}

const s3: Provider = {
  scheme: "AWS4",
  service: "s3",
  headerPrefix: "x-amz",
  headers: {},
  ifAbsent: { "if-none-match": "*" }
}

/** Google Cloud Storage has a condition of its own, and refuses a request that mixes its headers with Amazon's. */
const google: Provider = {
  scheme: "GOOG4",
  service: "storage",
  headerPrefix: "x-goog",
  headers: {},
  ifAbsent: { "x-goog-if-generation-match": "0" }
}

/** Tigris has asked for this header for consistent requests. Where the kind of bucket decides that, it does no harm. */
const tigris: Provider = { ...s3, headers: { "x-tigris-consistent": "true" } }

export const findProvider = (endpoint: URL | null): Provider => {
  const host = endpoint?.hostname ?? ""
  if (host.endsWith(".googleapis.com")) return google
  return /(^|\.)(tigris\.dev|t3\.storage(api)?\.dev)$/.test(host) ? tigris : s3
}

/** True for the endpoints of Tigris, also as Railway offers it. A newer bucket's name must be in the host. */
export const wantsBucketInHost = ({ hostname }: URL): boolean =>
  /^(fly\.storage\.tigris|t3\.storage(api)?)\.dev$/.test(hostname)
