/** How a node serves each call and stream of the frames. A new call does not compile without its row. */
import type { FrameRequest, ReceivedCall, RequestName, StreamRequest } from "@distkv/client/internal"
import { type AccessRole, type CallOptions, InvalidRequest, type ServiceError, type Txn } from "@distkv/core"
import {
  type Backend,
  type Cancel,
  checkKeepAlives,
  checkLeaseList,
  type Done,
  inFiber,
  Requests,
  type Run,
  txnCommand
} from "@distkv/core/internal"
import { Effect } from "effect"
import type { Resource } from "../access/admission/Limits.ts"
import type { Serving } from "./Serving.ts"

type Named<Name extends RequestName> = Extract<FrameRequest, { readonly name: Name }>
type Args<Name extends RequestName> = Named<Name>["args"]
type Options<Name extends RequestName> = NonNullable<Named<Name>["options"]>

export interface Context {
  /** Does only what the caller may do. */
  readonly backend: Backend
  readonly run: Run
  readonly serving: Serving
}

interface Policy<Name extends RequestName> {
  /** The operation in the metrics, as for HTTP. */
  readonly operation: string
  /** The least role. The caller's backend checks keys, leases and sessions. */
  readonly role: AccessRole
  readonly pool: Resource
  /** True if it changes nothing, and so can be refused until its answer is written. */
  readonly isRead: boolean | ((args: Args<Name>) => boolean)
  /**
   * Checks of the arguments, which may be anything, for the code that checks rights and for services that are not a
   * node's own. An `InvalidRequest` among the results refuses the call.
   */
  readonly check: (args: Args<Name>, options: Options<Name>, maxValueBytes: number) => ReadonlyArray<unknown>
}

type Start<Name extends RequestName> = (
  context: Context,
  args: Args<Name>,
  options: Options<Name>,
  done: Done<unknown, ServiceError>
) => Cancel

/** A stream has no `start`. */
type Row<Name extends RequestName> =
  & Policy<Name>
  & (Name extends StreamRequest["name"] ? { readonly start?: undefined } : { readonly start: Start<Name> })

const forked = <A, O>(
  call: (backend: Backend, args: A, options: O, serving: Serving) => Effect.Effect<unknown, ServiceError>
) =>
({ backend, run, serving }: Context, args: A, options: O, done: Done<unknown, ServiceError>): Cancel =>
  inFiber(run, () => call(backend, args, options, serving), done)

const { atOf, deadlineOf, demandOf, keyOf, leaseOf, pageOf, placeOf } = Requests

const invalid = (message: string): InvalidRequest => new InvalidRequest({ message })

const checkTexts = (texts: ReadonlyArray<unknown>, count: number): InvalidRequest | null =>
  texts.length === count && texts.every((text) => typeof text === "string")
    ? null
    : invalid("ids and addresses must be strings")

const checkCall = (_: unknown, options: CallOptions) => [deadlineOf("call", options)]
const checkWrite = (options: CallOptions) => [deadlineOf("write", options), placeOf(options)]
const checkChange = (args: readonly [string], options: CallOptions) => [
  checkTexts(args, 1),
  deadlineOf("change", options)
]

const onlyReads = ([txn]: readonly [Txn]): boolean =>
  [txn.then, txn.else].every((ops = []) => ops.every((op) => "get" in op || "list" in op))

const joinsElsewhere = invalid(
  "join works only in the process of the joining node; a remote client adds a node with members.add"
)

const read = { role: "read", pool: "lightCalls", isRead: true } as const
const write = { role: "write", pool: "lightCalls", isRead: false } as const
const otherRead = { ...read, pool: "otherCalls" } as const
const otherWrite = { ...write, pool: "otherCalls" } as const
const change = { ...otherWrite, operation: "cluster", role: "admin" } as const

