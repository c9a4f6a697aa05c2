/** A client of the HTTP interface. Its calls have the same options and results as those of `DistKv`. */
import {
  type AddMember,
  type AtRevision,
  type CallOptions,
  type ChangeOptions,
  type Compacted,
  type Consistency,
  type DeleteOptions,
  type DeleteRangeOptions,
  type DeleteRangeResult,
  type DeleteResult,
  type DistKvError,
  type Guards,
  type IfLeased,
  type IfPast,
  InvalidRequest,
  isKey,
  type Key,
  keyRule,
  type LeaseNotFound,
  type LeaseOption,
  type ListOptions,
  type ListResult,
  type Ops,
  type ReadEntry,
  type ReadOptions,
  Requests,
  type Revision,
  type SetOptions,
  type SetResult,
  type Txn,
  type TxnResult,
  type WriteOptions,
  type WriteOutcome
} from "@distkv/core/internal/contract"
import { Context, Effect, Layer, Schema } from "effect"
import { clusterCalls } from "./ClusterCalls.ts"
import type { ClientOptions } from "./connections/ClientOptions.ts"
import { idempotencyHeaders } from "./contract/Idempotency.ts"
import {
  type ClusterJson,
  DeleteJson,
  DeleteRangeJson,
  type EntryJson,
  LeaseText,
  ListJson,
  type MemberChangedJson,
  OutcomeJson,
  RevisionText,
  SessionJson,
  SetJson,
  toEntry,
  toOutcome,
  type TransferredJson
} from "./contract/Wire.ts"
import { type Endpoints, fromOptions, type Unreachable } from "./Endpoints.ts"
import { leaseCalls, type LeaseClient } from "./LeaseCalls.ts"
import { decodeBody, kindOf, type Query, unreadable, withQuery } from "./Replies.ts"
import { tokenCalls, type TokenClient } from "./TokenCalls.ts"
import { txnOver } from "./TxnCalls.ts"

/** The errors of calls over HTTP: the node's own error, or `Unreachable` if no node could be reached. */
export type ClientError = DistKvError | Unreachable

// The key names the package that exported this class first. A copy of that version then finds the same service.
/** The service of a client: the calls of the HTTP interface, with failover between endpoints. */
export class DistKvClient extends Context.Service<DistKvClient, {
  readonly get: <At extends number | undefined = undefined>(
    key: string,
    options?: ReadOptions & AtRevision<At>
  ) => Effect.Effect<ReadEntry, ClientError | IfPast<At>>
  readonly set: <Id extends number | undefined = undefined>(
    key: string,
    value: Uint8Array | string,
    options?: SetOptions & LeaseOption<Id>
  ) => Effect.Effect<SetResult, ClientError | IfLeased<Id>>
  readonly delete: (key: string, options?: DeleteOptions) => Effect.Effect<DeleteResult, ClientError>
  readonly list: <At extends number | undefined = undefined>(
    options?: ListOptions & AtRevision<At>
  ) => Effect.Effect<ListResult, ClientError | IfPast<At>>
  readonly deleteRange: (options: DeleteRangeOptions) => Effect.Effect<DeleteRangeResult, ClientError>
  readonly txn: <
    const If extends Guards = readonly [],
    const Then extends Ops = readonly [],
    const Else extends Ops = readonly []
  >(
    txn: Txn<If, Then, Else>,
    options?: WriteOptions
  ) => Effect.Effect<TxnResult<If, Then, Else>, ClientError | Compacted | LeaseNotFound>
  /**
   * Opens a session. Writes with an idempotency key of a session are retried, at other endpoints too, if their reply is
   * lost.
   */
  readonly openSession: (options?: CallOptions) => Effect.Effect<{ readonly session: string }, ClientError>
  readonly outcome: (
    session: string,
    sequence: number | string,
    options?: CallOptions
  ) => Effect.Effect<WriteOutcome, ClientError>
  readonly compact: (
    revision: number,
    options?: CallOptions
  ) => Effect.Effect<{ readonly compactRevision: Revision }, ClientError | Compacted>
  readonly leases: LeaseClient
  readonly tokens: TokenClient
  /** The cluster as the answering node sees it. Works without a quorum. */
  readonly cluster: (options?: CallOptions) => Effect.Effect<ClusterJson, ClientError>
  readonly addMember: (member: AddMember, options?: CallOptions) => Effect.Effect<MemberChangedJson, ClientError>
  readonly removeMember: (id: string, options?: ChangeOptions) => Effect.Effect<void, ClientError>
  readonly promoteMember: (id: string, options?: ChangeOptions) => Effect.Effect<MemberChangedJson, ClientError>
  readonly demoteMember: (id: string, options?: ChangeOptions) => Effect.Effect<MemberChangedJson, ClientError>
  readonly updateAddress: (
    id: string,
    address: string,
    options?: CallOptions
  ) => Effect.Effect<MemberChangedJson, ClientError>
  readonly transfer: (
    to?: string,
    options?: CallOptions
  ) => Effect.Effect<typeof TransferredJson.Type, ClientError>
}>()("@distkv/server/DistKvClient") {
  /** A client of these endpoints. Fails if one of them is not a URL or `HOST:PORT`. */
  static readonly make = (options: ClientOptions): Effect.Effect<typeof DistKvClient.Service, InvalidRequest> =>
    Effect.map(Effect.suspend(() => Effect.fromResult(fromOptions(options))), overHttp)

  static readonly layer = (options: ClientOptions): Layer.Layer<DistKvClient, InvalidRequest> =>
    Layer.effect(DistKvClient, DistKvClient.make(options))
}

