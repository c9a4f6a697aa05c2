/** One request to S3 or to a source of credentials. */
import { BucketFailed, describeThrown, isError } from "@distkv/core/internal"
import { Effect } from "effect"

/** What the process offers. Tests replace it. */
export interface Surroundings {
  readonly variables: Readonly<Record<string, string | undefined>>
  readonly fetch: (url: string, init: RequestInit) => Promise<Response>
}

export interface Reply {
  readonly status: number
  readonly headers: Headers
  readonly body: Uint8Array
}

/** The first of these variables that is set and not empty. */
export const variableOf = ({ variables }: Surroundings, ...names: ReadonlyArray<string>): string | undefined =>
  names.map((name) => variables[name]?.trim()).find((value) => value !== undefined && value !== "")

/** `fetch` says only "fetch failed", and has the reason in its cause. */
const findRootCause = (thrown: unknown): unknown => {
  if (!isError(thrown)) return thrown
  if (thrown.cause !== undefined) return findRootCause(thrown.cause)
  return "errors" in thrown && Array.isArray(thrown.errors) ? findRootCause(thrown.errors[0]) : thrown
}

/** OpenSSL's codes for a certificate that no known authority has signed. */
const unknownAuthority = /SELF_SIGNED_CERT|^UNABLE_TO_(GET_ISSUER_CERT|VERIFY_LEAF_SIGNATURE)/

/** True if `fetch` has thrown this for such a certificate. The request was then not sent. */
export const isUntrusted = (thrown: unknown): boolean => {
  const cause = findRootCause(thrown)
  return isError(cause) && "code" in cause && unknownAuthority.test(String(cause.code))
}

const describeFailure = (url: URL, thrown: unknown): BucketFailed => {
  const cause = findRootCause(thrown)
  const reason = isError(cause) ? cause.message : describeThrown(cause)
  if (!isUntrusted(thrown)) {
    return new BucketFailed({ message: `no answer from ${url.origin} (${reason})`, isTransient: true })
  }
  const message = `the certificate of ${url.origin} is not trusted (${reason}): set AWS_CA_BUNDLE to the PEM file of ` +
    "its certificate authority"
  return new BucketFailed({ message, isTransient: false })
}

/** Follows no redirect, which would carry credentials elsewhere. An interruption aborts the request. */
export const send = (surroundings: Surroundings, url: URL, init: RequestInit): Effect.Effect<Reply, BucketFailed> =>
  Effect.tryPromise({
    try: async (signal) => {
      const response = await surroundings.fetch(url.href, { ...init, redirect: "manual", signal })
      return { status: response.status, headers: response.headers, body: new Uint8Array(await response.arrayBuffer()) }
    },
    catch: (cause) => describeFailure(url, cause)
  })

export const textOf = (reply: Reply): string => new TextDecoder().decode(reply.body)

/** True for the statuses with which a server asks to try again. */
export const isPassing = (status: number): boolean =>
  (status >= 500 && status !== 501) || status === 408 || status === 429

/** True if a header can carry the text. The error for any other would print it. */
export const fitsHeader = (text: unknown): text is string => typeof text === "string" && /^[ -~]+$/.test(text)
