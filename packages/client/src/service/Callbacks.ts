/** The most frequent calls of a remote service, with a callback instead of an Effect. */
import {
  type AtRevision,
  captureValue,
  type DistKv,
  type InvalidRequest,
  type LeaseOption,
  type ReadEntry,
  type ReadOptions,
  Requests,
  type ServiceError,
  type SetOptions,
  type SetResult
} from "@distkv/core/internal/contract"
import { Exit } from "effect"
import type { Call } from "../calls/Call.ts"
import type { Failure } from "../calls/Link.ts"
import { refuseGet, refuseSet, toGetError, toSetError } from "./EntryCalls.ts"
import type { Remote } from "./Remote.ts"

type Done<A> = (exit: Exit.Exit<A, ServiceError>) => void

/** These take the same options and give the same results as the calls of `DistKv`. The options must be a copy. */
export interface Callbacks {
  readonly get: (key: string, options: ReadOptions & AtRevision | undefined, done: Done<ReadEntry>) => void
  readonly set: (
    key: string,
    value: Uint8Array | string,
    options: SetOptions & LeaseOption | undefined,
    done: Done<SetResult>
  ) => void
}

const registered = new WeakMap<DistKv["Service"], Callbacks>()

export const findCallbacks = (service: DistKv["Service"]): Callbacks | undefined => registered.get(service)

export const withCallbacks = (service: DistKv["Service"], { begin }: Remote): DistKv["Service"] => {
  if (begin === undefined) return service
  const beginChecked = <A>(
    call: Call,
    refusal: InvalidRequest | undefined,
    timeout: number | InvalidRequest,
    toError: (failure: Failure) => ServiceError,
    done: Done<A>
  ): void => {
    if (refusal !== undefined) return done(Exit.fail(refusal))
    if (typeof timeout !== "number") return done(Exit.fail(timeout))
    begin(
      call,
      timeout,
      (failure, result) => done(failure === null ? Exit.succeed(result as A) : Exit.fail(toError(failure)))
    )
  }
  registered.set(service, {
    get: (key, options, done) => {
      const call: Call = { name: "get", args: [key], options }
      beginChecked(call, refuseGet(key, options), Requests.deadlineOf("read", options), toGetError, done)
    },
    set: (key, value, options, done) => {
      const call: Call = { name: "set", args: [key, captureValue(value)], options }
      beginChecked(call, refuseSet(key, value, options), Requests.deadlineOf("set", options), toSetError, done)
    }
  })
  return service
}
