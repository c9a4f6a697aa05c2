/**
 * The outermost layer of a node's and a client's `DistKv`: each call gets copies of its arguments, and each write
 * its place in the order. Each member is written out, so that a new call does not compile without its line.
 */
import type { DistKv, WriteOptions } from "../DistKv.ts"
import { capture, captureBatch, captureValue } from "../domain/calls/Capture.ts"
import type { Txn } from "../Txn.ts"
import { withWholeTxnLists } from "./lists/TxnLists.ts"
import { withWholeLists } from "./lists/WholeList.ts"
import { CallOrder } from "./order/CallOrder.ts"
import { type OrderedWrites, orderWrites } from "./order/OrderedWrites.ts"
import { electionCalls, leaseCalls, storeCalls } from "./slips/Accesses.ts"
import { withSlipChecks } from "./slips/FiberCalls.ts"
import { findOpenEnd, findOpenPart, unlessOpen } from "./slips/OpenEnds.ts"
import { makeIdentifiable } from "./StoreIdentity.ts"

type Service = DistKv["Service"]

/** The same function of up to three arguments, which it gets as copies. */
export const capturing = <F extends (first: never, second: never, third: never) => unknown>(call: F): F =>
  ((first, second, third) => call(capture(first), capture(second), capture(third))) as F

const inner = new WeakMap<Service, { readonly kv: Service; readonly txn: Service["txn"] }>()

export const withCapturedArguments = (kv: Service): Service => {
  const order = new CallOrder()
  const writes = withSafeDefaults(kv, orderWrites(kv, order))
  const captured = makeIdentifiable(wrap(kv, writes))
  order.serve(captured)
  const service: Service = {
    ...withSlipChecks(captured, captured, storeCalls),
    leases: withSlipChecks(captured, captured.leases, leaseCalls),
    election: (name, options) => withSlipChecks(captured, captured.election(name, options), electionCalls)
  }
  inner.set(service, { kv, txn: writes.txn })
  return service
}

/** The service without that layer, for a wrapper that has copied the arguments itself. */
export const withoutCapturing = (service: Service): Service => inner.get(service)?.kv ?? service

const withSafeDefaults = (kv: Service, writes: OrderedWrites): OrderedWrites => {
  const send = withWholeTxnLists(kv, writes.txn)
  return {
    ...writes,
    deleteRange: (options) => unlessOpen(findOpenEnd(options), writes.deleteRange(options)),
    txn: ((txn: Txn, options?: WriteOptions) => unlessOpen(findOpenPart(txn), send(txn, options))) as Service["txn"]
  }
}

/** `txn` without a copy of its arguments, for a caller that has made them itself and changes them no more. */
export const findOwnTxn = (service: Service): Service["txn"] => inner.get(service)?.txn ?? service.txn

const wrap = (kv: Service, writes: OrderedWrites): Service => ({
  get: (key, options) => kv.get(key, capture(options)),
  getMany: capturing(kv.getMany),
  list: capturing(withWholeLists(kv.list)),
  entries: capturing(kv.entries),
  watch: capturing(kv.watch),
  set: (key, value, options) => writes.set(key, captureValue(value), capture(options)),
  setMany: (entries, options) => writes.setMany(captureBatch(entries), capture(options)),
  delete: capturing(writes.delete),
  deleteRange: capturing(writes.deleteRange),
  txn: (txn, options) => writes.txn(captureBatch(txn), capture(options)),
  modify: capturing(writes.modify),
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
