/**
 * One row for each remote call, beside its signature in `Call.ts`. A client and a node run the same checks, whose
 * arguments may be anything. A new call does not compile without its row.
 */
import {
  type AtRevision,
  type CallOptions,
  type Checked,
  checkKeepAlives,
  checkKeys,
  checkLeaseList,
  checkSetMany,
  type Command,
  type EntriesOptions,
  findFootprint,
  InvalidRequest,
  type ReadOptions,
  Requests,
  type ServiceError,
  txnCommand,
  type WriteOptions
} from "@distkv/core/internal/contract"
import type { Call, CallName } from "./Call.ts"
import {
  asClusterError,
  asGetError,
  asReadError,
  asShutdown,
  asWriteError,
  orCompacted,
  orLeaseNotFound
} from "./Errors.ts"
import type { Failure } from "./Link.ts"

/**
 * - `read`: has no effect.
 * - `keyed`: takes effect once even if it is repeated.
 * - `numberable`: becomes `keyed` with an idempotency key.
 * - `write`: could take effect twice.
 */
export type CallKind = "read" | "keyed" | "numberable" | "write"

interface Row<Args, Options> {
  /** Names the call in frames. Codes never change, and streams have 25 to 27. */
  readonly code: number
  readonly kind: CallKind
  /** Refuses unknown options, and returns the timeout in milliseconds. */
  readonly deadline: (options: Options) => number | InvalidRequest
  /** Checks a write by making its command. */
  readonly command?: (args: Args, options: Options, maxValueBytes: number) => Checked<Command>
  /** Other checks. An `InvalidRequest` among the results refuses the call. */
  readonly check?: (args: Args, options: Options) => ReadonlyArray<unknown>
  /** Converts a failure to an error that the call of `DistKv` declares. */
  readonly toError: (failure: Failure) => ServiceError
}

const { atOf, deadlineOf, demandOf, keyOf, leaseOf, pageOf, placeOf } = Requests

const invalid = (message: string): InvalidRequest => new InvalidRequest({ message })

const allow =
  (names: Parameters<typeof deadlineOf>[0]) => (options: CallOptions | undefined): number | InvalidRequest =>
    deadlineOf(names, options)

const checkRead = (
  what: unknown,
  options: ReadOptions & AtRevision | undefined
): ReadonlyArray<unknown> => [what, demandOf(options), atOf(options)]

const checkTexts = (texts: ReadonlyArray<unknown>, count: number): ReadonlyArray<InvalidRequest> =>
  texts.length === count && texts.every((text) => typeof text === "string")
    ? []
    : [invalid("ids and addresses must be strings")]

// Nodes answer with `Compacted` only if `atRevision` is set, and with `LeaseNotFound` only if a lease is named.
const read = { kind: "read", deadline: allow("read"), toError: orCompacted(asReadError) } as const
const write = { kind: "numberable", deadline: allow("write"), toError: asWriteError } as const
const question = { kind: "read", deadline: allow("call"), toError: asReadError } as const
/** An unused session only takes up a place, so opening one can be repeated. */
const session = { kind: "keyed", deadline: allow("call"), toError: asWriteError } as const
const change = { kind: "write", deadline: allow("call"), toError: asClusterError } as const
const memberChange = { ...change, deadline: allow("change"), check: (args: readonly [string]) => checkTexts(args, 1) }

