/** A long form, on a MinIO of the test's own. Only a real server checks signatures. */
import type { Bucket } from "@distkv/core/internal"
import { isFull, type S3Server, startS3Server } from "@distkv/harness"
import { objectStoreLaws } from "@distkv/simulator/internal"
import { afterAll, beforeAll, describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import type { BucketCredentials } from "../../src/bucket/BucketOptions.ts"
import { openBucket } from "../../src/bucket/openBucket.ts"

describe.runIf(isFull)("a bucket on MinIO", () => {
  let directory: string
  let server: S3Server
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "distkv-s3-"))
    server = await startS3Server(directory)
  })
  afterAll(async () => {
    await server?.stop()
    rmSync(directory, { recursive: true, force: true })
  })

  const open = (path: string, wrong: Partial<BucketCredentials> = {}): Bucket => {
    const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = server.variables
    return Effect.runSync(openBucket({
      url: `s3://${path}`,
      endpoint: server.variables.AWS_ENDPOINT_URL,
      region: server.variables.AWS_REGION,
      credentials: { accessKeyId, secretAccessKey, ...wrong }
    }))
  }

  objectStoreLaws.forEach(({ check, name }, i) =>
    it.live(name, () => check(open(`shop/Law=${i}+a/kv`), open(`shop/Law=${i}+a/kv/`)))
  )

  it.live("lists more than a page", () =>
    Effect.gen(function*() {
      const bucket = open("shop/pages")
      const keys = Array.from({ length: 1_005 }, (_, i) => `chain/${10_000 + i}`)
      yield* Effect.forEach(keys, (key) => bucket.create(key, Uint8Array.of(1)), { concurrency: 8 })
      expect(yield* bucket.list("chain/")).toEqual({ keys: keys.slice(0, 1_000), more: true })
      expect(yield* bucket.list("chain/", keys[999])).toEqual({ keys: keys.slice(1_000), more: false })
    }))

  it.live.each<[string, Partial<BucketCredentials>, string]>([
    ["shop/kv", { secretAccessKey: "wrong" }, "correct the credentials"],
    ["shop/kv", { accessKeyId: "wrong" }, "correct the credentials"],
    ["missing/kv", {}, "create the bucket"]
  ])(
    "names the remedy for wrong credentials and a missing bucket (%#)",
    ([path, wrong, remedy]) =>
      Effect.gen(function*() {
        const bucket = open(path, wrong)
        for (const call of [bucket.create("a", Uint8Array.of(1)), bucket.read("a"), bucket.list("")]) {
          expect(yield* Effect.flip(Effect.asVoid<unknown, unknown, never>(call)))
            .toMatchObject({ isTransient: false, message: expect.stringContaining(remedy) })
        }
      })
  )

  // The test's clock stands at 1970.
  it.effect("follows the server's clock", () =>
    Effect.map(open("shop/clock").create("a", Uint8Array.of(1)), (isNew) => expect(isNew).toBe(true)))
})