/** HTTP clients resolve `.` and `..` in paths, so these two keys are sent in the query. */
const entryTarget = (key: string, query: Query): string =>
  key === "." || key === ".."
    ? withQuery("/v1/kv", { key, ...query })
    : withQuery(`/v1/kv/${encodeURIComponent(key)}`, query)

const checkKey = (key: string): Effect.Effect<Key, InvalidRequest> =>
  isKey(key)
    ? Effect.succeed(key as Key)
    : Effect.fail(new InvalidRequest({ message: keyRule }))

const checkTexts = (query: Query): Effect.Effect<void, InvalidRequest> => {
  for (const [name, value] of Object.entries(query)) {
    if (typeof value === "string" && !value.isWellFormed()) {
      return Effect.fail(new InvalidRequest({ message: `${name} must be a well-formed string` }))
    }
  }
  return Effect.void
}

const EntryHeaders = Schema.Struct({
  modRevision: RevisionText,
  createRevision: RevisionText,
  version: Schema.NumberFromString,
  lease: Schema.NullOr(LeaseText),
  ttl: Schema.NullOr(Schema.NumberFromString),
  expiresInMs: Schema.NullOr(Schema.NumberFromString),
  revision: RevisionText,
  consistency: Schema.Literals(["linearizable", "lease", "stale"])
})

const decodeEntryHeaders = (headers: Headers) =>
  Schema.decodeUnknownEffect(EntryHeaders)({
    // A proxy that compresses the reply makes the tag weak.
    modRevision: headers.get("etag")?.replace(/^(?:W\/)?"([0-9]+)"$/, "$1"),
    createRevision: headers.get("distkv-create-revision"),
    version: headers.get("distkv-version"),
    lease: headers.get("distkv-lease"),
    ttl: headers.get("distkv-ttl"),
    expiresInMs: headers.get("distkv-expires-in"),
    revision: headers.get("distkv-revision"),
    consistency: headers.get("distkv-consistency")
  }).pipe(Effect.mapError((issue) => unreadable("read", issue.message)))

const consistencyOf = (headers: Headers): Consistency => {
  const text = headers.get("distkv-consistency")
  return text === "stale" || text === "lease" ? text : "linearizable"
}

/** The calls over these endpoints. */
export const overHttp = (endpoints: Endpoints): typeof DistKvClient.Service =>
  // Nodes answer with `Compacted` only if `atRevision` is set.
  DistKvClient.of(
    {
      ...entryCalls(endpoints),
      ...rangeCalls(endpoints),
      txn: txnOver(endpoints),
      ...sessionCalls(endpoints),
      tokens: tokenCalls(endpoints),
      leases: leaseCalls(endpoints),
      ...clusterCalls(endpoints)
    } as typeof DistKvClient.Service
  )

