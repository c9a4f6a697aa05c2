/** Parses requests for single entries into calls of the service. */
import { idempotencyHeader, parseIdempotencyKey } from "@distkv/client/internal"
import {
  type AtRevision,
  type DeleteOptions,
  InvalidRequest,
  type LeaseOption,
  type ReadOptions,
  type SetOptions
} from "@distkv/core"
import { SettingText } from "@distkv/core/internal"
import { Result } from "effect"
import type { IncomingHttpHeaders } from "node:http"
import { wantsJson } from "../protocol/Negotiation.ts"
import { booleanOf, checkNames, consistencyOf, integerOf, timeoutOf } from "../protocol/Parameters.ts"
import { type Condition, isPresence, parseTags, revisionOf, type Tags } from "../protocol/Preconditions.ts"
import type { Query } from "../protocol/RequestTarget.ts"

/** A read. If `ifNoneMatch` matches, the status is 304. With `json`, the answer is the entry instead of its bytes. */
export interface GetRequest {
  readonly _tag: "Get"
  readonly key: string
  readonly options: ReadOptions & AtRevision
  readonly ifMatch: Tags | undefined
  readonly ifNoneMatch: Tags | undefined
  readonly json: boolean
}

/** A write of the body. `condition` is set only if `ifRevision` cannot express the preconditions. */
export interface PutRequest {
  readonly _tag: "Put"
  readonly key: string
  readonly options: SetOptions & LeaseOption
  readonly condition: Condition | undefined
}

/** A delete, with conditions like those of `PutRequest`. */
export interface DeleteRequest {
  readonly _tag: "Delete"
  readonly key: string
  readonly options: DeleteOptions
  readonly condition: Condition | undefined
}

export type EntryRequest = GetRequest | PutRequest | DeleteRequest

type Parsed<A> = Result.Result<A, InvalidRequest>

const invalid = (message: string) => Result.fail(new InvalidRequest({ message }))

const names = {
  Get: new Set(["key", "consistency", "minRevision", "atRevision", "timeout"]),
  Put: new Set(["key", "previous", "timeout", "ttl", "lease", "keepLease", "keepValue"]),
  Delete: new Set(["key", "previous", "timeout"])
}

const inPath = {
  Get: new Set(["consistency", "minRevision", "atRevision", "timeout"]),
  Put: new Set(["previous", "timeout", "ttl", "lease", "keepLease", "keepValue"]),
  Delete: new Set(["previous", "timeout"])
}

/** Parses a request. `keyInPath` is false if the key is in the query. */
export const parseEntryRequest = (
  method: "GET" | "HEAD" | "PUT" | "DELETE",
  key: string,
  query: Query,
  headers: IncomingHttpHeaders,
  keyInPath: boolean
): Parsed<EntryRequest> => {
  const allowed = keyInPath ? inPath : names
  switch (method) {
    case "GET":
    case "HEAD":
      return Result.flatMap(checkNames(query, allowed.Get), () => parseGet(key, query, headers))
    case "PUT":
      return Result.flatMap(checkNames(query, allowed.Put), () => parsePut(key, query, headers))
    case "DELETE":
      return Result.flatMap(checkNames(query, allowed.Delete), () => parseDelete(key, query, headers))
  }
}

/** Parses the preconditions. Each header is `*` or a list of tags. */
const parseCondition = (headers: IncomingHttpHeaders): Parsed<Condition> => {
  const ifMatch = parseTags(headers["if-match"], "If-Match")
  if (Result.isFailure(ifMatch)) return Result.fail(ifMatch.failure)
  const ifNoneMatch = parseTags(headers["if-none-match"], "If-None-Match")
  if (Result.isFailure(ifNoneMatch)) return Result.fail(ifNoneMatch.failure)
  return Result.succeed({ ifMatch: ifMatch.success, ifNoneMatch: ifNoneMatch.success })
}

const parseGet = (key: string, query: Query, headers: IncomingHttpHeaders): Parsed<GetRequest> => {
  const condition = parseCondition(headers)
  if (Result.isFailure(condition)) return Result.fail(condition.failure)
  const consistency = consistencyOf(query)
  if (Result.isFailure(consistency)) return Result.fail(consistency.failure)
  const minRevision = integerOf(query, "minRevision")
  if (Result.isFailure(minRevision)) return Result.fail(minRevision.failure)
  const atRevision = integerOf(query, "atRevision")
  if (Result.isFailure(atRevision)) return Result.fail(atRevision.failure)
  const timeout = timeoutOf(query)
  if (Result.isFailure(timeout)) return Result.fail(timeout.failure)
  const options = { consistency: consistency.success, minRevision: minRevision.success, timeout: timeout.success }
  return Result.succeed({
    _tag: "Get",
    key,
    options: atRevision.success === undefined ? options : { ...options, atRevision: atRevision.success },
    ifMatch: condition.success.ifMatch,
    ifNoneMatch: condition.success.ifNoneMatch,
    json: wantsJson(headers.accept)
  })
}

