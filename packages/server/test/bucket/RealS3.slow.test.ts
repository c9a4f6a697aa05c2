/** Extended tests, on MinIO, SeaweedFS and rclone servers of their own. Only a real server checks signatures. */
import { openChain } from "@distkv/backup/internal"
import type { Bucket } from "@distkv/core/internal"
import { isFull, type S3Program, type S3Server, startS3Server } from "@distkv/harness"
import { objectStoreLaws } from "@distkv/simulator/internal"
import { afterAll, beforeAll, describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import type { BucketCredentials } from "../../src/bucket/BucketOptions.ts"
import { openBucket } from "../../src/bucket/openBucket.ts"

type Open = (path: string, wrong?: Partial<BucketCredentials>) => Bucket

/** Runs the server for the tests of the enclosing `describe`. */
const useServer = (program: S3Program): Open => {
  let directory: string
  let server: S3Server
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "distkv-s3-"))
    server = await startS3Server(directory, "shop", undefined, program)
  }, 150_000)
  afterAll(async () => {
    await server?.stop()
    rmSync(directory, { recursive: true, force: true })
  })
  return (path, wrong = {}) => {
    const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = server.variables
    return Effect.runSync(openBucket({
      url: `s3://${path}`,
      endpoint: server.variables.AWS_ENDPOINT_URL,
      region: server.variables.AWS_REGION,
      credentials: { accessKeyId, secretAccessKey, ...wrong }
    }))
  }
}

describe.runIf(isFull)("a bucket on rclone", () => {
  const open = useServer("rclone")

  it.live("is refused, with the reason", () =>
    Effect.map(
      Effect.flip(openChain(open("shop/kv")).probe),
      (refusal) =>
        expect(refusal).toMatchObject({ isTransient: false, message: expect.stringContaining("ignores If-None-Match") })
    ))
})

describe.runIf(isFull).each<S3Program>(["minio", "weed"])("a bucket on %s", (program) => {
  const open = useServer(program)

  it.live("passes the probe each time", () =>
    Effect.gen(function*() {
      const bucket = open("shop/probed")
      for (let round = 0; round < 20; round++) yield* openChain(bucket).probe
      expect((yield* bucket.list("")).keys.filter((key) => !key.startsWith("probe-"))).toEqual([])
    }))

  objectStoreLaws.forEach(({ check, name }, i) => {
    const run = () => check(open(`shop/Law=${i}+a/kv`), open(`shop/Law=${i}+a/kv/`))
    // SeaweedFS lists `a/b` before `a-c`. A backup has no such pair, since its folders' names have one length.
    if (program === "weed" && name.startsWith("a list goes by bytes")) {
      it.live("notices that folders with names of different lengths are out of order", () =>
        Effect.map(Effect.flip(run()), ({ message }) => expect(message).toContain("does not list keys in order")))
    } else it.live(name, run)
  })

  it.live("lists the keys of a backup in order, from any place", () =>
    Effect.gen(function*() {
      const bucket = open("shop/order")
      const folders = ["chain/0000000000000", "chain/0000000000001", "snapshots/0001-ab", "snapshots/0001-b0"]
      const keys = folders.flatMap((folder) => [`${folder}/000`, `${folder}/999`])
      yield* Effect.forEach(keys.toReversed(), (key) => bucket.create(key, Uint8Array.of(1)))
      for (const prefix of ["chain/", "snapshots/"]) {
        for (const after of ["", ...keys, "chain/0000000000000/500", "chain/0000000000002/000"]) {
          if (after !== "" && !after.startsWith(prefix)) continue
          const expected = keys.filter((key) => key.startsWith(prefix) && key > after)
          expect((yield* bucket.list(prefix, after)).keys).toEqual(expected)
        }
      }
    }))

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
    // SeaweedFS takes a write there for an attempt to create the bucket, which these credentials may not.
    ["missing/kv", {}, program === "weed" ? "create the bucket|check the credentials" : "create the bucket"]
  ])(
    "names the remedy for wrong credentials and a missing bucket (%#)",
    ([path, wrong, remedy]) =>
      Effect.gen(function*() {
        const bucket = open(path, wrong)
        for (const call of [bucket.create("a", Uint8Array.of(1)), bucket.read("a"), bucket.list("")]) {
          expect(yield* Effect.flip(Effect.asVoid<unknown, unknown, never>(call)))
            .toMatchObject({ isTransient: false, message: expect.stringMatching(remedy) })
        }
      })
  )

  // The test's clock stands at 1970.
  it.effect("follows the server's clock", () =>
    Effect.map(open("shop/clock").create("a", Uint8Array.of(1)), (isNew) => expect(isNew).toBe(true)))
})
