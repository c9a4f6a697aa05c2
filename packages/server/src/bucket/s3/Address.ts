/** Where the requests for a bucket go. */
import { wantsBucketInHost } from "./Providers.ts"

export interface S3Address {
  readonly bucket: string
  /** Empty, or ends in a slash. */
  readonly prefix: string
  /** Null for AWS. */
  readonly endpoint: URL | null
}

export const isRegion = (text: string): boolean => /^[\w-]{1,64}$/.test(text)

export const awsDomainOf = (region: string): string => `${region}.amazonaws.com${region.startsWith("cn-") ? ".cn" : ""}`

/**
 * The URL of the bucket, with a slash at its end. AWS and Tigris get the bucket's name in the host, unless their
 * certificates would not cover that. Another server gets it in the path, unless its host begins with `{bucket}`.
 */
export const baseOf = ({ bucket, endpoint }: S3Address, region: string): string => {
  const fitsHost = /^[a-z0-9-]+$/.test(bucket)
  if (endpoint === null) {
    const host = `s3.${awsDomainOf(region)}`
    return fitsHost ? `https://${bucket}.${host}/` : `https://${host}/${bucket}/`
  }
  const base = endpoint.href.replace(/\/*$/, "/")
  if (fitsHost && wantsBucketInHost(endpoint)) return base.replace("://", `://${bucket}.`)
  return endpoint.hostname.startsWith("{bucket}.") ? base.replace("{bucket}", bucket) : `${base}${bucket}/`
}

/** Escapes as the signature does. */
export const escape = (text: string): string =>
  encodeURIComponent(text).replace(/[!'()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`)