const entryCalls = (endpoints: Endpoints) => ({
  get: Effect.fnUntraced(function*(text: string, options: ReadOptions & AtRevision = {}) {
    const key = yield* checkKey(text)
    const { atRevision, consistency, minRevision } = options
    const reply = yield* endpoints.ask("read", options.timeout, (ms) => ({
      method: "GET",
      target: entryTarget(key, { consistency, minRevision, atRevision, timeout: `${ms}ms` })
    }))
    const fields = yield* decodeEntryHeaders(reply.headers)
    const { expiresInMs, lease, ttl, ...rest } = fields
    const entry = { key, value: reply.body, leaseId: lease, ...rest }
    return ttl === null ? entry : { ...entry, ttl, ...(expiresInMs !== null && { expiresInMs }) }
  }),
  set: Effect.fnUntraced(function*(text: string, value: Uint8Array | string, options: SetOptions & LeaseOption = {}) {
    const key = yield* checkKey(text)
    if (typeof value === "string" && !value.isWellFormed()) {
      return yield* new InvalidRequest({ message: "a text value must be a well-formed string" })
    }
    const guard = yield* guardHeaders(options.ifRevision)
    const { keepLease, keepValue, lease, previous: wanted } = options
    const ttl = options.ttl === undefined ? undefined : Requests.ttlOf(options.ttl)
    if (ttl instanceof InvalidRequest) return yield* ttl
    const attached = { ttl: ttl === undefined ? undefined : `${ttl}ms`, lease, keepLease, keepValue }
    const reply = yield* endpoints.ask(kindOf(options.idempotencyKey), options.timeout, (ms) => ({
      method: "PUT",
      target: entryTarget(key, { previous: wanted, ...attached, timeout: `${ms}ms` }),
      headers: { "content-type": "application/octet-stream", ...guard, ...idempotencyHeaders(options.idempotencyKey) },
      body: value
    }))
    const { previous, ...rest } = yield* decodeBody("write", SetJson, reply)
    return withPrevious(rest, previous)
  }),
  delete: Effect.fnUntraced(function*(text: string, options: DeleteOptions = {}) {
    const key = yield* checkKey(text)
    if (options.ifRevision === 0) {
      return yield* new InvalidRequest({ message: "the ifRevision of a delete must be at least 1" })
    }
    const guard = yield* guardHeaders(options.ifRevision)
    const reply = yield* endpoints.ask(kindOf(options.idempotencyKey), options.timeout, (ms) => ({
      method: "DELETE",
      target: entryTarget(key, { previous: options.previous, timeout: `${ms}ms` }),
      headers: { ...guard, ...idempotencyHeaders(options.idempotencyKey) }
    }))
    const { previous, ...rest } = yield* decodeBody("write", DeleteJson, reply)
    return withPrevious(rest, previous)
  })
})

/** Adds the previous entry to a result if the node has sent it. */
const withPrevious = <A extends object>(result: A, previous: EntryJson | null | undefined) =>
  previous === undefined ? result : { ...result, previous: previous === null ? null : toEntry(previous) }

const guardHeaders = (ifRevision: number | undefined): Effect.Effect<Record<string, string>, InvalidRequest> => {
  if (ifRevision === undefined) return Effect.succeed({})
  if (!Number.isSafeInteger(ifRevision) || ifRevision < 0) {
    return Effect.fail(new InvalidRequest({ message: "ifRevision must be a whole number of at least 0" }))
  }
  return Effect.succeed(ifRevision === 0 ? { "if-none-match": "*" } : { "if-match": `"${ifRevision}"` })
}

const rangeCalls = (endpoints: Endpoints) => ({
  list: Effect.fnUntraced(function*(options: ListOptions & AtRevision = {}) {
    const { timeout, ...query } = options
    yield* checkTexts(query)
    const reply = yield* endpoints.ask("read", timeout, (ms) => ({
      method: "GET",
      target: withQuery("/v1/kv", { ...query, timeout: `${ms}ms` })
    }))
    const page = yield* decodeBody("read", ListJson, reply)
    return {
      revision: page.revision,
      more: page.more,
      consistency: consistencyOf(reply.headers),
      entries: page.entries.map(toEntry),
      ...(page.count === undefined ? {} : { count: page.count })
    }
  }),
  deleteRange: Effect.fnUntraced(function*(options: DeleteRangeOptions) {
    const { idempotencyKey, timeout, ...query } = options
    yield* checkTexts(query)
    const reply = yield* endpoints.ask(kindOf(idempotencyKey), timeout, (ms) => ({
      method: "DELETE",
      target: withQuery("/v1/kv", { ...query, timeout: `${ms}ms` }),
      headers: idempotencyHeaders(idempotencyKey)
    }))
    return yield* decodeBody("write", DeleteRangeJson, reply)
  })
})

const sessionCalls = (endpoints: Endpoints) => ({
  openSession: Effect.fnUntraced(function*(options: CallOptions = {}) {
    // An unused session only takes up a place, so opening one can be repeated.
    const reply = yield* endpoints.ask("keyed", options.timeout, (ms) => ({
      method: "POST",
      target: withQuery("/v1/sessions", { timeout: `${ms}ms` })
    }))
    return yield* decodeBody("write", SessionJson, reply)
  }),
  outcome: Effect.fnUntraced(function*(session: string, sequence: number | string, options: CallOptions = {}) {
    const reply = yield* endpoints.ask("keyed", options.timeout, (ms) => ({
      method: "GET",
      target: withQuery("/v1/cluster/outcome", { session, sequence, timeout: `${ms}ms` })
    }))
    return toOutcome(yield* decodeBody("write", OutcomeJson, reply))
  })
})
