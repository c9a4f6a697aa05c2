/** `fetch` and the variables are the test's own, so no request leaves the process. */
import { objectStoreLaws } from "@distkv/simulator/internal"
import { describe, expect, it, onTestFinished } from "@effect/vitest"
import { AwsV4Signer } from "aws4fetch"
import { Effect, Fiber, Logger } from "effect"
import { TestClock } from "effect/testing"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { inspect } from "node:util"
import type { BucketOptions } from "../../src/bucket/BucketOptions.ts"
import { s3Bucket } from "../../src/bucket/s3/S3Bucket.ts"
import { MockS3, refusal } from "./MockS3.ts"

type Answer = (request: Request, count: number) => Response | Promise<Response>
type Variables = Readonly<Record<string, string>>

const endpoint = "http://127.0.0.1:9000"
const keys: Variables = { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "hidden", AWS_SESSION_TOKEN: "hidden-token" }
const missing = (): Response => refusal(404, "NoSuchKey")
const bytes = Uint8Array.of(1)

const tryOpen = (answer: Answer, options: Partial<BucketOptions> = {}, variables = keys, sent: Array<Request> = []) =>
  s3Bucket({ url: "s3://shop/kv", endpoint, ...options }, {
    variables,
    fetch: async (url, init) => {
      const request = new Request(url, init)
      return await answer(request, sent.push(request))
    }
  })

const open = (answer: Answer, options?: Partial<BucketOptions>, variables?: Variables) => {
  const sent: Array<Request> = []
  return { sent, bucket: Effect.runSync(tryOpen(answer, options, variables, sent)) }
}

const signerOf = (request: Request | undefined): string | undefined =>
  /Credential=([^/]+)/.exec(request?.headers.get("authorization") ?? "")?.[1]

