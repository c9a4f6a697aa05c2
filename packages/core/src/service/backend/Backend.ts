/**
 * Everything that a server needs from a `DistKv` service, whatever its protocol.
 *
 * A node's own service answers the most frequent calls without a fiber. Any other service, such as `{ ...kv, get }`,
 * gets every call through its own members. The exception is what only the node can do for a restricted caller: granting
 * and listing its leases, and opening its sessions. A node in another thread also makes its other calls on leases.
 */
import { type Effect, Exit, Function } from "effect"
import type { NodeSummary } from "../../DirectCalls.ts"
import type { DeleteOptions, DistKv, SetOptions } from "../../DistKv.ts"
import type { OverloadReason } from "../../domain/overload/Reason.ts"
import type { Rights } from "../../domain/Rights.ts"
import { isAttaching } from "../../requests/AttachChecks.ts"
import { type Access, accessOf } from "../access/Access.ts"
import { restrict } from "../access/Restricted.ts"
import type { CallDurations } from "../Durations.ts"
import type { NestedCall } from "../NestedTxns.ts"
import { type Callbacks, callInFibers, type Cancel, inFiber, type Run } from "./Callbacks.ts"
import { pollCompactRevision, pollStatus, serverCalls } from "./Fallback.ts"
import { findCurrent, findNodeCalls, followed, type NodeCalls, type ServerCalls } from "./NodeCalls.ts"
import { withDirectWaits } from "./WaitingCalls.ts"

type Service = DistKv["Service"]

export interface Backend extends Callbacks, ServerCalls {
  /** All calls as Effects. */
  readonly kv: Service
  /** Undefined for a service that is not a node's own, whose members it would bypass. */
  readonly nestedTxn: NestedCall | undefined
  /** The node's latest known state. Null until a service that is not a node's own has reported its first status. */
  readonly summary: () => NodeSummary | null
  /** The last revision whose events are gone, as far as this node knows. It comes as late as `summary`. */
  readonly compactRevision: () => number
  /** See `DirectCalls.nextChange`. */
  readonly nextChange: () => Effect.Effect<void>
  /** How long the node's calls have taken. Undefined for a service that is not a node's own. */
  readonly durations: CallDurations | undefined
  /** Adds a refusal of the server to the node's metrics. Without a node's own service, nothing is counted. */
  readonly countRefusal: (reason: OverloadReason) => void
  /** The shortest time to live of a lease. 0 if the service has no node. */
  readonly leastTtlMs: number
  /** The cluster's tokens. Undefined if the service has no node, and in a restricted backend. */
  readonly access: Access | undefined
  /**
   * The backend of a caller with these rights; for an admin, this one. `owner` identifies the caller's credential in
   * its leases and sessions. Undefined if other rights cannot be enforced, because there is no `access`.
   */
  readonly restrict: (rights: Rights, owner: string) => Backend | undefined
  /** The same backend, but each callback call runs in a fiber that `run` forks, for example under a span. */
  readonly withFibers: (run: Run) => Backend
}

/** `run` forks the calls that need a fiber. `access` is that of the node behind the service. */
export const backendFor = (given: Service, run: Run, access = accessOf(given)): Backend => {
  const kv = findCurrent(given)
  const own = findNodeCalls(kv)
  const { nextChange, summary } = own ?? pollStatus(kv, run)
  const compactRevision = own?.compactRevision ?? pollCompactRevision(kv, run)
  const leastTtlMs = access?.leastTtlMs ?? 0
  return assemble(
    kv,
    run,
    {
      summary,
      compactRevision,
      countRefusal: own?.countRefusal ?? Function.constVoid,
      nextChange,
      leastTtlMs,
      durations: own?.durations
    },
    serverCalls(kv).keepAlive,
    access
  )
}

/** Finds the backend of the node that runs now. Its calls are not shed together with the service's others. */
export const followUnshed = (kv: Service, run: Run): () => Backend => {
  const make = (current: Service) => ({
    current,
    backend: backendFor(findNodeCalls(current)?.withOwnBacklogs?.() ?? current, run)
  })
  let known = make(findCurrent(kv))
  return () => (known.current === findCurrent(kv) ? known : known = make(findCurrent(kv))).backend
}

/** The direct reads and writes of a service, which go on if it follows one node after another. */
export const followCalls = (kv: Service, run: Run): Pick<Backend, "get" | "set"> => {
  let backend = backendFor(kv, run)
  const current = (): Backend => backend.kv === findCurrent(kv) ? backend : backend = backendFor(kv, run)
  const replacement = followed.get(kv)?.replacement
  return replacement === undefined ? backend : withDirectWaits(current, replacement, run)
}

const assemble = (
  kv: Service,
  run: Run,
  view: Pick<Backend, "summary" | "compactRevision" | "countRefusal" | "nextChange" | "leastTtlMs" | "durations">,
  keepAlive: Backend["keepAlive"],
  access?: Access
): Backend => {
  const own = findNodeCalls(kv)
  const { copy, feed, status, watch } = serverCalls(kv)
  const backend: Backend = {
    ...(own === undefined ? callInFibers(kv, run) : callDirectly(own, callInFibers(kv, run), run)),
    kv,
    nestedTxn: own?.nestedTxn,
    keepAlive,
    feed,
    watch,
    copy,
    status,
    ...view,
    access,
    restrict: (rights, owner) => {
      if (rights.role === "admin" && rights.prefixes.length === 0) return backend
      if (access === undefined) return undefined
      // A wrapper calls the node's own service, so its callers have no shares.
      const shared = own?.withShare?.() ?? kv
      const ownership = (shared === kv ? access : accessOf(shared)!).ownership(owner)
      const renew = shared === kv ? keepAlive : serverCalls(shared).keepAlive
      const { keepAllAlive } = ownership.leasesWithin(rights, { leases: shared.leases, keepAlive: renew })
      return assemble(restrict(shared, rights, ownership, access.maxValueBytes), run, view, keepAllAlive)
    },
    withFibers: (other) => ({ ...backend, ...callInFibers(kv, other) })
  }
  return backend
}

const mayWait = (own: NodeCalls, options: DeleteOptions | SetOptions | undefined): boolean =>
  own.holdsWrites() || (options !== undefined && own.accepts?.(options) === false)

/** A call needs a fiber if it may wait for the upgrade of a member, a check of its lease or session, or its turn. */
const callDirectly = (own: NodeCalls, inFibers: Callbacks, run: Run): Callbacks => ({
  get: (key, options, done) => {
    if (options?.atRevision !== undefined) return inFibers.get(key, options, done)
    own.get(key, options, done)
    return null
  },
  set: (key, value, options, done) => {
    if (isAttaching(options) || mayWait(own, options)) {
      return inFibers.set(key, value, options, done)
    }
    own.set(key, value, options, done)
    return null
  },
  delete: (key, options, done) => {
    if (options?.previous === true || mayWait(own, options)) {
      return inFibers.delete(key, options, done)
    }
    own.delete(key, options, done)
    return null
  },
  txn: (txn, options, done) => {
    let cancel: Cancel = null
    own.txn(txn, options, (rest) => {
      if (Exit.isExit(rest)) done(rest as Parameters<typeof done>[0])
      else cancel = inFiber(run, () => rest, done)
    })
    return cancel
  }
})
