/** The JSON of transactions. Values are base64; revisions are decimal strings, and numbers are accepted too. */
import {
  type Comparison,
  type Entry,
  findClaim,
  findIndexRequest,
  findIndexStatuses,
  type Guard,
  type IncrementOp,
  IndexRequest,
  IndexStatus,
  InvalidRequest,
  JobClaim,
  Key,
  maxWideTxnOperations,
  millisOf,
  type Op,
  Revision,
  type SetOp,
  type Txn,
  type TxnResponse,
  type TxnResult
} from "@distkv/core/internal/contract"
import { Predicate, Result, Schema } from "effect"
import { toBase64 } from "./Base64.ts"
import { parseJson } from "./JsonScan.ts"
import { LeaseInput, TtlInput } from "./LeaseWire.ts"
import { decodePlainTxn } from "./PlainTxn.ts"
import { EntryJson, entryText, RevisionText, toEntry } from "./Wire.ts"

const ComparisonText = Schema.Literals(["=", "!=", "<", ">"] satisfies ReadonlyArray<Comparison>)
const Position = Schema.Union([RevisionText, Revision])
const limit = Schema.optionalKey(Schema.Union([Schema.Int, RevisionText]))
const flag = Schema.optionalKey(Schema.Boolean)
const text = Schema.optionalKey(Schema.String)

const range = { prefix: text, from: text, to: text, all: Schema.optionalKey(Schema.Literal(true)) }

const GuardJson = Schema.Union([
  // First, so that its flaw is the one reported. It is tried only for its own target.
  Schema.Struct({
    key: Key,
    target: Schema.Literal("value"),
    op: ComparisonText,
    operand: Schema.Uint8ArrayFromBase64
  }),
  Schema.Struct({
    key: Key,
    target: Schema.Literals(["modRevision", "createRevision", "version", "lease"]),
    op: ComparisonText,
    operand: Position
  }),
  Schema.Struct({ empty: Schema.Struct(range) })
])

export const IncrementJson = Schema.Struct({ by: Schema.optionalKey(Schema.Int), window: Schema.optionalKey(TtlInput) })

const OpJson = Schema.Union([
  Schema.Struct({
    set: Schema.Struct({
      key: Key,
      value: Schema.Uint8ArrayFromBase64,
      previous: flag,
      ttl: Schema.optionalKey(TtlInput),
      lease: Schema.optionalKey(LeaseInput),
      keepLease: flag,
      keepValue: flag,
      increment: Schema.optionalKey(IncrementJson)
    })
  }),
  Schema.Struct({ delete: Schema.Struct({ key: Key, previous: flag }) }),
  Schema.Struct({ deleteRange: Schema.Struct({ ...range, limit }) }),
  Schema.Struct({ get: Schema.Struct({ key: Key, atRevision: Schema.optionalKey(Position) }) }),
  Schema.Struct({
    list: Schema.Struct({
      prefix: text,
      from: text,
      to: text,
      after: text,
      limit,
      keysOnly: flag,
      reverse: flag,
      count: flag,
      atRevision: Schema.optionalKey(Position)
    })
  })
])

/** A transaction: guards, the operations if all of them hold, and those if one does not. */
export const TxnJson = Schema.Struct({
  if: Schema.optionalKey(Schema.Array(GuardJson)),
  then: Schema.optionalKey(Schema.Array(OpJson)),
  else: Schema.optionalKey(Schema.Array(OpJson)),
  grant: Schema.optionalKey(Schema.Struct({ id: LeaseInput, ttl: TtlInput }))
})

const UnchangedJson = Schema.Struct({
  unchanged: Schema.Struct({ from: Schema.String, to: text }),
  revision: Position,
  count: Schema.Int
})

/** Only our own code sends the further fields and the guard for an unchanged range, so the API does not list them. */
const WholeTxnJson = Schema.Struct({
  ...TxnJson.fields,
  if: Schema.optionalKey(Schema.Array(Schema.Union([...GuardJson.members, UnchangedJson]))),
  claim: Schema.optionalKey(JobClaim),
  index: Schema.optionalKey(IndexRequest)
})

const decode = Schema.decodeUnknownResult(WholeTxnJson, { onExcessProperty: "error" })

/**
 * The first flaw and its place. A guard or an operation has a flaw for each kind that it is not, so the deepest place
 * belongs to the kind that was meant.
 */
const flawIn = (message: string): string => {
  const flaws = Array.from(message.matchAll(/^(.+)(?:\n *at (.*))?/gm), ([, flaw = "", place]) => ({
    said: `${flaw.trim()}${place === undefined ? "" : ` at ${place.trim()}`}`,
    depth: place?.split("][").length ?? 0
  }))
  return flaws.toSorted((a, b) => b.depth - a.depth)[0]?.said ?? message
}

const refuse = (flaw: string): InvalidRequest => new InvalidRequest({ message: `not a transaction: ${flaw}` })

/** Checks the counts first, because the Schema would decode every element. */
const decodeTxn = (json: unknown): Result.Result<Txn, InvalidRequest> => {
  for (const name of ["if", "then", "else"]) {
    const parts = Predicate.hasProperty(json, name) ? json[name] : undefined
    if (Array.isArray(parts) && parts.length > maxWideTxnOperations) {
      const count = `${parts.length} ${name === "if" ? "guards" : "operations"}`
      return Result.fail(
        refuse(`${name} has ${count}, and the limit is ${maxWideTxnOperations}: use fewer, or several txns`)
      )
    }
  }
  const plain = decodePlainTxn(json)
  return plain !== null
    ? Result.succeed(plain)
    : Result.mapBoth(decode(json), {
      onSuccess: (txn) => txn as Txn,
      onFailure: ({ message }) => refuse(flawIn(message))
    })
}