const tokenFile = (text: string): string => {
  const folder = mkdtempSync(join(tmpdir(), "distkv-token-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, "token"), text)
  return join(folder, "token")
}

describe("a bucket on S3", () => {
  it.effect("warns once if deleted objects stay as versions, and names the lifecycle rule", () =>
    Effect.gen(function*() {
      const said: Array<unknown> = []
      const logger = Logger.layer([Logger.make(({ message }) => void said.push(String(message)))])
      const { bucket } = open((_, count) =>
        new Response(null, { status: 204, headers: count > 1 ? { "x-amz-delete-marker": "true" } : {} })
      )
      const remove = Effect.provide(bucket.remove("a"), logger)
      yield* remove
      expect(said).toEqual([])
      yield* Effect.andThen(remove, remove)
      expect(said).toEqual([expect.stringMatching(/^s3:\/\/shop\/kv keeps .* expires noncurrent versions/)])
    }))

  for (const { check, name } of objectStoreLaws) {
    it.live(name, () => {
      const server = new MockS3()
      for (const key of ["kv/", "kv/A", "kv/B", "kv/C", "kv/D", "kv2/a"]) server.objects.set(key, bytes)
      const client = () => open((request) => server.answer(request)).bucket
      return check(client(), client())
    })
  }

  it.live.each<[Partial<BucketOptions>, Variables, string]>([
    [{ endpoint: undefined }, { AWS_REGION: "eu-west-1" }, "https://shop.s3.eu-west-1.amazonaws.com/kv/a"],
    [{ endpoint: undefined, url: "s3://a.b/" }, {}, "https://s3.us-east-1.amazonaws.com/a.b/a"],
    [{ endpoint: undefined }, { AWS_ENDPOINT_URL_S3: endpoint, AWS_ENDPOINT_URL: "x" }, `${endpoint}/shop/kv/a`],
    [{ endpoint: "https://{bucket}.s3.test", url: "s3://shop/a=b+c" }, {}, "https://shop.s3.test/a%3Db%2Bc/a"]
  ])("addresses the bucket (%#)", ([options, variables, url]) =>
    Effect.gen(function*() {
      const { bucket, sent } = open(missing, options, { ...keys, ...variables })
      expect(sent).toEqual([])
      yield* bucket.read("a")
      expect(sent.map((request) => [request.url, request.redirect])).toEqual([[url, "manual"]])
    }))

  it.live.each<[number, string, boolean, string]>([
    [409, "ConditionalRequestConflict", true, "409"],
    [503, "SlowDown", true, "503 SlowDown"],
    [400, "RequestTimeout", true, "RequestTimeout"],
    [404, "NoSuchBucket", false, "create the bucket"],
    [404, "", false, "check that the endpoint"],
    [403, "SignatureDoesNotMatch", false, "correct the credentials from AWS_ACCESS_KEY_ID"],
    [400, "ExpiredToken", false, "have expired"],
    [403, "AccessDenied", false, "s3:ListBucket"],
    [400, "KMS.DisabledException", false, "KMS key is enabled"],
    [400, "KMS.ThrottlingException", true, "Throttling"],
    [501, "NotImplemented", false, "conditional writes"]
  ])(
    "fails each call after one request, and shows no secret (%#)",
    ([status, code, isTransient, text]) =>
      Effect.gen(function*() {
        const { bucket, sent } = open(() => refusal(status, code, {}, "<Message>hidden-token</Message>"))
        for (const call of [bucket.create("a", bytes), bucket.read("a"), bucket.list(""), bucket.remove("a")]) {
          const error = yield* Effect.flip(Effect.asVoid<unknown, unknown, never>(call))
          expect(error).toMatchObject({ isTransient, message: expect.stringContaining(text) })
          expect(inspect(error)).not.toContain("hidden")
        }
        expect(sent).toHaveLength(4)
      })
  )

  it.effect("signs as another implementation does", () =>
    Effect.gen(function*() {
      const { bucket, sent } = open(missing, { url: "s3://shop/a=b+c", endpoint: `${endpoint}/s3:v1` })
      yield* Effect.all([bucket.create("a/b", bytes), bucket.read("a"), bucket.list("a/", "a/b")], { mode: "result" })
      expect(sent).toHaveLength(3)
      const same = { accessKeyId: "id", secretAccessKey: "hidden", service: "s3", datetime: "19700101T000000Z" }
      for (const { headers, method, url } of sent) {
        const other = new AwsV4Signer({ ...same, region: "us-east-1", headers, method, url })
        expect(headers.get("authorization")).toBe(yield* Effect.promise(() => other.authHeader()))
      }
    }))

  it.live("sends Google and Tigris their own conditions", () =>
    Effect.gen(function*() {
      const sent: Array<Request> = []
      const hostsOfTigris = ["t3.storage.dev", "t3.storageapi.dev", "fly.storage.tigris.dev"]
      for (const host of ["storage.googleapis.com", ...hostsOfTigris, "{bucket}.t3.storage.dev"]) {
        const bucket = yield* tryOpen(() => refusal(412, ""), { endpoint: `https://${host}` }, keys, sent)
        expect(yield* bucket.create("a", bytes)).toBe(false)
      }
      const [google, ...tigris] = sent.map(({ headers }) => Object.fromEntries(headers))
      expect(google).toMatchObject({ "x-goog-if-generation-match": "0" })
      expect(google!["authorization"]).toMatch(/^GOOG4-HMAC-SHA256 .*\/storage\/goog4_request, /)
      expect(Object.keys(google!).join()).not.toMatch(/x-amz|if-none-match/)
      for (const headers of tigris) {
        expect(headers).toMatchObject({ "x-tigris-consistent": "true", "if-none-match": "*" })
      }
      expect(sent.slice(1).map(({ url }) => url))
        .toEqual([...hostsOfTigris, "t3.storage.dev"].map((host) => `https://shop.${host}/kv/a`))
    }))

  it.live("learns the server's time without reading an object", () =>
    Effect.gen(function*() {
      const date = "Mon, 04 Jan 2027 10:00:00 GMT"
      const { bucket } = open(({ url }) =>
        url.includes("?list-type=2") ? new Response("", { headers: { date } }) : refusal(403, "InvalidObjectState")
      )
      expect(yield* bucket.now()).toBe(Date.parse(date))
    }))

  it.live("blames a denial by KMS on the key", () =>
    Effect.gen(function*() {
      const denial = "<Message>User: hidden is not authorized to perform: kms:Decrypt</Message>"
      const { message } = yield* Effect.flip(open(() => refusal(403, "AccessDenied", {}, denial)).bucket.read("a"))
      expect(message).toContain("kms:GenerateDataKey")
      expect(message).not.toMatch(/s3:GetObject|hidden/)
    }))

  it("names its endpoint and region for printed commands", () =>
    expect(open(missing, { region: "auto" }).bucket.commandPrefix)
      .toBe(`AWS_ENDPOINT_URL_S3='${endpoint}/' AWS_REGION=auto `))

  it.live("takes a web page neither for an empty list nor for a stored object", () =>
    Effect.gen(function*() {
      const { bucket } = open(() => new Response("<html></html>"))
      expect((yield* Effect.flip(bucket.list(""))).message).toContain("check that the endpoint")
      expect((yield* Effect.flip(bucket.create("a", bytes))).message).toContain("check that the endpoint")
    }))

  it.effect("learns the bucket's region and the server's time, and keeps them", () =>
    Effect.gen(function*() {
      const { bucket, sent } = open(({ headers }) =>
        headers.get("authorization")?.includes("/eu-west-3/") !== true
          ? refusal(301, "PermanentRedirect", { "x-amz-bucket-region": "eu-west-3" })
          : headers.get("x-amz-date") === "20270101T000000Z"
          ? missing()
          : refusal(403, "RequestTimeTooSkewed", { date: "Fri, 01 Jan 2027 00:00:00 GMT" })
      )
      expect([yield* bucket.read("a"), yield* bucket.read("a"), sent.length]).toEqual([null, null, 4])
    }))

  it.live("aborts the request of an interrupted call", () =>
    Effect.gen(function*() {
      const arrived = Promise.withResolvers<Request>()
      const { bucket } = open((request) => new Promise(() => arrived.resolve(request)))
      const fiber = yield* Effect.forkChild(bucket.create("a", bytes))
      const { signal } = yield* Effect.promise(() => arrived.promise)
      expect(signal.aborted).toBe(false)
      yield* Fiber.interrupt(fiber)
      expect(signal.aborted).toBe(true)
    }))

  it.live.each<[Partial<BucketOptions>, Variables, string]>([
    [{ url: "s3://id:hidden@shop/kv" }, keys, "AWS_* variables"],
    [{ url: "s3://shop/../kv" }, keys, "s3://bucket/prefix"],
    [{ url: "s3://shop--az1--x-s3" }, keys, "general purpose"],
    [{ endpoint: "http://id:hidden@127.0.0.1" }, keys, "without a password"],
    [{ region: "a/b" }, keys, "eu-west-1"],
    [{}, {}, "needs credentials"],
    [{}, { AWS_PROFILE: "shop" }, "aws configure export-credentials"],
    [{}, { ...keys, AWS_SESSION_TOKEN: "hidden\nline" }, "printable ASCII"],
    [{}, { AWS_WEB_IDENTITY_TOKEN_FILE: "token" }, "needs AWS_ROLE_ARN"],
    [{}, { AWS_CONTAINER_CREDENTIALS_FULL_URI: "http://other.test/hidden" }, "must use https"]
  ])("refuses bad options, and shows no secret (%#)", ([options, variables, text]) =>
    Effect.gen(function*() {
      const { message } = yield* Effect.flip(tryOpen(missing, options, variables))
      expect(message).toContain(text)
      expect(message).not.toContain("hidden")
    }))
})

describe("the credentials for S3", () => {
  it.effect("are renewed before they end, and outlast a failing source until then", () =>
    Effect.gen(function*() {
      let calls = 0
      const credentials = () => {
        if (++calls > 2) throw new Error("hidden")
        return { accessKeyId: `id${calls}`, secretAccessKey: "s", expiration: new Date(calls * 3_600_000) }
      }
      const { bucket, sent } = open(missing, { credentials })
      for (const minute of [0, 54, 56, 119]) yield* Effect.andThen(TestClock.setTime(minute * 60_000), bucket.read("a"))
      expect([sent.map(signerOf), calls]).toEqual([["id1", "id1", "id2", "id2"], 3])
      yield* TestClock.setTime(120 * 60_000)
      expect((yield* Effect.flip(bucket.read("a"))).message).toMatch(/^the credentials function threw Error: log/)
    }))

  it.live("are renewed once in a call if the server refuses them", () =>
    Effect.gen(function*() {
      let calls = 0
      const credentials = () => ({ accessKeyId: `id${++calls}`, secretAccessKey: "s" })
      const { bucket, sent } = open(() => refusal(400, "ExpiredToken"), { credentials })
      yield* Effect.flip(bucket.read("a"))
      expect(sent.map(signerOf)).toEqual(["id1", "id2"])
    }))

  it.effect("come from a web identity, whose file is read each time", () =>
    Effect.gen(function*() {
      const file = tokenFile("first\n")
      const answer: Answer = async (request) => {
        if (request.url !== "http://127.0.0.1:9001/") return missing()
        const form = new URLSearchParams(await request.text())
        return new Response(
          `<AccessKeyId>${form.get("RoleArn")}-${form.get("WebIdentityToken")}</AccessKeyId>` +
            "<SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>" +
            "<Expiration>1970-01-01T01:00:00Z</Expiration>"
        )
      }
      const { bucket, sent } = open(answer, {}, {
        AWS_WEB_IDENTITY_TOKEN_FILE: file,
        AWS_ROLE_ARN: "role",
        AWS_ENDPOINT_URL_STS: "http://127.0.0.1:9001"
      })
      yield* bucket.read("a")
      writeFileSync(file, "second")
      yield* Effect.andThen(TestClock.adjust("56 minutes"), bucket.read("a"))
      expect(sent.map(signerOf)).toEqual([undefined, "role-first", undefined, "role-second"])
      expect(sent[1]?.headers.get("x-amz-security-token")).toBe("t")
    }))

  it.live("come from the container's agent, whose refusal names the remedy", () =>
    Effect.gen(function*() {
      const json = { AccessKeyId: "task", SecretAccessKey: "s", Token: "t", Expiration: "2100-01-01T00:00:00Z" }
      const replies = [refusal(403, "AccessDenied"), Response.json(json), missing()]
      const { bucket, sent } = open((_, count) => replies[count - 1]!, {}, {
        AWS_CONTAINER_CREDENTIALS_FULL_URI: "http://127.0.0.1:9001/role",
        AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: tokenFile("pod")
      })
      expect((yield* Effect.flip(bucket.read("a"))).message).toContain("give the task or the service account a role")
      yield* bucket.read("a")
      expect([sent[1]?.headers.get("authorization"), signerOf(sent[2])]).toEqual(["pod", "task"])
    }))
})
