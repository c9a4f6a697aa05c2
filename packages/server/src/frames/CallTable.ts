/** How a node serves each call and stream of the frames. A new call does not compile without its row. */
import {
  checkCall,
  checkEntries,
  type FrameRequest,
  onlyReads,
  type ReceivedCall,
  type RequestName,
  type StreamRequest
} from "@distkv/client/internal"
import { type AccessRole, type CallOptions, InvalidRequest, type ServiceError } from "@distkv/core"
import {
  askForPage,
  askForPages,
  type Backend,
  type Cancel,
  type Done,
  inFiber,
  Requests,
  type Run
} from "@distkv/core/internal"
import { Effect } from "effect"
import type { Resource } from "../access/admission/Limits.ts"
import { type Action, actions, audit, auditDeleteRange, auditTxn } from "../access/Audit.ts"
import type { Caller } from "../access/Caller.ts"
import { listCallBuckets, maySeeAllKeys, readRedisDetails } from "../access/NodeDetails.ts"
import type { Serving } from "./Serving.ts"

type CallName = Exclude<RequestName, StreamRequest["name"]>
type Named<Name extends RequestName> = Extract<FrameRequest, { readonly name: Name }>
type Args<Name extends RequestName> = Named<Name>["args"]
type Options<Name extends RequestName> = NonNullable<Named<Name>["options"]>

export interface Context {
  /** Does only what the caller may do. */
  readonly backend: Backend
  /** The caller for the log; null for the node's own program. */
  readonly audited: Caller | null
  readonly run: Run
  readonly serving: Serving
}

interface Policy<Name extends RequestName> {
  /** The operation in the metrics, as for HTTP. */
  readonly operation: string
  /** The least role. The caller's backend checks keys, leases and sessions. */
  readonly role: AccessRole
  readonly pool: Resource
  /** It renews or releases something, so it finds room when other calls have used up the share. */
  readonly hasReserve?: true
  /** True if it changes nothing, and so can be refused until its answer is written. */
  readonly isRead: boolean | ((args: Args<Name>) => boolean)
}

type Start<Name extends RequestName> = (
  context: Context,
  args: Args<Name>,
  options: Options<Name>,
  done: Done<unknown, ServiceError>
) => Cancel

interface StreamRow<Name extends RequestName> {
  readonly start?: undefined
  /** Returns an `InvalidRequest` to refuse the arguments, which may be anything. */
  readonly check: (args: Args<Name>, options: Options<Name>) => unknown
}

/** The checks of a call are in the row that the node shares with the client (`checkCall`). */
type Row<Name extends RequestName> =
  & Policy<Name>
  & (Name extends StreamRequest["name"] ? StreamRow<Name> : { readonly start: Start<Name>; readonly check?: undefined })

const forked = <A, O>(
  call: (backend: Backend, args: A, options: O, serving: Serving) => Effect.Effect<unknown, ServiceError>
) =>
({ backend, run, serving }: Context, args: A, options: O, done: Done<unknown, ServiceError>): Cancel =>
  inFiber(run, () => call(backend, args, options, serving), done)

/** The same for a call that the log reports with its caller. */
const logged = <A, O>(
  describe: (args: A) => Action,
  call: (backend: Backend, args: A, options: O) => Effect.Effect<unknown, ServiceError>
) =>
({ audited, backend, run }: Context, args: A, options: O, done: Done<unknown, ServiceError>): Cancel =>
  inFiber(run, () => audit(audited, describe(args), call(backend, args, options)), done)

const readMetrics = Effect.fnUntraced(function*(backend: Backend, [topic]: Args<"metrics">) {
  const metrics = yield* backend.kv.metrics
  if (topic === "calls") return { ...metrics, calls: listCallBuckets(backend) }
  if (topic === "status") return { ...metrics, status: yield* backend.status }
  if (topic !== "redis") return metrics
  return { ...metrics, redis: yield* readRedisDetails(backend.kv, { showsNames: yield* maySeeAllKeys(backend.kv) }) }
})

const joinsElsewhere = new InvalidRequest({
  message: "join works only in the process of the joining node; a remote client adds a node with members.add"
})

const read = { role: "read", pool: "lightCalls", isRead: true } as const
const write = { role: "write", pool: "lightCalls", isRead: false } as const
const otherRead = { ...read, pool: "otherCalls" } as const
const otherWrite = { ...write, pool: "otherCalls" } as const
const change = { ...otherWrite, operation: "cluster", role: "admin" } as const

