/** Tells which calls can be repeated, and which need a leader. */
import type { IdempotencyKey, Op, Txn } from "@distkv/core/internal/contract"
import type { Call, CallName } from "./Call.ts"

/**
 * - `read`: has no effect.
 * - `keyed`: takes effect once even if it is repeated.
 * - `numberable`: becomes `keyed` with an idempotency key.
 * - `write`: could take effect twice.
 */
export type CallKind = "read" | "keyed" | "numberable" | "write"

const kinds: Readonly<Record<CallName, CallKind>> = {
  get: "read",
  getMany: "read",
  list: "read",
  set: "numberable",
  setMany: "numberable",
  delete: "numberable",
  deleteRange: "numberable",
  txn: "numberable",
  // An unused session only takes up a place.
  openSession: "keyed",
  outcome: "keyed",
  compact: "write",
  grantLease: "numberable",
  keepAlive: "read",
  revokeLease: "numberable",
  getLease: "read",
  listLeases: "read",
  status: "read",
  metrics: "read",
  join: "write",
  addMember: "write",
  removeMember: "write",
  promoteMember: "write",
  demoteMember: "write",
  updateAddress: "write",
  transferLeadership: "write"
}

const isRead = (op: Op): boolean => "get" in op || "list" in op

const onlyReads = (txn: Txn): boolean => (txn.then?.every(isRead) ?? true) && (txn.else?.every(isRead) ?? true)

/** The caller's own idempotency key. */
export const readKey = (call: Call): IdempotencyKey | undefined =>
  call.options !== undefined && "idempotencyKey" in call.options ? call.options.idempotencyKey : undefined

export const findKind = (call: Call): CallKind => {
  const kind = kinds[call.name]
  if (call.name === "txn" && onlyReads(call.args[0])) return "read"
  return kind === "numberable" && readKey(call) !== undefined ? "keyed" : kind
}

/** False if a node answers from its own state. */
export const needsLeader = ({ name, options }: Call): boolean =>
  name !== "status" && name !== "metrics" &&
  !(options !== undefined && "consistency" in options && options.consistency === "stale")
