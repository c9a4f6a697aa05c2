/** Turns the setting `backup` into a bucket. Only a node that has the setting loads this. */
import { InvalidRequest } from "@distkv/core"
import type { Bucket } from "@distkv/core/internal"
import { Effect } from "effect"
import { fileURLToPath } from "node:url"
import type { BucketOptions } from "./BucketOptions.ts"
import { fileBucket } from "./FileBucket.ts"
import { readAuthorities } from "./s3/Authorities.ts"
import { fetchWithoutPool } from "./s3/fetchWithoutPool.ts"
import { s3Bucket } from "./s3/S3Bucket.ts"

const malformed = (): InvalidRequest =>
  new InvalidRequest({ message: "backup must be s3://bucket/prefix, or file:///path with three slashes" })

/** Checks the options, and makes no request. */
export const openBucket = (options: BucketOptions): Effect.Effect<Bucket, InvalidRequest> =>
  Effect.suspend(() => {
    const { url } = options
    if (url.startsWith("s3://")) {
      return Effect.flatMap(readAuthorities(process.env["AWS_CA_BUNDLE"]), (authorities) =>
        s3Bucket(options, {
          variables: process.env,
          fetch: (to, init) => fetchWithoutPool(to, init, authorities)
        }))
    }
    if (!/^file:\/\/\/[^?#]*$/.test(url)) return Effect.fail(malformed())
    return Effect.map(Effect.try({ try: () => fileURLToPath(url), catch: malformed }), (path) => fileBucket(url, path))
  })
