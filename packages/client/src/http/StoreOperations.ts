/** The operations on entries, ranges and sessions. Keys go into the query, because proxies normalize paths. */
import {
  type AtRevision,
  type Consistency,
  type DeleteOptions,
  type DeleteRangeOptions,
  type DeleteRangeResult,
  type DeleteResult,
  type IdempotencyKey,
  InvalidRequest,
  isKey,
  type Key,
  keyRule,
  type LeaseOption,
  type ListOptions,
  type ListResult,
  type ReadEntry,
  type ReadOptions,
  Requests,
  type Revision,
  type SetOptions,
  type SetResult,
  type Txn,
  type TxnResult,
  type WriteOutcome
} from "@distkv/core/internal/contract"
import { Result, Schema } from "effect"
import { onlyReads } from "../calls/Kinds.ts"
import { toBase64 } from "../contract/Base64.ts"
import { idempotencyHeaders } from "../contract/Idempotency.ts"
import { toTxnResult, txnText, WholeTxnResultJson } from "../contract/TxnWire.ts"
import {
  DeleteJson,
  DeleteRangeJson,
  type EntryJson,
  LeaseText,
  ListJson,
  OutcomeJson,
  RevisionJson,
  RevisionText,
  SessionJson,
  SetJson,
  toEntry,
  toOutcome
} from "../contract/Wire.ts"
import {
  classifyWrite,
  decodeJson,
  jsonType,
  type Operation,
  type Query,
  refuse,
  type Reply,
  timed,
  withQuery
} from "./Operation.ts"

type Checked<A> = Operation<A> | InvalidRequest
type Once = IdempotencyKey | undefined

const decodeEntryHeaders = Schema.decodeUnknownResult(Schema.Struct({
  modRevision: RevisionText,
  createRevision: RevisionText,
  version: Schema.NumberFromString,
  lease: Schema.NullOr(LeaseText),
  ttl: Schema.NullOr(Schema.NumberFromString),
  expiresInMs: Schema.NullOr(Schema.NumberFromString),
  revision: RevisionText,
  consistency: Schema.Literals(["linearizable", "lease", "stale"])
}))

const decodeEntry = (key: Key, { body, headers }: Reply): Result.Result<ReadEntry, string> =>
  Result.mapBoth(
    decodeEntryHeaders({
      // A proxy that compresses the reply makes the tag weak.
      modRevision: headers.get("etag")?.replace(/^(?:W\/)?"([0-9]+)"$/, "$1"),
      createRevision: headers.get("distkv-create-revision"),
      version: headers.get("distkv-version"),
      lease: headers.get("distkv-lease"),
      ttl: headers.get("distkv-ttl"),
      expiresInMs: headers.get("distkv-expires-in"),
      revision: headers.get("distkv-revision"),
      consistency: headers.get("distkv-consistency")
    }),
    {
      onFailure: ({ message }) => message,
      onSuccess: ({ expiresInMs, lease, ttl, ...rest }) => {
        const entry = { key, value: body, leaseId: lease, ...rest }
        return ttl === null ? entry : { ...entry, ttl, ...(expiresInMs !== null && { expiresInMs }) }
      }
    }
  )

export const get = (key: string, options: ReadOptions & AtRevision = {}): Checked<ReadEntry> => {
  if (!isKey(key)) return refuse(keyRule)
  const { atRevision, consistency, minRevision } = options
  return {
    kind: "read",
    call: timed({ method: "GET", target: withQuery("/v1/kv", { key, consistency, minRevision, atRevision }) }),
    decode: (reply) => decodeEntry(key as Key, reply)
  }
}

/** Converts the previous entry of a result, if the node has sent it. */
const withPrevious = <A extends { readonly previous?: EntryJson | null }>({ previous, ...result }: A) =>
  previous === undefined ? result : { ...result, previous: previous === null ? null : toEntry(previous) }

const makeGuard = (options: Pick<DeleteOptions, "ifRevision">): Record<string, string> | InvalidRequest => {
  const ifRevision = Requests.checkIfRevision(options, 0)
  if (ifRevision === null || ifRevision instanceof InvalidRequest) return ifRevision ?? {}
  return ifRevision === 0 ? { "if-none-match": "*" } : { "if-match": `"${ifRevision}"` }
}

const decodeSet = decodeJson(SetJson)

