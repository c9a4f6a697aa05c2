/** The calls of `DistKv` on entries and sessions. */
import {
  type AtRevision,
  type DistKv,
  type InvalidRequest,
  type LeaseOption,
  type ListOptions,
  type ReadOptions,
  Requests,
  type SetOptions,
  type Txn,
  txnCommand,
  type WriteOptions
} from "@distkv/core/internal/contract"
import { anyBytes, callChecked, findRefusal } from "./Checked.ts"
import { asGetError, asReadError, asWriteError, orCompacted, orLeaseNotFound } from "./Errors.ts"
import type { Remote } from "./Remote.ts"

type Service = DistKv["Service"]

const { atOf, deadlineOf, demandOf, placeOf } = Requests

// Nodes answer with `Compacted` only if `atRevision` is set, and with `LeaseNotFound` only if a lease is named.
export const toGetError = orCompacted(asGetError)
const toPastError = orCompacted(asReadError)
export const toSetError = orLeaseNotFound(asWriteError)
const toTxnError = orLeaseNotFound(orCompacted(asWriteError))

export const refuseGet = (key: string, options: ReadOptions & AtRevision | undefined): InvalidRequest | undefined =>
  findRefusal(Requests.keyOf(key), demandOf(options), atOf(options))

export const refuseSet = (
  key: string,
  value: Uint8Array | string,
  options: SetOptions & LeaseOption | undefined
): InvalidRequest | undefined => findRefusal(Requests.setCommand(key, value, options, anyBytes), placeOf(options))

export const makeReads = (remote: Remote): Pick<Service, "get" | "getMany" | "list"> => ({
  get: ((key: string, options?: ReadOptions & AtRevision) =>
    callChecked(
      remote,
      { name: "get", args: [key], options },
      refuseGet(key, options),
      deadlineOf("read", options),
      toGetError
    )) as Service["get"],
  getMany: (keys, options) =>
    callChecked(
      remote,
      { name: "getMany", args: [keys], options },
      findRefusal(Requests.keysOf(keys), demandOf(options), atOf(options)),
      deadlineOf("read", options),
      toPastError
    ),
  list: ((options?: ListOptions & AtRevision) =>
    callChecked(
      remote,
      { name: "list", args: [], options },
      findRefusal(Requests.pageOf(options), demandOf(options), atOf(options)),
      deadlineOf("list", options),
      toPastError
    )) as Service["list"]
})

export const makeWrites = (remote: Remote): Pick<Service, "set" | "setMany" | "delete" | "deleteRange" | "txn"> => ({
  set: ((key: string, value: Uint8Array | string, options?: SetOptions & LeaseOption) =>
    callChecked(
      remote,
      { name: "set", args: [key, value], options },
      refuseSet(key, value, options),
      deadlineOf("set", options),
      toSetError
    )) as Service["set"],
  setMany: (entries, options) =>
    callChecked(
      remote,
      { name: "setMany", args: [entries], options },
      findRefusal(Requests.setManyCommand(entries, anyBytes), placeOf(options)),
      deadlineOf("write", options),
      asWriteError
    ),
  delete: (key, options) =>
    callChecked(
      remote,
      { name: "delete", args: [key], options },
      findRefusal(Requests.deleteCommand(key, options), placeOf(options)),
      deadlineOf("delete", options),
      asWriteError
    ),
  deleteRange: (options) =>
    callChecked(
      remote,
      { name: "deleteRange", args: [], options },
      findRefusal(Requests.deleteRangeCommand(options), placeOf(options)),
      deadlineOf("deleteRange", options),
      asWriteError
    ),
  txn: ((txn: Txn, options?: WriteOptions) =>
    callChecked(
      remote,
      { name: "txn", args: [txn], options },
      findRefusal(txnCommand(txn, anyBytes), placeOf(options)),
      deadlineOf("write", options),
      toTxnError
    )) as Service["txn"]
})

export const makeSessionCalls = (remote: Remote): Pick<Service, "openSession" | "outcome" | "compact"> => ({
  openSession: (options) =>
    callChecked(
      remote,
      { name: "openSession", args: [], options },
      undefined,
      deadlineOf("call", options),
      asWriteError
    ),
  outcome: (session, sequence, options) =>
    callChecked(
      remote,
      { name: "outcome", args: [session, sequence], options },
      findRefusal(Requests.keyPlaceOf({ session, sequence })),
      deadlineOf("call", options),
      asWriteError
    ),
  compact: (revision, options) =>
    callChecked(
      remote,
      { name: "compact", args: [revision], options },
      findRefusal(Requests.compactCommand(revision)),
      deadlineOf("call", options),
      orCompacted(asWriteError)
    )
})
