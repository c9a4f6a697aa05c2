/** Turns the setting `backup` into a bucket. Only a node that has the setting loads this. */
import { InvalidRequest } from "@distkv/core"
import type { Bucket } from "@distkv/core/internal"
import { Effect } from "effect"
import { fileURLToPath } from "node:url"
import type { BucketOptions } from "./BucketOptions.ts"
import { fileBucket } from "./FileBucket.ts"
import { makeTrustingFetch } from "./s3/Authorities.ts"
import { s3Bucket } from "./s3/S3Bucket.ts"

const malformed = (): InvalidRequest =>
  new InvalidRequest({ message: "backup must be s3://bucket/prefix, or file:///path with three slashes" })

/** Checks the options, and makes no request. */
export const openBucket = (options: BucketOptions): Effect.Effect<Bucket, InvalidRequest> =>
  Effect.suspend(() => {
    const { url } = options
    if (url.startsWith("s3://")) {
      const variables = process.env
      return Effect.flatMap(
        makeTrustingFetch(variables["AWS_CA_BUNDLE"]),
        (fetch) => s3Bucket(options, { variables, fetch })
      )
    }
    if (!/^file:\/\/\/[^?#]*$/.test(url)) return Effect.fail(malformed())
    return Effect.map(Effect.try({ try: () => fileURLToPath(url), catch: malformed }), (path) => fileBucket(url, path))
  })
