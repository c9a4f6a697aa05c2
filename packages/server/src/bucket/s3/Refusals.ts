/** What S3's errors mean for an operator. */
import { BucketFailed } from "@distkv/core/internal"
import { isPassing, type Reply, textOf } from "./Http.ts"
import { errorCodeIn, textIn } from "./Xml.ts"

export const codeOfReply = (reply: Reply): string | undefined =>
  reply.status < 300 ? undefined : errorCodeIn(textOf(reply))

const expiredCodes: ReadonlySet<string | undefined> = new Set(["ExpiredToken", "TokenRefreshRequired"])
const wrongKeyCodes: ReadonlySet<string | undefined> = new Set([
  "InvalidAccessKeyId",
  "InvalidToken",
  "InvalidTokenId",
  "SignatureDoesNotMatch"
])

/** Statuses below 500 that ask for another attempt. The first two are a 409: two requests for one key have met. */
const passingCodes: ReadonlySet<string | undefined> = new Set([
  "ConditionalRequestConflict",
  "OperationAborted",
  "BadDigest",
  "IncompleteBody",
  "KMS.ThrottlingException",
  "RequestTimeout",
  "XAmzContentSHA256Mismatch"
])

export const refusesCredentials = (reply: Reply): boolean => {
  const code = codeOfReply(reply)
  return expiredCodes.has(code) || wrongKeyCodes.has(code) || reply.status === 401
}

/** Null if another attempt may succeed. */
const remedyFor = (reply: Reply, source: string): string | null => {
  const { status } = reply
  const code = codeOfReply(reply)
  if (isPassing(status) || passingCodes.has(code) || status === 409 || status === 307) return null
  if (code === "NoSuchBucket") return "create the bucket, or correct its name or the endpoint"
  if (expiredCodes.has(code)) return `the credentials from ${source} have expired, so renew them`
  if (refusesCredentials(reply)) return `correct the credentials from ${source}`
  if (code === "RequestTimeTooSkewed") return "set this machine's clock"
  if (code?.startsWith("KMS.") === true || /\bkms:|\bKMS key/.test(textIn(textOf(reply), "Message") ?? "")) {
    return `check that the bucket's KMS key is enabled, and allow the credentials from ${source} kms:GenerateDataKey ` +
      "and kms:Decrypt on it"
  }
  if (status === 403) {
    return `check the credentials from ${source}, and allow them s3:ListBucket on the bucket, and s3:GetObject, ` +
      "s3:PutObject and s3:DeleteObject on its prefix; an encrypted bucket also needs the rights to its key"
  }
  if (status === 501) return "use a server that has conditional writes (If-None-Match) and ListObjectsV2"
  return "check that the endpoint is that of an S3 server, and that the region is the bucket's"
}

/** `what` is the request, such as `read chain/1 in s3://shop/kv`; `source` names the credentials. */
export const refusalOf = (what: string, reply: Reply, source: string): BucketFailed => {
  const code = codeOfReply(reply)
  const remedy = remedyFor(reply, source)
  const answer = `could not ${what} (${reply.status}${code === undefined ? "" : ` ${code}`})`
  return new BucketFailed({ message: remedy === null ? answer : `${answer}: ${remedy}`, isTransient: remedy === null })
}
