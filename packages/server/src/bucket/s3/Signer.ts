/**
 * Signs and sends the requests for one bucket. It repeats a request only if the server has refused it, and has told
 * what to correct: the region, the time or the credentials.
 */
import type { BucketFailed } from "@distkv/core/internal"
import { Clock, Effect } from "effect"
import { createHash, getFips } from "node:crypto"
import type { BucketCredentials } from "../BucketOptions.ts"
import { baseOf, isRegion, type S3Address } from "./Address.ts"
import type { Credentials } from "./Credentials.ts"
import { type Reply, send, type Surroundings, textOf } from "./Http.ts"
import { findProvider } from "./Providers.ts"
import { codeOfReply, refusesCredentials } from "./Refusals.ts"
import { sign } from "./Signature.ts"
import { textIn } from "./Xml.ts"

export interface S3Request {
  readonly method: "GET" | "PUT" | "DELETE"
  /** What follows the bucket's URL, escaped. */
  readonly target: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: Uint8Array
}

type Correction = "region" | "time" | "credentials"

const sliceBytes = 512 * 1024

/** The server checks the body against this. Other work runs between the slices. */
const digestOf = Effect.fnUntraced(function*(
  algorithm: "sha256" | "md5",
  encoding: "hex" | "base64",
  bytes: Uint8Array = new Uint8Array()
): Effect.fn.Return<string> {
  const hash = createHash(algorithm)
  for (let at = 0; at < bytes.length; at += sliceBytes) {
    if (at > 0) yield* Effect.yieldNow
    hash.update(bytes.subarray(at, at + sliceBytes))
  }
  return hash.digest(encoding)
})

/** A bucket with Object Lock takes no write without a checksum. All servers know MD5, but Node's FIPS mode lacks it. */
const makeChecksumHeader = (body: Uint8Array, sha256: string): Effect.Effect<Record<string, string>> =>
  getFips() === 1
    ? Effect.succeed({ "x-amz-checksum-sha256": Buffer.from(sha256, "hex").toString("base64") })
    : Effect.map(digestOf("md5", "base64", body), (md5) => ({ "content-md5": md5 }))

export class Signer {
  private readonly around: Surroundings
  private readonly address: S3Address
  private readonly credentials: Credentials
  private region: string
  /** The server's time less ours. */
  private skewMs = 0

  constructor(around: Surroundings, address: S3Address, region: string, credentials: Credentials) {
    this.around = around
    this.address = address
    this.region = region
    this.credentials = credentials
  }

  request(request: S3Request): Effect.Effect<Reply, BucketFailed> {
    return Effect.gen({ self: this }, function*() {
      const sha256 = yield* digestOf("sha256", "hex", request.body)
      const checksum = request.body && (yield* makeChecksumHeader(request.body, sha256))
      const corrected = new Set<Correction>()
      while (true) {
        const now = (yield* Clock.currentTimeMillis) + this.skewMs
        const credentials = yield* this.credentials.at(now)
        const { region } = this
        const url = new URL(baseOf(this.address, region) + request.target)
        const unsigned = { method: request.method, url, sha256, region, now }
        const provider = findProvider(this.address.endpoint)
        const headers = sign({ ...unsigned, headers: { ...request.headers, ...checksum } }, credentials, provider)
        const body = (request.body ?? null) as Uint8Array<ArrayBuffer> | null
        const reply = yield* send(this.around, url, { method: request.method, headers, body })
        const correction = this.correct(reply, region, credentials, yield* Clock.currentTimeMillis)
        if (correction === null || corrected.has(correction)) return reply
        corrected.add(correction)
      }
    })
  }

  private correct(reply: Reply, region: string, credentials: BucketCredentials, now: number): Correction | null {
    if (reply.status < 300 || reply.status > 403) return null
    const named = reply.headers.get("x-amz-bucket-region") ?? textIn(textOf(reply), "Region") ?? region
    if (named !== region && isRegion(named)) {
      this.region = named
      return "region"
    }
    const serverTime = Date.parse(reply.headers.get("date") ?? "")
    const isSkewed = codeOfReply(reply) === "RequestTimeTooSkewed" || Math.abs(serverTime - now - this.skewMs) > 240_000
    if (isSkewed && !Number.isNaN(serverTime)) {
      this.skewMs = serverTime - now
      return "time"
    }
    if (!this.credentials.source.renews || !refusesCredentials(reply)) return null
    this.credentials.forget(credentials)
    return "credentials"
  }
}
