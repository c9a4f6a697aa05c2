/** The calls of `DistKv` on entries and sessions. */
import type { DistKv, Txn, WriteOptions } from "@distkv/core/internal/contract"
import { callChecked } from "./Checked.ts"
import type { Remote } from "./Remote.ts"

type Service = DistKv["Service"]

export const makeReads = (remote: Remote): Pick<Service, "get" | "getMany" | "list"> => ({
  get: ((key, options) => callChecked(remote, "get", [key], options)) as Service["get"],
  getMany: (keys, options) => callChecked(remote, "getMany", [keys], options),
  list: ((options) => callChecked(remote, "list", [], options)) as Service["list"]
})

export const makeWrites = (remote: Remote): Pick<Service, "set" | "setMany" | "delete" | "deleteRange" | "txn"> => ({
  set: ((key, value, options) => callChecked(remote, "set", [key, value], options)) as Service["set"],
  setMany: (entries, options) => callChecked(remote, "setMany", [entries], options),
  delete: (key, options) => callChecked(remote, "delete", [key], options),
  deleteRange: (options) => callChecked(remote, "deleteRange", [], options),
  txn: ((txn: Txn, options?: WriteOptions) => callChecked(remote, "txn", [txn], options)) as Service["txn"]
})

export const makeSessionCalls = (remote: Remote): Pick<Service, "openSession" | "outcome" | "compact"> => ({
  openSession: (options) => callChecked(remote, "openSession", [], options),
  outcome: (session, sequence, options) => callChecked(remote, "outcome", [session, sequence], options),
  compact: (revision, options) => callChecked(remote, "compact", [revision], options)
})
