/** The calls of `DistKvClient`, as requests to whichever node an `Asker` chooses. */
import type { CallOptions, ServiceError, Txn, WriteOptions } from "@distkv/core/internal/contract"
import type { DistKvClient } from "../DistKvClient.ts"
import { leaseCalls } from "../LeaseCalls.ts"
import { tokenCalls } from "../TokenCalls.ts"
import * as Cluster from "./ClusterOperations.ts"
import { type Asker, type Operation, perform } from "./Operation.ts"
import * as Store from "./StoreOperations.ts"

type Client = typeof DistKvClient.Service

/** The signature of a call, with any error and without the types that follow from its arguments. */
type Loose<Call> = Call extends (...args: infer Args) => unknown ? (...args: Args) => unknown : Call

/** The calls over these endpoints. */
export const overHttp = (endpoints: Asker): Client => {
  const run = <A>(options: CallOptions | undefined, prepare: () => Operation<A> | ServiceError) =>
    perform(endpoints, prepare, options?.timeout)
  const calls: { readonly [Name in keyof Client]: Loose<Client[Name]> } = {
    get: (key, options) => run(options, () => Store.get(key, options)),
    set: (key, value, options) => run(options, () => Store.set(key, value, options, options?.idempotencyKey)),
    delete: (key, options) => run(options, () => Store.remove(key, options, options?.idempotencyKey)),
    list: (options) => run(options, () => Store.list(options)),
    deleteRange: (options) => run(options, () => Store.deleteRange(options, options.idempotencyKey)),
    txn: (txn: Txn, options?: WriteOptions) => run(options, () => Store.txn(txn, options?.idempotencyKey)),
    openSession: (options) => run(options, () => Store.openSession),
    outcome: (session, sequence, options) => run(options, () => Store.outcome(session, sequence)),
    compact: (revision, options) => run(options, () => Cluster.compact(revision)),
    leases: leaseCalls(endpoints),
    tokens: tokenCalls(endpoints),
    cluster: (options) => run(options, () => Cluster.cluster),
    addMember: (member, options) => run(options, () => Cluster.addMember(member)),
    removeMember: (id, options) => run(options, () => Cluster.removeMember(id, options)),
    promoteMember: (id, options) => run(options, () => Cluster.changeStanding(id, "promote", options)),
    demoteMember: (id, options) => run(options, () => Cluster.changeStanding(id, "demote", options)),
    updateAddress: (id, address, options) => run(options, () => Cluster.updateAddress(id, address)),
    transfer: (to, options) => run(options, () => Cluster.transfer(to)),
    finishUpgrade: (options) => run(options, () => Cluster.finishUpgrade)
  }
  // Nodes answer each call only with the errors that it declares.
  return calls as Client
}