export const callRows = {
  get: {
    ...read,
    code: 0,
    check: ([key], options) => checkRead(keyOf(key), options),
    toError: orCompacted(asGetError)
  },
  set: {
    ...write,
    code: 1,
    deadline: allow("set"),
    command: ([key, value], options, most) => Requests.setCommand(key, value, options, most),
    toError: orLeaseNotFound(asWriteError)
  },
  delete: {
    ...write,
    code: 2,
    deadline: allow("delete"),
    command: ([key], options) => Requests.deleteCommand(key, options)
  },
  txn: {
    ...write,
    code: 3,
    command: ([txn], _, most) => txnCommand(txn, most),
    toError: orLeaseNotFound(orCompacted(asWriteError))
  },
  getMany: { ...read, code: 4, check: ([keys], options) => checkRead(checkKeys(keys), options) },
  list: { ...read, code: 5, deadline: allow("list"), check: (_, options) => checkRead(pageOf(options), options) },
  setMany: { ...write, code: 6, command: ([entries], _, most) => checkSetMany(entries, most) },
  deleteRange: {
    ...write,
    code: 7,
    deadline: allow("deleteRange"),
    command: (_, options) => Requests.deleteRangeCommand(options!)
  },
  openSession: { ...session, code: 8 },
  outcome: {
    ...session,
    code: 9,
    check: ([session, sequence]): ReadonlyArray<unknown> => [
      typeof session === "string" ? Requests.keyPlaceOf({ session, sequence }) : invalid("a session must be a string")
    ]
  },
  compact: {
    code: 10,
    kind: "write",
    deadline: allow("call"),
    command: ([revision]) => Requests.compactCommand(revision),
    toError: orCompacted(asWriteError)
  },
  grantLease: {
    ...write,
    code: 11,
    check: ([lease]) => [Requests.grantOf(lease)],
    toError: (failure) => failure._tag === "LeaseExists" ? failure : asWriteError(failure)
  },
  keepAlive: {
    ...question,
    code: 12,
    check: ([ids], options) => [Array.isArray(ids) ? checkKeepAlives(ids, options) : invalid("leases must be an array")]
  },
  revokeLease: { ...write, code: 13, check: ([id]) => [leaseOf(id)], toError: orLeaseNotFound(asWriteError) },
  getLease: { ...question, code: 14, check: ([id]) => [leaseOf(id)], toError: orLeaseNotFound(asReadError) },
  listLeases: {
    ...question,
    code: 15,
    deadline: (options) => {
      const list = checkLeaseList(options)
      return list instanceof InvalidRequest ? list : list.timeout
    }
  },
  status: { ...question, code: 16, toError: asShutdown },
  metrics: { ...question, code: 17, toError: asShutdown },
  join: { ...memberChange, code: 18, deadline: allow("join") },
  addMember: {
    ...change,
    code: 19,
    check: ([member]) => checkTexts([member?.id, member?.address, member?.publicKey], 3)
  },
  removeMember: { ...memberChange, code: 20 },
  promoteMember: { ...memberChange, code: 21 },
  demoteMember: { ...memberChange, code: 22 },
  updateAddress: { ...change, code: 23, check: (args) => checkTexts(args, 2) },
  transferLeadership: { ...change, code: 24, check: ([to = ""]) => checkTexts([to], 1) }
} satisfies { readonly [Name in CallName]: Row<Call<Name>["args"], Call<Name>["options"]> }

export type CallError<Name extends CallName> = ReturnType<(typeof callRows)[Name]["toError"]>

/** A call that has passed its checks. */
export type CheckedCall<Name extends CallName = CallName> = Call<Name> & { readonly timeoutMs: number }

const isRefusal = (checked: unknown): checked is InvalidRequest => checked instanceof InvalidRequest

/** Returns the first refusal, if there is one. */
export const checkCall = <Name extends CallName>(
  name: Name,
  args: ReadonlyArray<unknown>,
  options: unknown,
  maxValueBytes: number
): CheckedCall<Name> | InvalidRequest => {
  const row = callRows[name] as Row<unknown, unknown>
  const command = row.command?.(args, options, maxValueBytes)
  if (isRefusal(command)) return command
  const refusal = row.check?.(args, options).find(isRefusal)
  if (refusal !== undefined) return refusal
  const timeoutMs = row.deadline(options)
  if (isRefusal(timeoutMs)) return timeoutMs
  const place = placeOf(options as WriteOptions | undefined)
  if (isRefusal(place)) return place
  return { name, args, options, timeoutMs, footprint: command && findFootprint(command) } as CheckedCall<Name>
}

/** Checks the options of the stream `entries`, and returns its timeout in milliseconds. */
export const checkEntries = (options: EntriesOptions): number | InvalidRequest =>
  checkRead(pageOf(options), options).find(isRefusal) ?? deadlineOf("entries", options)