/** Decodes a transaction. An error names the first flaw and its place. */
export const parseTxn = (text: string): Result.Result<Txn, InvalidRequest> => {
  const json = parseJson(text)
  return Result.isFailure(json) ? Result.fail(refuse(json.failure.message)) : decodeTxn(json.success)
}

const previous = { previous: Schema.optionalKey(Schema.NullOr(EntryJson)) }

/** The response to an increment has these too. Its type omits them, since programs know an entry by its `value`. */
const counted: object = {
  value: Schema.optionalKey(Schema.Int),
  endsInMs: Schema.optionalKey(Schema.NullOr(Schema.Int))
}

/** The response to a worker's claim is a list with these fields. */
const claimed: object = {
  nextDueAt: Schema.optionalKey(Schema.NullOr(Schema.Int)),
  hasSuspect: flag,
  after: Schema.optionalKey(Schema.Array(Schema.String))
}

/** The result of a txn about indexes has this field. */
const inspected: object = { indexes: Schema.optionalKey(Schema.Array(IndexStatus)) }

/** The responses of the executed branch. That to a `get` is the entry, or null. */
export const TxnResultJson = Schema.Struct({
  succeeded: Schema.Boolean,
  revision: RevisionText,
  responses: Schema.Array(
    Schema.Union([
      EntryJson,
      Schema.Struct({
        entries: Schema.Array(EntryJson),
        more: Schema.Boolean,
        count: Schema.optionalKey(Schema.Int),
        ...claimed
      }),
      Schema.Struct({ created: Schema.Boolean, ...previous, ...counted }),
      Schema.Struct({ deleted: Schema.Boolean, ...previous }),
      Schema.Struct({ deleted: Schema.Int, more: flag }),
      Schema.Null
    ])
  )
})

/** The same as a client reads it. */
export const WholeTxnResultJson = Schema.Struct({ ...TxnResultJson.fields, ...inspected })

const encoder = new TextEncoder()

const base64 = (value: Uint8Array | string): string =>
  toBase64(typeof value === "string" ? encoder.encode(value) : value)

const guardJson = (guard: Guard) =>
  "empty" in guard || guard.target !== "value" ? guard : { ...guard, operand: base64(guard.operand) }

const setJson = ({ set: { ttl, value, ...rest } }: SetOp) => ({
  set: { ...rest, value: base64(value), ...(ttl !== undefined && { ttl: Math.ceil(millisOf(ttl)) }) }
})

const isIncrement = (op: Op): op is IncrementOp =>
  "set" in op && "increment" in op.set && op.set.increment !== undefined

const incrementJson = ({ set: { increment: { by, window }, key } }: IncrementOp) => ({
  set: { key, value: "", increment: { by, ...(window !== undefined && { window: Math.ceil(millisOf(window)) }) } }
})

const opJson = (op: Op) => isIncrement(op) ? incrementJson(op) : "set" in op ? setJson(op) : op

/** Encodes a transaction that was checked. */
export const txnText = (txn: Txn): string =>
  JSON.stringify({
    if: txn.if?.map(guardJson),
    then: txn.then?.map(opJson),
    else: txn.else?.map(opJson),
    claim: findClaim(txn),
    index: findIndexRequest(txn),
    grant: txn.grant && { id: txn.grant.id, ttl: Math.ceil(millisOf(txn.grant.ttl)) }
  })

const previousText = (entry: Entry | null | undefined): string =>
  entry === undefined ? "" : `,"previous":${entry === null ? "null" : entryText(entry)}`

const responseText = (response: TxnResponse): string => {
  if (response === null) return "null"
  if ("endsInMs" in response) return JSON.stringify(response)
  if ("value" in response) return entryText(response)
  if ("created" in response) return `{"created":${response.created}${previousText(response.previous)}}`
  if ("entries" in response) {
    const { entries, more, ...rest } = response
    return `{"entries":[${entries.map((entry) => entryText(entry)).join(",")}],${
      JSON.stringify({ more, ...rest }).slice(1)
    }`
  }
  return "previous" in response
    ? `{"deleted":${response.deleted}${previousText(response.previous)}}`
    : JSON.stringify(response)
}

/** Encodes the result of a transaction. `toTxnResult` converts what `TxnResultJson` has decoded. */
export const txnResultText = (result: TxnResult): string => {
  const [{ responses, revision, succeeded }, indexes] = [result, findIndexStatuses(result)]
  return `{"succeeded":${succeeded},"revision":"${revision}","responses":[${responses.map(responseText).join(",")}]` +
    (indexes === undefined ? "}" : `,"indexes":${JSON.stringify(indexes)}}`)
}

const toPrevious = (previous: EntryJson | null | undefined) =>
  previous === undefined ? {} : { previous: previous === null ? null : toEntry(previous) }

const toResponse = (json: (typeof TxnResultJson.Type)["responses"][number]): TxnResponse => {
  if (json === null) return null
  if ("endsInMs" in json) return json as TxnResponse
  if ("value" in json) return toEntry(json)
  if ("entries" in json) return { ...json, entries: json.entries.map(toEntry) }
  if ("created" in json) return { created: json.created, ...toPrevious(json.previous) }
  return "previous" in json ? { deleted: json.deleted, ...toPrevious(json.previous) } : json as TxnResponse
}

export const toTxnResult = ({ responses, ...rest }: typeof TxnResultJson.Type): TxnResult => ({
  ...rest,
  responses: responses.map(toResponse)
})