const rows: { readonly [Name in RequestName]: Row<Name> } = {
  get: {
    ...read,
    operation: "get",
    check: ([key], options) => [keyOf(key), demandOf(options), atOf(options), deadlineOf("read", options)],
    start: ({ backend }, args, options, done) => backend.get(args[0], options, done)
  },
  set: {
    ...write,
    operation: "set",
    check: ([key, value], options, most) => [
      Requests.setCommand(key, value, options, most),
      deadlineOf("set", options),
      placeOf(options)
    ],
    start: ({ backend }, args, options, done) => backend.set(args[0], args[1], options, done)
  },
  delete: {
    ...write,
    operation: "delete",
    check: ([key], options) => [Requests.deleteCommand(key, options), deadlineOf("delete", options), placeOf(options)],
    start: ({ backend }, args, options, done) => backend.delete(args[0], options, done)
  },
  txn: {
    ...read,
    operation: "txn",
    isRead: onlyReads,
    check: ([txn], options, most) => [txnCommand(txn, most), ...checkWrite(options)],
    start: ({ backend }, args, options, done) => backend.txn(args[0], options, done)
  },
  getMany: {
    ...read,
    operation: "get",
    check: ([keys], options) => [Requests.keysOf(keys), demandOf(options), atOf(options), deadlineOf("read", options)],
    start: forked(({ kv }, [keys], options) => kv.getMany(keys, options))
  },
  list: {
    ...otherRead,
    operation: "list",
    check: (_, options) => [pageOf(options), demandOf(options), atOf(options), deadlineOf("list", options)],
    start: forked(({ kv }, _, options) => kv.list(options))
  },
  setMany: {
    ...write,
    operation: "set_many",
    check: ([entries], options, most) => [
      Requests.setManyCommand(entries, most),
      ...checkWrite(options)
    ],
    start: forked(({ kv }, [entries], options) => kv.setMany(entries, options))
  },
  deleteRange: {
    ...otherWrite,
    operation: "delete_range",
    check: (_, options) => [Requests.deleteRangeCommand(options), deadlineOf("deleteRange", options), placeOf(options)],
    start: forked(({ kv }, _, options) => kv.deleteRange(options))
  },
  openSession: {
    ...otherWrite,
    operation: "session",
    check: checkCall,
    start: forked(({ kv }, _, options) => kv.openSession(options))
  },
  outcome: {
    ...otherWrite,
    operation: "session",
    check: ([session, sequence], options) => [
      typeof session === "string" ? Requests.keyPlaceOf({ session, sequence }) : invalid("a session must be a string"),
      deadlineOf("call", options)
    ],
    start: forked(({ kv }, [session, sequence], options) => kv.outcome(session, sequence, options))
  },
  compact: {
    ...otherWrite,
    operation: "compact",
    check: ([revision], options) => [Requests.compactCommand(revision), deadlineOf("call", options)],
    start: forked(({ kv }, [revision], options) => kv.compact(revision, options))
  },
  grantLease: {
    ...otherWrite,
    operation: "lease",
    check: ([lease], options) => [Requests.grantOf(lease), ...checkWrite(options)],
    start: forked(({ kv }, [lease], options) => kv.leases.grant(lease, options))
  },
  keepAlive: {
    ...write,
    operation: "keepAlive",
    check: ([ids], options) =>
      Array.isArray(ids) ? [checkKeepAlives(ids, options)] : [invalid("leases must be an array")],
    start: forked((backend, [ids], options) => backend.keepAlive(ids, options))
  },
  revokeLease: {
    ...otherWrite,
    operation: "lease",
    check: ([id], options) => [leaseOf(id), ...checkWrite(options)],
    start: forked(({ kv }, [id], options) => kv.leases.revoke(id, options))
  },
  getLease: {
    ...otherRead,
    operation: "lease",
    check: ([id], options) => [leaseOf(id), deadlineOf("call", options)],
    start: forked(({ kv }, [id], options) => kv.leases.get(id, options))
  },
  listLeases: {
    ...otherRead,
    operation: "lease",
    check: (_, options) => [checkLeaseList(options)],
    start: forked(({ kv }, _, options) => kv.leases.list(options))
  },
  status: {
    ...read,
    operation: "cluster",
    pool: "localCalls",
    check: checkCall,
    start: forked((backend, _, __, { isTrusted }) => isTrusted ? backend.kv.status : backend.status)
  },
  metrics: { ...read, operation: "other", pool: "localCalls", check: checkCall, start: forked(({ kv }) => kv.metrics) },
  join: {
    ...change,
    check: (args, options) => [checkTexts(args, 1), deadlineOf("join", options)],
    start: forked(({ kv }, [address], options, { isTrusted }) =>
      isTrusted ? kv.join(address, options) : Effect.fail(joinsElsewhere)
    )
  },
  addMember: {
    ...change,
    check: ([member], options) => [
      checkTexts([member?.id, member?.address, member?.publicKey], 3),
      deadlineOf("call", options)
    ],
    start: forked(({ kv }, [member], options) => kv.members.add(member, options))
  },
  removeMember: { ...change, check: checkChange, start: forked(({ kv }, [id], opts) => kv.members.remove(id, opts)) },
  promoteMember: { ...change, check: checkChange, start: forked(({ kv }, [id], opts) => kv.members.promote(id, opts)) },
  demoteMember: { ...change, check: checkChange, start: forked(({ kv }, [id], opts) => kv.members.demote(id, opts)) },
  updateAddress: {
    ...change,
    check: (args, options) => [checkTexts(args, 2), deadlineOf("call", options)],
    start: forked(({ kv }, [id, address], options) => kv.members.updateAddress(id, address, options))
  },
  transferLeadership: {
    ...change,
    check: ([to = ""], options) => [checkTexts([to], 1), deadlineOf("call", options)],
    start: forked(({ kv }, [to], options) => kv.transferLeadership(to, options))
  },
  watch: {
    ...read,
    operation: "watch",
    pool: "watches",
    check: ([range], options) => {
      const { timeout, ...others } = options as CallOptions
      return [Requests.watchOf(range, others), deadlineOf("call", { timeout })]
    }
  },
  entries: {
    ...read,
    operation: "list",
    pool: "lists",
    check: (_, options) => [pageOf(options), demandOf(options), atOf(options), deadlineOf("entries", options)]
  },
  snapshot: { ...read, operation: "snapshot", role: "admin", pool: "backups", check: checkCall }
}

/** A row, for a call whose name is known only at run time. */
export interface CallRow extends Omit<Policy<RequestName>, "isRead" | "check"> {
  readonly isRead: boolean | ((args: ReceivedCall["args"]) => boolean)
  readonly check: (args: ReceivedCall["args"], options: object, maxValueBytes: number) => ReadonlyArray<unknown>
  readonly start:
    | ((context: Context, args: ReceivedCall["args"], options: object, done: Done<unknown, ServiceError>) => Cancel)
    | undefined
}

/** All rows have their fields in one order, so that they have one shape. */
export const callRows: ReadonlyMap<RequestName, CallRow> = new Map(
  Object.entries(rows).map(([name, { check, isRead, operation, pool, role, start }]) => [
    name as RequestName,
    { operation, role, pool, isRead, check, start } as unknown as CallRow
  ])
)
