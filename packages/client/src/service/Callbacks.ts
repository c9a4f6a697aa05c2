/** The most frequent calls of a remote service, with a callback instead of an Effect. */
import {
  type AtRevision,
  captureValue,
  type DistKv,
  InvalidRequest,
  type LeaseOption,
  type ReadEntry,
  type ReadOptions,
  type ServiceError,
  type SetOptions,
  type SetResult
} from "@distkv/core/internal/contract"
import { Exit } from "effect"
import { callRows, checkCall, type CheckedCall } from "../calls/Rows.ts"
import { anyBytes } from "./Checked.ts"
import type { Remote } from "./Remote.ts"

type Done<A> = (exit: Exit.Exit<A, ServiceError>) => void

/** Gives a call up; `done` may or may not be called after that. Null if there is nothing to give up. */
type Cancel = (() => void) | null

/** These take the same options and give the same results as the calls of `DistKv`. The options must be a copy. */
export interface Callbacks {
  readonly get: (key: string, options: ReadOptions & AtRevision | undefined, done: Done<ReadEntry>) => Cancel
  readonly set: (
    key: string,
    value: Uint8Array | string,
    options: SetOptions & LeaseOption | undefined,
    done: Done<SetResult>
  ) => Cancel
}

const registered = new WeakMap<DistKv["Service"], Callbacks>()

export const findCallbacks = (service: DistKv["Service"]): Callbacks | undefined => registered.get(service)

export const withCallbacks = (service: DistKv["Service"], { begin }: Remote): DistKv["Service"] => {
  if (begin === undefined) return service
  const beginChecked = <A>(call: CheckedCall | InvalidRequest, done: Done<A>): Cancel => {
    if (call instanceof InvalidRequest) {
      done(Exit.fail(call))
      return null
    }
    return begin(
      call,
      call.timeoutMs,
      (failure, result) =>
        done(failure === null ? Exit.succeed(result as A) : Exit.fail(callRows[call.name].toError(failure)))
    )
  }
  registered.set(service, {
    get: (key, options, done) => beginChecked(checkCall("get", [key], options, anyBytes), done),
    set: (key, value, options, done) =>
      beginChecked(checkCall("set", [key, captureValue(value)], options, anyBytes), done)
  })
  return service
}
