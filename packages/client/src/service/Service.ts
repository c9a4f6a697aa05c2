/** `DistKv` over remote nodes, with the same interface, checks and errors as an embedded node. */
import {
  type DistKv,
  leaseOver,
  makeShedCounter,
  modifyOver,
  Requests,
  withCapturedArguments,
  withRecipes
} from "@distkv/core/internal/contract"
import { type Clock, Effect, Stream } from "effect"
import { asReadError, orCompacted } from "../calls/Errors.ts"
import { makeAdministration } from "./Administration.ts"
import { withCallbacks } from "./Callbacks.ts"
import { anyBytes, entriesChecked, watchChecked } from "./Checked.ts"
import { makeReads, makeSessionCalls, makeWrites } from "./EntryCalls.ts"
import { makeLeases } from "./Leases.ts"
import { withDetails } from "./NodeDetails.ts"
import type { Remote } from "./Remote.ts"

type Service = DistKv["Service"]

const toStreamError = orCompacted(asReadError)

export const makeService = (remote: Remote, clock: Clock.Clock, stopped: Service["stopped"]): Service => {
  const calls = { ...makeReads(remote), ...makeWrites(remote), ...makeSessionCalls(remote) }
  const leases = makeLeases(remote, clock)
  const shedCounter = makeShedCounter(() => void remote.ownRefusals.load++)
  const service = withRecipes({
    ...calls,
    ...shedCounter,
    ...makeAdministration(remote),
    modify: modifyOver(calls, anyBytes),
    leases,
    lease: leaseOver(leases, Effect.ignore(stopped)),
    entries: (options = {}) => Stream.mapError(entriesChecked(remote, options), toStreamError),
    watch: (range, options) => Stream.mapError(watchChecked(remote, range, options), toStreamError),
    snapshot: (options) => {
      const timeout = Requests.deadlineOf("call", options)
      return typeof timeout === "number" ? Stream.mapError(remote.snapshot(timeout), asReadError) : Stream.fail(timeout)
    },
    stopped
  })
  return withDetails(withCallbacks(Object.assign(withCapturedArguments(service), shedCounter), remote), remote)
}
