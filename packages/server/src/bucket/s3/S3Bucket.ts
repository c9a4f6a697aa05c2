/** A prefix of a bucket on S3, or on a server that speaks its protocol. */
import { InvalidRequest } from "@distkv/core"
import { type Bucket, BucketFailed, type KeyPage } from "@distkv/core/internal"
import { Effect } from "effect"
import type { BucketOptions } from "../BucketOptions.ts"
import { checkKey, isKey } from "../Keys.ts"
import { escape, isRegion, type S3Address } from "./Address.ts"
import { Credentials } from "./Credentials.ts"
import { chooseSource } from "./CredentialSources.ts"
import { type Reply, type Surroundings, textOf, variableOf } from "./Http.ts"
import { findProvider } from "./Providers.ts"
import { codeOfReply, refusalOf } from "./Refusals.ts"
import { type S3Request, Signer } from "./Signer.ts"
import { textIn, textsIn } from "./Xml.ts"

const defaultRegion = "us-east-1"

const invalid = (message: string): InvalidRequest => new InvalidRequest({ message })

/** No message repeats a text that is refused, because it may contain a password. */
const addressOf = Effect.fnUntraced(function*(
  options: BucketOptions,
  around: Surroundings
): Effect.fn.Return<S3Address, InvalidRequest> {
  const [bucket = "", ...folders] = options.url.slice("s3://".length).replace(/\/$/, "").split("/")
  if (!/^[a-z0-9][\w.-]*$/i.test(bucket) || folders.some((name) => !/^[\w.=+-]+$/.test(name) || /^\.\.?$/.test(name))) {
    return yield* invalid(
      "backup must be s3://bucket/prefix, of letters, digits and . _ - = +; credentials go into AWS_* variables"
    )
  }
  if (bucket.endsWith("--x-s3")) {
    return yield* invalid("a directory bucket does not list its keys in order: use a general purpose bucket for backup")
  }
  const prefix = folders.map((name) => `${name}/`).join("")
  const given = options.endpoint ?? variableOf(around, "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL")
  if (given === undefined) return { bucket, prefix, endpoint: null }
  const endpoint = URL.parse(given)
  return endpoint !== null && /^https?:\/\/[^@?#]+$/.test(endpoint.href) ?
    { bucket, prefix, endpoint } :
    yield* invalid(
      "the backup's endpoint (or AWS_ENDPOINT_URL_S3, or AWS_ENDPOINT_URL) must be an http or https URL " +
        "without a password or a query"
    )
})

/** Both headers have whole seconds, so their difference may be a second too long. */
const readAge = ({ headers }: Reply): number | null => {
  const ms = Date.parse(headers.get("date") ?? "") - Date.parse(headers.get("last-modified") ?? "")
  return Number.isNaN(ms) ? null : Math.max(0, ms - 1000)
}

/** In a versioned bucket, a deletion only hides the object behind a marker. The first reply with one gets a warning. */
const makeVersionWarning = (url: string): (reply: Reply) => Effect.Effect<void> => {
  let hasWarned = false
  return ({ headers }) => {
    if (hasWarned || headers.get("x-amz-delete-marker") !== "true") return Effect.void
    hasWarned = true
    return Effect.logWarning(
      `${url} keeps the versions of deleted objects, so the backup never shrinks unless a lifecycle rule expires ` +
        "noncurrent versions and removes expired delete markers"
    )
  }
}

const makeBucket = ({ bucket, endpoint, prefix }: S3Address, signer: Signer, source: string): Bucket => {
  const url = `s3://${bucket}/${prefix}`.slice(0, -1)
  const refuse = (what: string, reply: Reply) => Effect.fail(refusalOf(`${what} in ${url}`, reply, source))
  const onKey = (key: string, request: Omit<S3Request, "target">): Effect.Effect<Reply, BucketFailed> =>
    Effect.andThen(
      checkKey(url, key),
      signer.request({ ...request, target: (prefix + key).split("/").map(escape).join("/") })
    )
  /** A 404 may also come from a missing bucket, or from a proxy. */
  const lacksKey = (reply: Reply): boolean => reply.status === 404 && codeOfReply(reply) === "NoSuchKey"

  const queryFor = (start: string): string => `?list-type=2&prefix=${escape(prefix + start)}`

  const list = Effect.fnUntraced(function*(start: string, after = ""): Effect.fn.Return<KeyPage, BucketFailed> {
    let place = after === "" ? "" : `&start-after=${escape(prefix + after)}`
    // A page may be empty, or have only the keys of others, and still have a successor.
    while (true) {
      const reply = yield* signer.request({ method: "GET", target: queryFor(start) + place })
      const xml = textOf(reply)
      if (reply.status !== 200 || !xml.includes("</ListBucketResult>")) return yield* refuse("list keys", reply)
      const keys = textsIn(xml, "Key").filter((key) => key.startsWith(prefix + start))
        .map((key) => key.slice(prefix.length)).filter((key) => key > after && isKey(key))
      const more = textIn(xml, "IsTruncated") === "true"
      if (keys.some((key, i) => i > 0 && key <= keys[i - 1]!)) {
        const message = `the server of ${url} does not list keys in order: use another one`
        return yield* new BucketFailed({ message, isTransient: false })
      }
      if (keys.length > 0 || !more) return { keys, more }
      const token = textIn(xml, "NextContinuationToken")
      if (token === undefined) return yield* refuse("list keys", reply)
      place = `&continuation-token=${escape(token)}`
    }
  })

  const warnOfVersions = makeVersionWarning(url)
  return {
    url,
    list,
    create: (key, body) =>
      Effect.flatMap(
        onKey(key, { method: "PUT", headers: findProvider(endpoint).ifAbsent, body }),
        (reply) =>
          reply.status === 412 || (reply.status === 200 && reply.headers.has("etag"))
            ? Effect.succeed(reply.status === 200)
            : refuse(`create ${key}`, reply)
      ),
    // An empty list tells the time, and needs no object to be readable.
    now: () =>
      Effect.flatMap(signer.request({ method: "GET", target: queryFor("time") }), (reply) => {
        if (reply.status !== 200) return refuse("list keys", reply)
        const at = Date.parse(reply.headers.get("date") ?? "")
        return Effect.succeed(Number.isNaN(at) ? null : at)
      }),
    // Without the right to list, S3 answers 403 for a missing key. That must not count as missing.
    read: (key) =>
      Effect.flatMap(onKey(key, { method: "GET" }), (reply) =>
        reply.status === 200 || lacksKey(reply)
          ? Effect.succeed(reply.status === 200 ? reply.body : null)
          : refuse(`read ${key}`, reply)),
    age: (key) =>
      Effect.flatMap(onKey(key, { method: "GET" }), (reply) =>
        reply.status === 200 || lacksKey(reply)
          ? Effect.succeed(reply.status === 200 ? readAge(reply) : null)
          : refuse(`read ${key}`, reply)),
    remove: (key) =>
      Effect.flatMap(
        onKey(key, { method: "DELETE" }),
        (reply) => reply.status < 300 || lacksKey(reply) ? warnOfVersions(reply) : refuse(`remove ${key}`, reply)
      )
  }
}

/** An operator's shell has neither the options nor the variables of the service. */
const describeVariables = ({ endpoint }: S3Address, region: string): string =>
  (endpoint === null ? "" : `AWS_ENDPOINT_URL_S3='${endpoint.href.replaceAll("'", "%27")}' `) +
  (region === defaultRegion ? "" : `AWS_REGION=${region} `)

export const s3Bucket = Effect.fnUntraced(function*(
  options: BucketOptions,
  around: Surroundings
): Effect.fn.Return<Bucket, InvalidRequest> {
  const address = yield* addressOf(options, around)
  const region = options.region ?? variableOf(around, "AWS_REGION", "AWS_DEFAULT_REGION") ?? defaultRegion
  if (!isRegion(region)) return yield* invalid("the backup's region (or AWS_REGION) must be a name such as eu-west-1")
  const source = yield* chooseSource(options.credentials, around, region)
  const bucket = makeBucket(address, new Signer(around, address, region, new Credentials(source)), source.name)
  return { ...bucket, commandPrefix: describeVariables(address, region) }
})
