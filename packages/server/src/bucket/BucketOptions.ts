/** Where a node keeps its continuous backup. */

/** The keys for S3, in the form that the providers of AWS's SDK give. */
export interface BucketCredentials {
  readonly accessKeyId: string
  readonly secretAccessKey: string
  readonly sessionToken?: string | undefined
  /** The function that gave them is called again before this time. */
  readonly expiration?: Date | undefined
}

/** A bucket, and how it is reached. */
export interface BucketOptions {
  /** `s3://bucket/prefix` or `file:///path`. */
  readonly url: string
  /** Default: from the usual `AWS_*` variables. */
  readonly credentials?: BucketCredentials | (() => BucketCredentials | Promise<BucketCredentials>) | undefined
  /** The URL of a server that speaks S3's protocol. Default: `AWS_ENDPOINT_URL_S3`, `AWS_ENDPOINT_URL`, or AWS. */
  readonly endpoint?: string | undefined
  /** Default: `AWS_REGION`, `AWS_DEFAULT_REGION`, or `us-east-1`. */
  readonly region?: string | undefined
}

export const bucketOptionNames: Readonly<Record<keyof BucketOptions, true>> = {
  url: true,
  credentials: true,
  endpoint: true,
  region: true
}