export const set = (
  key: string,
  value: Uint8Array | string,
  options: SetOptions & LeaseOption = {},
  once: Once
): Checked<SetResult> => {
  if (!isKey(key)) return refuse(keyRule)
  if (typeof value === "string" && !value.isWellFormed()) return refuse("a text value must be a well-formed string")
  const guard = makeGuard(options)
  if (guard instanceof InvalidRequest) return guard
  const { keepLease, keepValue, lease, previous } = options
  const ttl = options.ttl === undefined ? undefined : Requests.ttlOf(options.ttl)
  if (ttl instanceof InvalidRequest) return ttl
  const query = { key, previous, ttl: ttl === undefined ? undefined : `${ttl}ms`, lease, keepLease, keepValue }
  const headers = { "content-type": "application/octet-stream", ...guard, ...idempotencyHeaders(once) }
  return {
    kind: classifyWrite(once),
    call: timed({ method: "PUT", target: withQuery("/v1/kv", query), headers, body: value }),
    decode: (reply) => Result.map(decodeSet(reply), withPrevious)
  }
}

const decodeDelete = decodeJson(DeleteJson)

export const remove = (
  key: string,
  { previous, ...options }: DeleteOptions = {},
  once: Once
): Checked<DeleteResult> => {
  if (!isKey(key)) return refuse(keyRule)
  if (options.ifRevision === 0) return refuse("the ifRevision of a delete must be at least 1")
  const guard = makeGuard(options)
  if (guard instanceof InvalidRequest) return guard
  const headers = { ...guard, ...idempotencyHeaders(once) }
  return {
    kind: classifyWrite(once),
    call: timed({ method: "DELETE", target: withQuery("/v1/kv", { key, previous }), headers }),
    decode: (reply) => Result.map(decodeDelete(reply), withPrevious)
  }
}

const encoder = new TextEncoder()
const decodeRevision = decodeJson(RevisionJson)

export const setMany = (
  given: ReadonlyArray<readonly [key: string, value: Uint8Array | string]>,
  once: Once
): Operation<{ readonly revision: Revision }> => {
  const entries = given.map(([key, value]) => ({
    key,
    value: toBase64(typeof value === "string" ? encoder.encode(value) : value)
  }))
  const headers = { ...jsonType, ...idempotencyHeaders(once) }
  return {
    kind: classifyWrite(once),
    call: timed({ method: "PUT", target: "/v1/kv", headers, body: JSON.stringify({ entries }) }),
    decode: decodeRevision
  }
}

const checkTexts = (query: Query): InvalidRequest | undefined => {
  const name = Object.entries(query).find(([, value]) => typeof value === "string" && !value.isWellFormed())?.[0]
  return name === undefined ? undefined : refuse(`${name} must be a well-formed string`)
}

const readConsistency = ({ headers }: Reply): Consistency => {
  const text = headers.get("distkv-consistency")
  return text === "stale" || text === "lease" ? text : "linearizable"
}

const decodeList = decodeJson(ListJson)

export const list = ({ timeout: _, ...query }: ListOptions & AtRevision = {}): Checked<ListResult> =>
  checkTexts(query) ?? {
    kind: "read",
    call: timed({ method: "GET", target: withQuery("/v1/kv", query) }),
    decode: (reply) =>
      Result.map(
        decodeList(reply),
        (page) => ({ ...page, consistency: readConsistency(reply), entries: page.entries.map(toEntry) })
      )
  }

const decodeDeleteRange = decodeJson(DeleteRangeJson)

export const deleteRange = (
  { idempotencyKey: _, timeout: __, ...query }: DeleteRangeOptions = {},
  once: Once
): Checked<DeleteRangeResult> =>
  checkTexts(query) ?? {
    kind: classifyWrite(once),
    call: timed({ method: "DELETE", target: withQuery("/v1/kv", query), headers: idempotencyHeaders(once) }),
    decode: decodeDeleteRange
  }

const decodeTxn = decodeJson(WholeTxnResultJson)

export const txn = (given: Txn, once: Once): Operation<TxnResult> => ({
  kind: onlyReads(given) ? "read" : classifyWrite(once),
  call: timed({
    method: "POST",
    target: "/v1/txn",
    headers: { ...jsonType, ...idempotencyHeaders(once) },
    body: txnText(given)
  }),
  decode: (reply) => Result.map(decodeTxn(reply), toTxnResult)
})

/** An unused session only takes up a place, so opening one can be repeated. */
export const openSession: Operation<{ readonly session: string }> = {
  kind: "keyed",
  call: timed({ method: "POST", target: "/v1/sessions" }),
  decode: decodeJson(SessionJson)
}

const decodeOutcome = decodeJson(OutcomeJson)

export const outcome = (session: string, sequence: number | string): Operation<WriteOutcome> => ({
  kind: "keyed",
  call: timed({ method: "GET", target: withQuery("/v1/cluster/outcome", { session, sequence }) }),
  decode: (reply) => Result.map(decodeOutcome(reply), toOutcome)
})
