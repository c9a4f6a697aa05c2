/**
 * The outermost layer of a node's and a client's `DistKv`: each call gets copies of its arguments. Each member is
 * written out, so that a new call does not compile without its line.
 */
import { Effect } from "effect"
import type { DistKv } from "../DistKv.ts"
import { capture, captureBatch, captureValue } from "../domain/calls/Capture.ts"
import { storeCalls } from "./slips/Accesses.ts"
import { withSlipChecks } from "./slips/FiberCalls.ts"
import { makeIdentifiable } from "./StoreIdentity.ts"
import { deletesUnbounded, isUnbounded, warnOfUnboundedDelete } from "./Warnings.ts"

type Service = DistKv["Service"]

/** The same function of up to three arguments, which it gets as copies. */
export const capturing = <F extends (first: never, second: never, third: never) => unknown>(call: F): F =>
  ((first, second, third) => call(capture(first), capture(second), capture(third))) as F

const inner = new WeakMap<Service, Service>()

export const withCapturedArguments = (kv: Service): Service => {
  const captured = makeIdentifiable(wrap(kv))
  const service = withSlipChecks(captured, captured, storeCalls)
  inner.set(service, kv)
  return service
}

/** The service without that layer, for a wrapper that has copied the arguments itself. */
export const withoutCapturing = (service: Service): Service => inner.get(service) ?? service

const warningOfUnbounded = (kv: Service): Service["txn"] => (txn, options) => {
  const call = kv.txn(txn, options)
  return deletesUnbounded(txn) ? Effect.andThen(warnOfUnboundedDelete(kv), call) : call
}

/** `txn` without a copy of its arguments, for a caller that has made them itself and changes them no more. */
export const findOwnTxn = (service: Service): Service["txn"] => {
  const kv = inner.get(service)
  return kv === undefined ? service.txn : warningOfUnbounded(kv)
}

const wrap = (kv: Service): Service => ({
  get: (key, options) => kv.get(key, capture(options)),
  getMany: capturing(kv.getMany),
  list: capturing(kv.list),
  entries: capturing(kv.entries),
  watch: capturing(kv.watch),
  set: (key, value, options) => kv.set(key, captureValue(value), capture(options)),
  setMany: (entries, options) => kv.setMany(captureBatch(entries), capture(options)),
  delete: capturing(kv.delete),
  deleteRange: capturing<Service["deleteRange"]>((options) =>
    isUnbounded(options) ? Effect.andThen(warnOfUnboundedDelete(kv), kv.deleteRange(options)) : kv.deleteRange(options)
  ),
  txn: (txn, options) => warningOfUnbounded(kv)(captureBatch(txn), capture(options)),
  modify: capturing(kv.modify),
  openSession: capturing(kv.openSession),
  outcome: capturing(kv.outcome),
  compact: capturing(kv.compact),
  leases: {
    grant: capturing(kv.leases.grant),
    keepAlive: capturing(kv.leases.keepAlive),
    revoke: capturing(kv.leases.revoke),
    get: capturing(kv.leases.get),
    list: capturing(kv.leases.list)
  },
  lease: capturing(kv.lease),
  lock: capturing(kv.lock),
  tryLock: capturing(kv.tryLock),
  withLock: capturing(kv.withLock),
  election: (name, options) => {
    const election = kv.election(name, capture(options))
    return { ...election, campaign: capturing(election.campaign) }
  },
  whileLeader: capturing(kv.whileLeader),
  live: (key, schema, options) => kv.live(key, schema, capture(options)),
  liveMap: (prefix, schema, options) => kv.liveMap(prefix, schema, capture(options)),
  status: kv.status,
  metrics: kv.metrics,
  join: capturing(kv.join),
  members: {
    list: kv.members.list,
    add: capturing(kv.members.add),
    remove: capturing(kv.members.remove),
    promote: capturing(kv.members.promote),
    demote: capturing(kv.members.demote),
    updateAddress: capturing(kv.members.updateAddress)
  },
  transferLeadership: capturing(kv.transferLeadership),
  snapshot: capturing(kv.snapshot),
  stopped: kv.stopped
})
