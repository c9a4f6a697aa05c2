/** Where the requests for a bucket go. */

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
 * The URL of the bucket, with a slash at its end. AWS gets the bucket's name in the host, unless its certificate would
 * not cover that. Another server gets it in the path, unless the endpoint has it as `{bucket}` in its host.
 */
export const baseOf = ({ bucket, endpoint }: S3Address, region: string): string => {
  if (endpoint === null) {
    const host = `s3.${awsDomainOf(region)}`
    return /^[a-z0-9-]+$/.test(bucket) ? `https://${bucket}.${host}/` : `https://${host}/${bucket}/`
  }
  const base = endpoint.href.replace(/\/*$/, "/")
  return endpoint.hostname.startsWith("{bucket}.") ? base.replace("{bucket}", bucket) : `${base}${bucket}/`
}

/** Escapes as the signature does. */
export const escape = (text: string): string =>
  encodeURIComponent(text).replace(/[!'()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`)
