/**
 * `DistKv` over HTTP, with the same interface, checks and errors as an embedded node.
 *
 * Arguments are checked before a request is sent. `join` works only in the process of the joining node; here it fails
 * with `InvalidRequest`.
 */
import {
  type AtRevision,
  DistKv,
  InvalidRequest,
  type LeaseOption,
  leaseOver,
  type ListOptions,
  type Member,
  modifyOver,
  type ReadOptions,
  Requests,
  type SetOptions,
  Shutdown,
  type Txn,
  txnCommand,
  withRecipes,
  type WriteOptions
} from "@distkv/core/internal/contract"
import { Clock, Deferred, Duration, Effect, Layer, type Scope, Stream } from "effect"
import type { ClientOptions } from "./connections/ClientOptions.ts"
import { type MemberChangedJson } from "./contract/Wire.ts"
import { type ClientError, type DistKvClient } from "./DistKvClient.ts"
import { type Endpoints, fromOptions, Unreachable } from "./Endpoints.ts"
import * as Cluster from "./http/ClusterOperations.ts"
import { getMany } from "./http/GetMany.ts"
import { toStatus } from "./http/NodeStatus.ts"
import { perform } from "./http/Operation.ts"
import { overHttp } from "./http/OverHttp.ts"
import * as Store from "./http/StoreOperations.ts"
import {
  asClusterError,
  asGetError,
  asReadError,
  asShutdown,
  asWriteError,
  orCompacted,
  orLeaseNotFound
} from "./RemoteErrors.ts"
import { remoteLeases } from "./RemoteLeases.ts"
import { entriesOver, probing } from "./RemoteRanges.ts"
import { watchOver } from "./RemoteWatch.ts"
import { askForCopy, reasonOf } from "./StoreCopy.ts"

type Client = typeof DistKvClient.Service
type Service = DistKv["Service"]

const {
  atOf,
  deadlineOf,
  deleteCommand,
  deleteRangeCommand,
  demandOf,
  keyOf,
  keyPlaceOf,
  keysOf,
  pageOf,
  placeOf,
  setCommand,
  setManyCommand
} = Requests

/** The client does not know the node's limit for values. The node refuses values that are too large. */
const anyBytes = Number.MAX_SAFE_INTEGER

/** Makes the call if all checks passed. Otherwise, it fails with the first refusal. */
const checked = <A, E>(
  checks: ReadonlyArray<unknown>,
  call: () => Effect.Effect<A, E>
): Effect.Effect<A, E | InvalidRequest> => {
  const refusal = checks.find((check) => check instanceof InvalidRequest)
  return refusal === undefined ? Effect.suspend(call) : Effect.fail(refusal)
}

type Entries = Pick<
  Service,
  "get" | "getMany" | "set" | "delete" | "list" | "deleteRange" | "openSession" | "outcome"
>

const setMany = (endpoints: Endpoints): Service["setMany"] => (entries, options) =>
  checked(
    [setManyCommand(entries, anyBytes), deadlineOf("write", options), placeOf(options)],
    () =>
      Effect.mapError(
        perform(endpoints, () => Store.setMany(entries, options?.idempotencyKey), options?.timeout),
        asWriteError
      )
  )

const entryCalls = (client: Client, endpoints: Endpoints): Entries => ({
  // Nodes answer with `Compacted` only if `atRevision` is set.
  get: ((key: string, options?: ReadOptions & AtRevision) =>
    checked(
      [keyOf(key), demandOf(options), atOf(options), deadlineOf("read", options)],
      () => Effect.mapError(client.get(key, options), orCompacted(asGetError))
    )) as Service["get"],
  getMany: (keys, options) =>
    checked(
      [keysOf(keys), demandOf(options), atOf(options), deadlineOf("read", options)],
      () => Effect.mapError(getMany(endpoints, keys, options), orCompacted(asReadError))
    ),
  set: ((key: string, value: Uint8Array | string, options?: SetOptions & LeaseOption) =>
    checked(
      [setCommand(key, value, options, anyBytes), deadlineOf("set", options), placeOf(options)],
      () => Effect.mapError(client.set(key, value, options), orLeaseNotFound(asWriteError))
    )) as Service["set"],
  delete: (key, options) =>
    checked(
      [deleteCommand(key, options), deadlineOf("delete", options), placeOf(options)],
      () => Effect.mapError(client.delete(key, options), asWriteError)
    ),
  list: ((options?: ListOptions & AtRevision) =>
    checked(
      [pageOf(options), demandOf(options), atOf(options), deadlineOf("list", options)],
      () => Effect.mapError(client.list(options), orCompacted(asReadError))
    )) as Service["list"],
  deleteRange: (options) =>
    checked(
      [deleteRangeCommand(options), deadlineOf("deleteRange", options), placeOf(options)],
      () => Effect.mapError(client.deleteRange(options), asWriteError)
    ),
  openSession: (options) =>
    checked([deadlineOf("call", options)], () => Effect.mapError(client.openSession(options), asWriteError)),
  outcome: (session, sequence, options) =>
    checked(
      [deadlineOf("call", options), keyPlaceOf({ session, sequence })],
      () => Effect.mapError(client.outcome(session, sequence, options), asWriteError)
    )
})