const unconditional: Condition = { ifMatch: undefined, ifNoneMatch: undefined }

/** Like `parseCondition`, but allocates nothing for a write without preconditions. */
const parseGuard = (headers: IncomingHttpHeaders): Parsed<Condition> =>
  headers["if-match"] === undefined && headers["if-none-match"] === undefined
    ? Result.succeed(unconditional)
    : parseCondition(headers)

/** Such a precondition takes a read and several attempts to write, which cannot share one idempotency key. */
const notOnce = "with Idempotency-Key, a precondition must name a single revision, like If-Match with one tag"

type Attached = Pick<SetOptions & LeaseOption, "ttl" | "lease" | "keepLease" | "keepValue">

const attachNames = ["ttl", "lease", "keepLease", "keepValue"]
const unattached: Parsed<Attached> = Result.succeed({})

/** What the key is attached to. */
const parseAttached = (query: Query): Parsed<Attached> => {
  const ttlText = query.get("ttl")
  const ttl = ttlText === undefined ? undefined : SettingText.duration.parse(ttlText)
  if (ttlText !== undefined && ttl === undefined) return invalid("ttl must be a duration like 500ms, 30s or 1h")
  const lease = integerOf(query, "lease")
  if (Result.isFailure(lease)) return Result.fail(lease.failure)
  const keepLease = booleanOf(query, "keepLease")
  if (Result.isFailure(keepLease)) return Result.fail(keepLease.failure)
  return Result.map(booleanOf(query, "keepValue"), (keepValue) => ({
    ...(ttl !== undefined && { ttl }),
    ...(lease.success !== undefined && { lease: lease.success }),
    ...(keepLease.success !== undefined && { keepLease: keepLease.success }),
    ...(keepValue !== undefined && { keepValue })
  }))
}

const parsePut = (key: string, query: Query, headers: IncomingHttpHeaders): Parsed<PutRequest> => {
  const parsed = parseGuard(headers)
  if (Result.isFailure(parsed)) return Result.fail(parsed.failure)
  const condition = parsed.success
  if (condition.ifMatch !== undefined && condition.ifNoneMatch === "any") {
    return invalid("If-Match and If-None-Match: * cannot be used together")
  }
  if (headers["content-range"] !== undefined) return invalid("Content-Range is not supported: send the whole value")
  const previous = booleanOf(query, "previous")
  if (Result.isFailure(previous)) return Result.fail(previous.failure)
  const timeout = timeoutOf(query)
  if (Result.isFailure(timeout)) return Result.fail(timeout.failure)
  const idempotencyKey = parseIdempotencyKey(headers[idempotencyHeader])
  if (Result.isFailure(idempotencyKey)) return Result.fail(idempotencyKey.failure)
  const ifRevision = revisionOf(condition)
  const isOpen = condition !== unconditional && ifRevision === undefined
  if (isOpen && idempotencyKey.success !== undefined) return invalid(notOnce)
  const options = {
    ...ifRevision !== undefined && { ifRevision },
    previous: previous.success,
    timeout: timeout.success,
    idempotencyKey: idempotencyKey.success
  }
  const attached = attachNames.some((name) => query.has(name)) ? parseAttached(query) : unattached
  if (Result.isFailure(attached)) return Result.fail(attached.failure)
  return Result.succeed({
    _tag: "Put",
    key,
    options: attached === unattached ? options : { ...options, ...attached.success },
    condition: isOpen ? condition : undefined
  })
}

const parseDelete = (key: string, query: Query, headers: IncomingHttpHeaders): Parsed<DeleteRequest> => {
  const parsed = parseGuard(headers)
  if (Result.isFailure(parsed)) return Result.fail(parsed.failure)
  const condition = parsed.success
  const previous = booleanOf(query, "previous")
  if (Result.isFailure(previous)) return Result.fail(previous.failure)
  const timeout = timeoutOf(query)
  if (Result.isFailure(timeout)) return Result.fail(timeout.failure)
  const idempotencyKey = parseIdempotencyKey(headers[idempotencyHeader])
  if (Result.isFailure(idempotencyKey)) return Result.fail(idempotencyKey.failure)
  const revision = revisionOf(condition)
  // Deleting an absent key changes nothing, so the store has no condition for it.
  const ifRevision = revision === 0 ? undefined : revision
  const isOpen = condition !== unconditional && ifRevision === undefined
  if (isOpen && !isPresence(condition) && idempotencyKey.success !== undefined) return invalid(notOnce)
  const options = {
    ...ifRevision !== undefined && { ifRevision },
    timeout: timeout.success,
    idempotencyKey: idempotencyKey.success
  }
  return Result.succeed({
    _tag: "Delete",
    key,
    options: previous.success === undefined ? options : { ...options, previous: previous.success },
    condition: isOpen ? condition : undefined
  })
}
