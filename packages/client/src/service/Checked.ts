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
import type { Call, CallResult } from "../calls/Call.ts"
import type { Failure } from "../calls/Link.ts"
import type { Remote } from "./Remote.ts"

/** The client does not know the node's limit for values. The node refuses values that are too large. */
export const anyBytes: number = Number.MAX_SAFE_INTEGER

/** The first of these results that is a refusal. */
export const findRefusal = (...checks: ReadonlyArray<unknown>): InvalidRequest | undefined => {
  for (const check of checks) if (check instanceof InvalidRequest) return check
  return undefined
}

/** Makes the call, unless its arguments or its timeout were refused. */
export const callChecked = <C extends Call, E>(
  remote: Remote,
  call: C,
  refusal: InvalidRequest | undefined,
  timeout: number | InvalidRequest,
  toError: (failure: Failure) => E
): Effect.Effect<CallResult<C["name"]>, E | InvalidRequest> => {
  if (refusal !== undefined) return Effect.fail(refusal)
  return typeof timeout === "number" ? remote.call(call, timeout, toError) : Effect.fail(timeout)
}

export const entriesChecked = (remote: Remote, options: EntriesOptions): Stream.Stream<Entry, Failure> => {
  const timeout = Requests.deadlineOf("entries", options)
  if (typeof timeout !== "number") return Stream.fail(timeout)
  const refusal = findRefusal(Requests.pageOf(options), Requests.demandOf(options), Requests.atOf(options))
  if (refusal !== undefined) return Stream.fail(refusal)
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
