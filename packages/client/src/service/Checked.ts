/** Checks arguments as a node would, before anything is sent. */
import {
  type EntriesOptions,
  type Entry,
  InvalidRequest,
  Requests,
  type WatchMessage,
  type WatchOptions,
  type WatchRange
} from "@distkv/core/internal/contract"
import { Effect, Stream } from "effect"
import type { Call, CallName, CallResult } from "../calls/Call.ts"
import type { Failure } from "../calls/Link.ts"
import { type CallError, callRows, checkCall, checkEntries } from "../calls/Rows.ts"
import type { Remote } from "./Remote.ts"

/** The client does not know the node's limit for values. The node refuses values that are too large. */
export const anyBytes: number = Number.MAX_SAFE_INTEGER

/** Makes the call, unless its row refuses it. */
export const callChecked = <Name extends CallName>(
  remote: Remote,
  name: Name,
  args: Call<Name>["args"],
  options: Call<Name>["options"]
): Effect.Effect<CallResult<Name>, CallError<Name> | InvalidRequest> => {
  const call = checkCall<CallName>(name, args, options, anyBytes)
  if (call instanceof InvalidRequest) return Effect.fail(call)
  return remote.call(call, call.timeoutMs, callRows[name].toError as (failure: Failure) => CallError<Name>)
}

export const entriesChecked = (remote: Remote, options: EntriesOptions): Stream.Stream<Entry, Failure> => {
  const timeout = checkEntries(options)
  if (typeof timeout !== "number") return Stream.fail(timeout)
  return remote.entries(options.timeout === undefined ? options : { ...options, timeout })
}

export const watchChecked = (
  remote: Remote,
  range: WatchRange,
  options: WatchOptions = {}
): Stream.Stream<WatchMessage, Failure> => {
  const watch = Requests.watchOf(range, options)
  if (watch instanceof InvalidRequest) return Stream.fail(watch)
  return remote.watch(range, watch.progressMs === null ? options : { ...options, progress: watch.progressMs })
}
