/**
 * `DistKv` for a caller with the role `read` or `write`. A server gives its routes this service, so they need no checks
 * of their own. Each member is written out: a new call does not compile until its rights are decided here.
 */
import { Cause, Effect, Exit, Option, Stream } from "effect"
import type { DirectCalls, Done } from "../../DirectCalls.ts"
import type { DistKv, LeaseOption, Leases, SetOptions, WriteOptions } from "../../DistKv.ts"
import { InvalidRequest, type ServiceError, type WriteError } from "../../DistKvError.ts"
import { findClaim } from "../../domain/calls/JobClaim.ts"
import { findIndexRequest } from "../../domain/indexes/IndexRequest.ts"
import type { Rights } from "../../domain/Rights.ts"
import { leaseOver } from "../../recipes/leases/HeldLease.ts"
import { modifyOver } from "../../recipes/Modify.ts"
import { withRecipes } from "../../recipes/Recipes.ts"
import { countShedBy, makeShedCounter } from "../../recipes/waiting/ShedCounter.ts"
import { flattenNested } from "../../requests/NestedChecks.ts"
import type { Ops, Txn } from "../../Txn.ts"
import { serverCalls } from "../backend/Fallback.ts"
import { findNodeCalls, type NodeCalls, withNodeCalls } from "../backend/NodeCalls.ts"
import type { Owner } from "./Ownership.ts"
import {
  type Denial,
  denyAny,
  denyKey,
  denyRange,
  denyRangeWrite,
  denyRole,
  denyTxn,
  denyWrite,
  forbidden,
  operationsOf
} from "./Reach.ts"

type Service = DistKv["Service"]

const unless = <A, E, R>(denial: Denial, call: () => Effect.Effect<A, E, R>): Effect.Effect<A, E | InvalidRequest, R> =>
  denial === null ? Effect.suspend(call) : Effect.fail(denial)

const restrictWatch =
  (watch: DirectCalls["watch"], rights: Rights): DirectCalls["watch"] => (range, options, served) => {
    const denial = denyRange(rights, range)
    return denial === null ? watch(range, options, served) : Stream.fail(denial)
  }

const findLeases = (operations: Ops): ReadonlyArray<number> =>
  operations.flatMap((op) => "set" in op ? op.set.lease ?? [] : [])

/** The leases that need a check. The store itself refuses `then` if the lease of `grant` exists. */
const findExisting = (
  txn: Txn
): ReadonlyArray<number> => [
  ...findLeases(txn.then ?? []).filter((id) => id !== txn.grant?.id),
  ...findLeases(txn.else ?? []),
  ...[findClaim(txn)?.lease ?? []].flat()
]

/** True if the txn makes something that counts against the credential's share. */
const needsOwner = (txn: Txn): boolean => txn.grant !== undefined || findIndexRequest(txn)?.action === "declare"

/** Such a txn goes to the node itself, but must not bypass a service that wraps the node's. */
const chooseTxn = (kv: Service, own: Owner, txn: Txn): Service["txn"] => {
  if (needsOwner(txn) && findNodeCalls(kv) !== undefined) return own.owningTxn
  return txn.grant === undefined
    ? kv.txn
    : () => Effect.fail(new InvalidRequest({ message: "this server cannot grant a lease in a txn; use leases.grant" }))
}

const notingFailure = <A, E extends ServiceError>(own: Owner, write: Effect.Effect<A, E>): Effect.Effect<A, E> =>
  Effect.tapError(write, (error) => Effect.sync(() => own.noteFailure(error)))

type Writes = Pick<Service, "set" | "setMany" | "delete" | "deleteRange" | "txn" | "openSession" | "outcome">

const restrictWrites = (kv: Service, rights: Rights, own: Owner): Writes => {
  const readOnly = denyRole(rights, "write")
  const write = <O extends WriteOptions, A, E extends ServiceError>(
    denial: Denial,
    options: O,
    call: (options: O) => Effect.Effect<A, E>
  ) => unless(denial, () => notingFailure(own, Effect.flatMap(own.checkSession(options), call)))
  const writeLeased = <O extends WriteOptions, A, E extends ServiceError>(
    denial: Denial,
    options: O,
    listLeases: () => ReadonlyArray<number>,
    call: (options: O) => Effect.Effect<A, E>
  ) => unless(denial, () => notingFailure(own, Effect.flatMap(own.checkWrite(options, listLeases()), call)))
  return {
    set: ((key: string, value: Uint8Array | string, options: SetOptions & LeaseOption = {}) =>
      writeLeased(
        denyWrite(rights, key),
        options,
        () => options.lease === undefined ? [] : [options.lease],
        (rest) => kv.set(key, value, rest)
      )) as Service["set"],
    setMany: (entries, options = {}) =>
      write(
        readOnly ?? denyAny(entries, ([key]) => denyWrite(rights, key)),
        options,
        (rest) => kv.setMany(entries, rest)
      ),
    delete: (key, options = {}) => write(denyWrite(rights, key), options, (rest) => kv.delete(key, rest)),
    deleteRange: (options) => write(denyRangeWrite(rights, options), options, kv.deleteRange),
    txn: (txn, options = {}) =>
      writeLeased(denyTxn(rights, txn), options, () => findExisting(txn), (rest) => chooseTxn(kv, own, txn)(txn, rest)),
    openSession: (options) => unless(readOnly, () => own.openSession(options)),
    outcome: (session, sequence, options) =>
      write(
        readOnly,
        { ...options, idempotencyKey: { session, sequence } },
        ({ timeout }) => kv.outcome(session, sequence, { ...options, timeout })
      )
  }
}

