/** The operation for each call of the service that takes a single request. */
import type { IdempotencyKey, Member, ServiceError } from "@distkv/core/internal/contract"
import type { Call, CallName, CallResult } from "../calls/Call.ts"
import type { MemberChangedJson } from "../contract/Wire.ts"
import * as Cluster from "./ClusterOperations.ts"
import * as Leases from "./LeaseOperations.ts"
import { toStatus } from "./NodeStatus.ts"
import { mapOperation, type Operation, refuse } from "./Operation.ts"
import * as Store from "./StoreOperations.ts"

type Single = Exclude<CallName, "getMany">

type Prepared<A> = Operation<A> | ServiceError

const toMember = ({ address, http, id, incarnation, publicKey, standing }: MemberChangedJson): Member => ({
  id,
  incarnation,
  publicKey: publicKey as Member["publicKey"],
  address: address as Member["address"],
  http,
  standing
})

const asMember = (change: Operation<MemberChangedJson> | ServiceError): Prepared<Member> =>
  change instanceof Error ? change : mapOperation(change, toMember)

const table: {
  readonly [Name in Single]: (call: Call<Name>, once: IdempotencyKey | undefined) => Prepared<CallResult<Name>>
} = {
  get: ({ args: [key], options }) => Store.get(key, options),
  list: ({ options }) => Store.list(options),
  set: ({ args: [key, value], options }, once) => Store.set(key, value, options, once),
  setMany: ({ args: [entries] }, once) => Store.setMany(entries, once),
  delete: ({ args: [key], options }, once) => Store.remove(key, options, once),
  deleteRange: ({ options }, once) => Store.deleteRange(options, once),
  txn: ({ args: [txn] }, once) => Store.txn(txn, once),
  openSession: () => Store.openSession,
  outcome: ({ args: [session, sequence] }) => Store.outcome(session, sequence),
  compact: ({ args: [revision] }) => Cluster.compact(revision),
  grantLease: ({ args: [lease] }, once) => Leases.grant(lease, once),
  keepAlive: ({ args: [ids] }) => Leases.keepAlive(ids),
  revokeLease: ({ args: [id] }, once) => Leases.revoke(id, once),
  getLease: ({ args: [id] }) => Leases.get(id),
  listLeases: ({ options }) => Leases.list(options),
  status: () => mapOperation(Cluster.cluster, toStatus),
  metrics: ({ args: [topic] }) => topic === undefined ? Cluster.metrics : Cluster.details(topic),
  join: () =>
    refuse("join works only in the process of the joining node; a remote client adds a node with members.add"),
  addMember: ({ args: [member] }) => asMember(Cluster.addMember(member)),
  removeMember: ({ args: [id], options }) => Cluster.removeMember(id, options),
  promoteMember: ({ args: [id], options }) => asMember(Cluster.changeStanding(id, "promote", options)),
  demoteMember: ({ args: [id], options }) => asMember(Cluster.changeStanding(id, "demote", options)),
  updateAddress: ({ args: [id, address] }) => asMember(Cluster.updateAddress(id, address)),
  transferLeadership: ({ args: [to] }) => Cluster.transfer(to)
}

export const prepareCall = <Name extends Single>(
  call: Call<Name>,
  once: IdempotencyKey | undefined
): Prepared<CallResult<Name>> => table[call.name](call, once)
