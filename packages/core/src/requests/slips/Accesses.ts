/** Which keys the calls of both APIs read or write. The arguments are not checked yet, so these functions may throw. */
import { intersect, type KeyInterval, keysWith } from "../../domain/KeyInterval.ts"
import type { Op, Txn, TxnRange } from "../../Txn.ts"

export type Access =
  /** `what` continues the sentence "the function …". */
  | { readonly _tag: "Write"; readonly what: string; readonly remedy: string }
  | { readonly _tag: "Read"; readonly keys: ReadonlyArray<string>; readonly ranges: ReadonlyArray<KeyInterval> }

/** Tells the access of a call from its first argument. */
export type DescribeCall = (first: never) => Access

export interface CallTable {
  readonly reads: Readonly<Record<string, DescribeCall>>
  readonly writes: Readonly<Record<string, DescribeCall>>
}

export const describeWrite = (key: string): Access => ({
  _tag: "Write",
  what: `writes ${JSON.stringify(key)} without tx`,
  remedy: "Use tx or tx.collection(…), or write after the transaction"
})

/** For a call that `tx` does not have. */
const describeOther = (what: string) => (): Access => ({
  _tag: "Write",
  what,
  remedy: "Make that call before or after the transaction"
})

export const describeNesting = (): Access => ({
  _tag: "Write",
  what: "starts another transaction",
  remedy: "Pass tx to the inner function instead"
})

const grantLease = describeOther("grants a lease")
const holdLock = describeOther("takes a lock that it may keep")
const campaign = describeOther("campaigns in an election")
const changeSchedule = describeOther("changes a schedule")

const describeRead = (keys: ReadonlyArray<string>, ranges: ReadonlyArray<TxnRange> = [], base = ""): Access => ({
  _tag: "Read",
  keys: keys.map((key) => base + key),
  ranges: ranges.flatMap(({ from = "", prefix = "", to }) =>
    intersect(keysWith(base + prefix), { from: base + from, to: to === undefined ? null : base + to }) ?? []
  )
})

const describeRangeDelete = ({ from = "", prefix = from }: TxnRange): Access => describeWrite(`${prefix}…`)

const describeTxn = (txn: Txn): Access => {
  const ops: ReadonlyArray<Op> = [...txn.then ?? [], ...txn.else ?? []]
  for (const op of ops) {
    if ("set" in op) return describeWrite(op.set.key)
    if ("delete" in op) return describeWrite(op.delete.key)
    if ("deleteRange" in op) return describeRangeDelete(op.deleteRange)
  }
  if (txn.grant !== undefined) return grantLease()
  return describeRead(
    ops.flatMap((op) => "get" in op ? op.get.key : []),
    ops.flatMap((op) => "list" in op ? op.list : [])
  )
}

export const describeCollection = (prefix: string): CallTable => {
  const get = (key: string): Access => describeRead([key], [], prefix)
  const list = (range: TxnRange = {}): Access => describeRead([], [range], prefix)
  const set = (key: string): Access => describeWrite(prefix + key)
  const getMany = (keys: ReadonlyArray<string>): Access => describeRead(keys, [], prefix)
  return { reads: { get, getEntry: get, getMany, list, entries: list }, writes: { set, update: set, delete: set } }
}

/** Any write to a collection may change the answer of a lookup. */
export const describeIndexCalls = (prefix: string): CallTable => {
  const lookUp = (): Access => describeRead([], [{}], prefix)
  return { reads: { get: lookUp, list: lookUp }, writes: {} }
}

/** `withLock` is missing, because its lock ends with its body. */
export const storeCalls: CallTable = {
  reads: describeCollection("").reads,
  writes: {
    set: describeWrite,
    delete: describeWrite,
    modify: describeWrite,
    increment: describeWrite,
    setMany: (entries: ReadonlyArray<readonly [string, unknown]>) =>
      entries.length === 0 ? describeRead([]) : describeWrite(entries[0]![0]),
    deleteRange: describeRangeDelete,
    txn: describeTxn,
    lease: grantLease,
    lock: holdLock,
    tryLock: holdLock,
    whileLeader: campaign
  }
}

export const leaseCalls: CallTable = {
  reads: {},
  writes: { grant: grantLease, revoke: describeOther("revokes a lease") }
}

export const electionCalls: CallTable = { reads: {}, writes: { campaign } }

export const describeSchedule: DescribeCall = describeOther("declares a schedule")

export const scheduleCalls: CallTable = {
  reads: {},
  writes: { runNow: changeSchedule, pause: changeSchedule, resume: changeSchedule }
}

export const describeQueue = (name: string): CallTable => {
  const add = (): Access => ({
    _tag: "Write",
    what: `adds a job to the queue ${JSON.stringify(name)} without tx`,
    remedy: "Pass the result of the queue's ops(data) to tx.add"
  })
  const change = describeOther(`changes the queue ${JSON.stringify(name)}`)
  const changes = ["cancel", "clear", "drop", "pause", "resume", "retry", "runNow"].map((call) => [call, change])
  return { reads: {}, writes: { add, addMany: add, ...Object.fromEntries(changes) } }
}

/** None of those calls has more than three arguments. */
export type AnyCall = (first: unknown, second: unknown, third: unknown) => unknown

/** A copy of `calls` in which those of the table are wrapped. */
export const wrapCalls = <Calls extends object>(
  calls: Calls,
  table: CallTable,
  wrap: (call: AnyCall, describe: DescribeCall) => AnyCall
): Calls => {
  const wrapped = { ...calls } as Record<string, AnyCall | undefined>
  for (const kind of ["reads", "writes"] as const) {
    for (const name in table[kind]) wrapped[name] &&= wrap(wrapped[name], table[kind][name]!)
  }
  return wrapped as Calls
}