/** Adds the check of sessions to the writes of a credential's own leases. */
const restrictLeases = (leases: Leases, own: Owner): Leases => ({
  ...leases,
  grant: (lease, options = {}) => Effect.flatMap(own.checkSession(options), (rest) => leases.grant(lease, rest)),
  revoke: (id, options = {}) => Effect.flatMap(own.checkSession(options), (rest) => leases.revoke(id, rest))
})

const restrictNodeCalls = (
  direct: NodeCalls,
  kv: Service,
  restricted: Service,
  rights: Rights,
  own: Owner
): NodeCalls => {
  const noting = <A>(done: Done<A, WriteError>): Done<A, WriteError> => (exit) => {
    if (Exit.isFailure(exit)) {
      const error = Cause.findErrorOption(exit.cause)
      if (Option.isSome(error)) own.noteFailure(error.value)
    }
    done(exit)
  }
  const accepts = (options: (WriteOptions & LeaseOption) | undefined): boolean =>
    options?.lease === undefined && (options?.idempotencyKey === undefined || own.hasSession(options.idempotencyKey))
  const deny = (key: string, options: WriteOptions | undefined): Denial =>
    accepts(options) ? denyWrite(rights, key) : forbidden("a direct call cannot check this session or lease")
  return {
    accepts,
    holdsWrites: direct.holdsWrites,
    readLevel: direct.readLevel,
    get: (key, options, done) => {
      const denial = denyKey(rights, key)
      return denial === null ? direct.get(key, options, done) : done(Exit.fail(denial))
    },
    set: (key, value, options, done) => {
      const denial = deny(key, options)
      return denial === null ? direct.set(key, value, options, noting(done)) : done(Exit.fail(denial))
    },
    delete: (key, options, done) => {
      const denial = deny(key, options)
      return denial === null ? direct.delete(key, options, noting(done)) : done(Exit.fail(denial))
    },
    txn: (txn, options, resume) =>
      accepts(options) && findLeases(operationsOf(txn)).length === 0 && findClaim(txn) === undefined &&
        !needsOwner(txn) && denyTxn(rights, txn) === null
        ? direct.txn(
          txn,
          options,
          (rest) => resume(Exit.isExit(rest) && Exit.isSuccess(rest) ? rest : notingFailure(own, rest))
        )
        : resume(restricted.txn(txn, options)),
    nestedTxn: (txn, options) => {
      const flat = flattenNested(txn)
      return unless(
        denyRole(rights, "write") ?? denyTxn(rights, flat),
        () => Effect.flatMap(own.checkLeases(findExisting(flat), options), (rest) => direct.nestedTxn(txn, rest))
      )
    },
    keepAlive: own.leasesWithin(rights, { leases: kv.leases, keepAlive: direct.keepAlive }).keepAllAlive,
    watch: restrictWatch(direct.watch, rights),
    feed: (range, options, served) => denyRange(rights, range) ?? direct.feed(range, options, served),
    copy: (options) => unless(denyRange(rights, options), () => direct.copy(options)),
    status: direct.status,
    summary: direct.summary,
    nextChange: direct.nextChange
  }
}

/** A compaction drops the history of all keys. */
const denyCompact = (rights: Rights): Denial =>
  denyRole(rights, "write") ??
    (rights.prefixes.length === 0 ? null : forbidden(`a compaction affects all keys, but ${rights.name} has prefixes`))

/** Calls that the rights do not allow fail with an `InvalidRequest` that is `denied`. */
export const restrict = (kv: Service, rights: Rights, own: Owner, valueBytes: number): Service => {
  const noAdmin = () => Effect.fail(forbidden("this call needs the role admin"))
  const reads: Pick<Service, "get" | "getMany" | "list"> = {
    get: (key, options) => unless(denyKey(rights, key), () => kv.get(key, options)),
    getMany: (keys, options) => unless(denyAny(keys, (key) => denyKey(rights, key)), () => kv.getMany(keys, options)),
    list: (options) => unless(denyRange(rights, options ?? {}), () => kv.list(options))
  }
  const entryCalls = { ...reads, ...restrictWrites(kv, rights, own) }
  const owned = own.leasesWithin(rights, { leases: kv.leases, keepAlive: serverCalls(kv).keepAlive })
  const leases = restrictLeases(owned.leases, own)
  const service = withRecipes({
    ...entryCalls,
    ...makeShedCounter(() => countShedBy(kv)),
    entries: (options) =>
      Stream.unwrap(unless(denyRange(rights, options ?? {}), () => Effect.succeed(kv.entries(options)))),
    watch: restrictWatch(kv.watch, rights),
    modify: modifyOver(entryCalls, valueBytes),
    leases,
    lease: leaseOver(leases),
    status: kv.status,
    metrics: kv.metrics,
    stopped: kv.stopped,
    compact: (revision, options) => unless(denyCompact(rights), () => kv.compact(revision, options)),
    join: noAdmin,
    members: {
      list: kv.members.list,
      add: noAdmin,
      remove: noAdmin,
      promote: noAdmin,
      demote: noAdmin,
      updateAddress: noAdmin
    },
    transferLeadership: noAdmin,
    snapshot: () => Stream.fromEffect(noAdmin())
  })
  const direct = findNodeCalls(kv)
  return direct === undefined ? service : withNodeCalls(service, restrictNodeCalls(direct, kv, service, rights, own))
}
