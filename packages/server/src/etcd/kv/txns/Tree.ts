/** A `TxnRequest` with its nested txns, checked as etcd checks it. */
import { isWithin, type KeyInterval } from "@distkv/core/internal"
import { Status, statuses } from "../../calls/Status.ts"
import type { Received } from "../../wire/MessageTypes.ts"
import { toInterval } from "../Keys.ts"
import { parseQuery } from "../ranges/Query.ts"
import { type Condition, parseCondition } from "./Conditions.ts"
import { parseDelete, parsePut, type Step } from "./Steps.ts"

export interface Tree {
  readonly _tag: "Txn"
  readonly conditions: ReadonlyArray<Condition>
  readonly success: Branch
  readonly failure: Branch
}

export type Branch = ReadonlyArray<Step | Tree>

/** The branches that a txn takes. */
export interface Path {
  readonly succeeded: boolean
  readonly items: ReadonlyArray<Step | Path>
}

/** The most compares, and the most operations of a branch. A nested txn has what its parents leave. */
export const maxOperations = 128
/** etcd's limit for a request. Here it applies to the values alone, so that the largest value fits into a txn. */
const requestBytes = 1.5 * 1024 * 1024

const parseAll = <A, B>(all: ReadonlyArray<A>, parse: (one: A) => B | Status): ReadonlyArray<B> | Status => {
  const parsed: Array<B> = []
  for (const one of all) {
    const result = parse(one)
    if (result instanceof Status) return result
    parsed.push(result)
  }
  return parsed
}

const parseOperation = (op: Received<"RequestOp">, room: number, maxValueBytes: number): Step | Tree | Status => {
  if (op.request_put !== undefined) return parsePut(op.request_put, maxValueBytes)
  if (op.request_delete_range !== undefined) return parseDelete(op.request_delete_range)
  if (op.request_txn !== undefined) return parseLevel(op.request_txn, room, maxValueBytes)
  if (op.request_range === undefined) return statuses.keyNotFound
  const query = parseQuery(op.request_range)
  if (query instanceof Status) return query
  return { _tag: "Range", keys: query.keys, query, serializable: op.request_range.serializable }
}

const parseLevel = (request: Received<"TxnRequest">, room: number, maxValueBytes: number): Tree | Status => {
  const left = room - Math.max(request.compare.length, request.success.length, request.failure.length)
  if (left < 0) return statuses.tooManyOperations
  const conditions = parseAll(request.compare, parseCondition)
  if (conditions instanceof Status) return conditions
  const parse = (op: Received<"RequestOp">) => parseOperation(op, left, maxValueBytes)
  const success = parseAll(request.success, parse)
  if (success instanceof Status) return success
  const failure = parseAll(request.failure, parse)
  return failure instanceof Status ? failure : { _tag: "Txn", conditions, success, failure }
}

/** Calls `visit` with all conditions and steps, in both branches and at every level. */
export const visitAll = (tree: Tree, visit: (part: Condition | Step) => void): void => {
  for (const condition of tree.conditions) visit(condition)
  for (const branch of [tree.success, tree.failure]) {
    for (const item of branch) {
      if (item._tag === "Txn") visitAll(item, visit)
      else visit(item)
    }
  }
}

export const isWrite = (part: Condition | Step): boolean => "_tag" in part && part._tag !== "Range"

interface Changes {
  readonly puts: Set<string>
  readonly deletes: Array<KeyInterval>
}

/** The changes that a step or txn may make; null if one of its branches changes a key twice. */
const findChanges = (item: Step | Tree): Changes | null => {
  if (item._tag === "Put") return { puts: new Set([item.keys.key]), deletes: [] }
  if (item._tag !== "Txn") {
    return { puts: new Set(), deletes: item._tag === "Delete" && item.keys !== null ? [toInterval(item.keys)] : [] }
  }
  const [success, failure] = [joinChanges(item.success), joinChanges(item.failure)]
  return success === null || failure === null
    ? null
    : { puts: new Set([...success.puts, ...failure.puts]), deletes: [...success.deletes, ...failure.deletes] }
}

const deletesAny = (deletes: ReadonlyArray<KeyInterval>, keys: ReadonlySet<string>): boolean =>
  deletes.some((interval) => [...keys].some((key) => isWithin(interval, key)))

const joinChanges = (branch: Branch): Changes | null => {
  const all: Changes = { puts: new Set(), deletes: [] }
  for (const item of branch) {
    const own = findChanges(item)
    if (own === null || deletesAny(all.deletes, own.puts) || deletesAny(own.deletes, all.puts)) return null
    for (const key of own.puts) {
      if (all.puts.has(key)) return null
      all.puts.add(key)
    }
    all.deletes.push(...own.deletes)
  }
  return all
}

const hasConflict = (branch: Branch): boolean =>
  (branch.length > 1 || branch[0]?._tag === "Txn") && joinChanges(branch) === null

export interface ParsedTxn {
  readonly tree: Tree
  /** True if any branch has a put or a delete. */
  readonly writes: boolean
}

export const parseTxn = (request: Received<"TxnRequest">, maxValueBytes: number): ParsedTxn | Status => {
  const tree = parseLevel(request, maxOperations, maxValueBytes)
  if (tree instanceof Status) return tree
  if (hasConflict(tree.success) || hasConflict(tree.failure)) return statuses.duplicateKey
  let [writes, bytes] = [false, 0]
  visitAll(tree, (part) => {
    writes ||= isWrite(part)
    if ("value" in part) bytes += part.value.length
    else if ("test" in part && part.test.target === "value") bytes += part.test.operand.length
  })
  return writes && bytes > Math.max(requestBytes, maxValueBytes) ? statuses.tooLarge : { tree, writes }
}
