/** Tells which calls can be repeated, and which need a leader. */
import { findClaim, type IdempotencyKey, type Op, type Txn } from "@distkv/core/internal/contract"
import type { Call } from "./Call.ts"
import { type CallKind, callRows } from "./Rows.ts"

const isRead = (op: Op): boolean => "get" in op || "list" in op

export const onlyReads = (txn: Txn): boolean =>
  findClaim(txn) === undefined && (txn.then?.every(isRead) ?? true) && (txn.else?.every(isRead) ?? true)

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