const toMember = ({ address, http, id, incarnation = null, publicKey, standing }: MemberChangedJson): Member => ({
  id,
  incarnation,
  publicKey: publicKey as Member["publicKey"],
  address: address as Member["address"],
  http,
  standing
})

const memberCalls = (client: Client): Omit<Service["members"], "list"> => {
  const changed = (change: Effect.Effect<MemberChangedJson, ClientError>) =>
    Effect.mapError(Effect.map(change, toMember), asClusterError)
  return {
    add: (member, options) => checked([deadlineOf("call", options)], () => changed(client.addMember(member, options))),
    remove: (id, options) =>
      checked([deadlineOf("change", options)], () => Effect.mapError(client.removeMember(id, options), asClusterError)),
    promote: (id, options) =>
      checked([deadlineOf("change", options)], () => changed(client.promoteMember(id, options))),
    demote: (id, options) => checked([deadlineOf("change", options)], () => changed(client.demoteMember(id, options))),
    updateAddress: (id, address, options) =>
      checked([deadlineOf("call", options)], () => changed(client.updateAddress(id, address, options)))
  }
}

const metrics = (endpoints: Endpoints): Service["metrics"] =>
  Effect.mapError(perform(endpoints, () => Cluster.metrics, undefined), asShutdown)

const snapshot = (endpoints: Endpoints["all"]): Service["snapshot"] => (options) => {
  const timeout = deadlineOf("call", options)
  if (timeout instanceof InvalidRequest) return Stream.fail(timeout)
  return Stream.unwrap(Effect.map(
    askForCopy(endpoints, Duration.millis(Math.ceil(timeout)), probing),
    ({ body, untilDead }) =>
      Stream.fromAsyncIterable(
        body,
        (cause) => new Unreachable({ message: `the copy is incomplete: ${reasonOf(cause)}` })
      )
        .pipe(Stream.interruptWhen(untilDead))
  )).pipe(Stream.mapError(asReadError))
}

const joinsElsewhere = new InvalidRequest({
  message: "join works only in the process of the joining node; a remote client adds a node with members.add"
})

/** The service over these endpoints. After its scope is closed, every call fails with `Shutdown`. */
const make = Effect.fnUntraced(function*(
  options: ClientOptions
): Effect.fn.Return<Service, InvalidRequest, Scope.Scope> {
  const endpoints = yield* Effect.fromResult(fromOptions(options))
  const closed = yield* Deferred.make<void>()
  yield* Effect.addFinalizer(() => Deferred.succeed(closed, undefined))
  const open: Endpoints = {
    all: endpoints.all,
    ask: (...call) =>
      Effect.suspend(() => Deferred.isDoneUnsafe(closed) ? Effect.fail(new Shutdown()) : endpoints.ask(...call))
  }
  const client = overHttp(open)
  const status = Effect.flatMap(Effect.mapError(client.cluster(), asShutdown), (json) => {
    const known = toStatus(json)
    return known instanceof Shutdown ? Effect.fail(known) : Effect.succeed(known)
  })
  const calls = entryCalls(client, open)
  const leases = remoteLeases(open, yield* Clock.Clock)
  return withRecipes({
    ...calls,
    modify: modifyOver(calls, anyBytes),
    leases,
    lease: leaseOver(leases, Deferred.await(closed)),
    txn: ((txn: Txn, options?: WriteOptions) =>
      checked(
        [txnCommand(txn, anyBytes), deadlineOf("write", options), placeOf(options)],
        () => Effect.mapError(client.txn(txn, options), orLeaseNotFound(orCompacted(asWriteError)))
      )) as Service["txn"],
    setMany: setMany(open),
    entries: (range) => Deferred.isDoneUnsafe(closed) ? Stream.fail(new Shutdown()) : entriesOver(endpoints.all)(range),
    watch: (range, watched) =>
      Deferred.isDoneUnsafe(closed)
        ? Stream.fail(new Shutdown())
        : Stream.interruptWhen(
          watchOver(endpoints.all)(range, watched),
          Effect.andThen(Deferred.await(closed), Effect.fail(new Shutdown()))
        ),
    compact: (revision, options) =>
      checked(
        [deadlineOf("call", options)],
        () => Effect.mapError(client.compact(revision, options), orCompacted(asWriteError))
      ),
    status,
    metrics: metrics(open),
    join: (_address, options) => {
      const timeout = deadlineOf("join", options)
      return Effect.fail(timeout instanceof InvalidRequest ? timeout : joinsElsewhere)
    },
    members: { ...memberCalls(client), list: Effect.map(status, ({ members }) => members) },
    transferLeadership: (to, options) =>
      checked([deadlineOf("call", options)], () => Effect.mapError(client.transfer(to, options), asClusterError)),
    snapshot: snapshot(endpoints.all),
    stopped: Deferred.await(closed)
  })
})

/**
 * `DistKv` served by remote nodes: `RemoteDistKv.layer({ endpoints: ["http://127.0.0.1:11000"] })`. If an endpoint
 * cannot serve a call, the next one is tried. A write is retried only if it cannot take effect twice.
 */
export const layer = (options: ClientOptions): Layer.Layer<DistKv, InvalidRequest> =>
  Layer.effect(DistKv, make(options))
