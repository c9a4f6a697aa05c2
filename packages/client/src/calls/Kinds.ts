/** Tells which calls can be repeated, and which need a leader. */
import { findClaim, findIndexRequest, type IdempotencyKey, type Op, type Txn } from "@distkv/core/internal/contract"
import type { Call } from "./Call.ts"
import { type CallKind, callRows } from "./Rows.ts"

const isRead = (op: Op): boolean => "get" in op || "list" in op

export const onlyReads = (txn: Txn): boolean =>
  findClaim(txn) === undefined && (findIndexRequest(txn)?.action ?? "inspect") === "inspect" &&
  (txn.then?.every(isRead) ?? true) && (txn.else?.every(isRead) ?? true)

const hasRevision = (op: Op): boolean => ("get" in op ? op.get : "list" in op ? op.list : {}).atRevision !== undefined

/** True for a txn with a read of an earlier revision. */
export const readsPast = (call: Call): boolean =>
  call.name === "txn" &&
  (call.args[0].then?.some(hasRevision) === true || call.args[0].else?.some(hasRevision) === true)

/** The caller's own idempotency key. */
export const readKey = (call: Call): IdempotencyKey | undefined =>
  call.options !== undefined && "idempotencyKey" in call.options ? call.options.idempotencyKey : undefined

export const findKind = (call: Call): CallKind => {
  const { kind } = callRows[call.name]
  if (call.name === "txn" && onlyReads(call.args[0])) return "read"
  return kind === "numberable" && readKey(call) !== undefined ? "keyed" : kind
}

/** False if a node answers from its own state. */
export const needsLeader = ({ name, options }: Call): boolean =>
  name !== "status" && name !== "metrics" &&
  !(options !== undefined && "consistency" in options && options.consistency === "stale")

/** Calls of about the same cost. An excess of one group gets only that group refused. */
export type LoadGroup = "get" | "getMany" | "list" | "set" | "setMany" | "stale" | "txn"

const isSet = (op: Op): boolean => "set" in op

/** Undefined for calls that are never shed. They may keep or release a lock or a ticket, for which others wait. */
export const findLoadGroup = (call: Call): LoadGroup | undefined => {
  const { name } = call
  if (name === "set" || name === "setMany") return name
  // Stale reads are served without a leader too, so their answers say nothing about the others.
  if (name === "get" || name === "list" || name === "getMany") return needsLeader(call) ? name : "stale"
  if (name !== "txn") return undefined
  const [txn] = call.args
  return txn.then?.some(isSet) || txn.else?.some(isSet) ? name : onlyReads(txn) ? "getMany" : undefined
}