const rows: { readonly [Name in RequestName]: Row<Name> } = {
  get: { ...read, operation: "get", start: ({ backend }, args, options, done) => backend.get(args[0], options, done) },
  set: {
    ...write,
    operation: "set",
    start: ({ backend }, args, options, done) => backend.set(args[0], args[1], options, done)
  },
  delete: {
    ...write,
    operation: "delete",
    start: ({ backend }, args, options, done) => backend.delete(args[0], options, done)
  },
  txn: {
    ...read,
    operation: "txn",
    isRead: ([txn]) => onlyReads(txn),
    start: ({ audited, backend, run }, args, options, done) =>
      backend.txn(askForPages(args[0]), options, auditTxn(audited, run, args[0], done))
  },
  getMany: { ...read, operation: "get", start: forked(({ kv }, [keys], options) => kv.getMany(keys, options)) },
  list: { ...otherRead, operation: "list", start: forked(({ kv }, _, options) => kv.list(askForPage(options))) },
  setMany: {
    ...write,
    operation: "set_many",
    start: forked(({ kv }, [entries], options) => kv.setMany(entries, options))
  },
  deleteRange: {
    ...otherWrite,
    operation: "delete_range",
    start: ({ audited, backend: { kv }, run }, _, options, done) =>
      inFiber(run, () => auditDeleteRange(audited, options, kv.deleteRange(options)), done)
  },
  openSession: { ...otherWrite, operation: "session", start: forked(({ kv }, _, options) => kv.openSession(options)) },
  outcome: {
    ...otherWrite,
    operation: "session",
    start: forked(({ kv }, [session, sequence], options) => kv.outcome(session, sequence, options))
  },
  compact: {
    ...otherWrite,
    operation: "compact",
    start: logged(
      ([revision]) => actions.compact(revision),
      ({ kv }, [revision], options) => kv.compact(revision, options)
    )
  },
  grantLease: {
    ...otherWrite,
    operation: "lease",
    start: forked(({ kv }, [lease], options) => kv.leases.grant(lease, options))
  },
  keepAlive: {
    ...write,
    hasReserve: true,
    operation: "keepAlive",
    start: forked((backend, [ids], options) => backend.keepAlive(ids, options))
  },
  revokeLease: {
    ...write,
    hasReserve: true,
    operation: "lease",
    start: forked(({ kv }, [id], options) => kv.leases.revoke(id, options))
  },
  getLease: { ...otherRead, operation: "lease", start: forked(({ kv }, [id], options) => kv.leases.get(id, options)) },
  listLeases: { ...otherRead, operation: "lease", start: forked(({ kv }, _, options) => kv.leases.list(options)) },
  status: {
    ...read,
    operation: "cluster",
    pool: "localCalls",
    start: forked((backend, _, __, { isTrusted }) => isTrusted ? backend.kv.status : backend.status)
  },
  metrics: { ...read, operation: "other", pool: "localCalls", start: forked(readMetrics) },
  join: {
    ...change,
    start: forked(({ kv }, [address], options, { isTrusted }) =>
      isTrusted ? kv.join(address, options) : Effect.fail(joinsElsewhere)
    )
  },
  addMember: {
    ...change,
    start: logged(
      ([member]) => actions.member(member.id, "added"),
      ({ kv }, [member], options) => kv.members.add(member, options)
    )
  },
  removeMember: {
    ...change,
    start: logged(([id]) => actions.member(id, "removed"), ({ kv }, [id], options) => kv.members.remove(id, options))
  },
  promoteMember: {
    ...change,
    start: logged(([id]) => actions.member(id, "promoted"), ({ kv }, [id], options) => kv.members.promote(id, options))
  },
  demoteMember: {
    ...change,
    start: logged(([id]) => actions.member(id, "demoted"), ({ kv }, [id], options) => kv.members.demote(id, options))
  },
  updateAddress: {
    ...change,
    start: logged(
      ([id, address]) => actions.address(id, address),
      ({ kv }, [id, address], options) => kv.members.updateAddress(id, address, options)
    )
  },
  transferLeadership: {
    ...change,
    start: logged(([to]) => actions.transfer(to), ({ kv }, [to], options) => kv.transferLeadership(to, options))
  },
  watch: {
    ...read,
    operation: "watch",
    pool: "watches",
    check: ([range], options) => {
      const { timeout, ...others } = options as CallOptions
      const watch = Requests.watchOf(range, others)
      return watch instanceof InvalidRequest ? watch : Requests.deadlineOf("call", { timeout })
    }
  },
  entries: {
    ...read,
    operation: "list",
    pool: "lists",
    check: (_, options) => checkEntries(options)
  },
  snapshot: {
    ...read,
    operation: "snapshot",
    role: "admin",
    pool: "backups",
    check: (_, options) => Requests.deadlineOf("call", options)
  }
}

/** A row, for a call whose name is known only at run time. */
export interface CallRow extends Omit<Policy<RequestName>, "isRead"> {
  readonly isRead: boolean | ((args: ReceivedCall["args"]) => boolean)
  readonly check: (args: ReceivedCall["args"], options: object, maxValueBytes: number) => unknown
  readonly start:
    | ((context: Context, args: ReceivedCall["args"], options: object, done: Done<unknown, ServiceError>) => Cancel)
    | undefined
}

/** All rows have their fields in one order, so that they have one shape. */
export const callRows: ReadonlyMap<RequestName, CallRow> = new Map(
  Object.entries(rows).map(([name, { check, hasReserve, isRead, operation, pool, role, start }]) => [
    name as RequestName,
    {
      operation,
      role,
      pool,
      hasReserve,
      isRead,
      check: check ?? checkCall.bind(null, name as CallName),
      start
    } as unknown as CallRow
  ])
)
