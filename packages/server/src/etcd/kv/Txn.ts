/** `KV.Txn`. Most txns become one txn of the store, and need no fiber. `txns/Paths.ts` executes the others. */
import type { Guard, InvalidRequest, Rights, ServiceError, TxnResult } from "@distkv/core"
import { denyRange, denyRole, type Done } from "@distkv/core/internal"
import { Cause, Effect, Exit, Option } from "effect"
import { auditTxn } from "../../access/Audit.ts"
import { type Call, type Method, unary } from "../calls/Method.ts"
import { Status, statuses } from "../calls/Status.ts"
import type { Received } from "../wire/MessageTypes.ts"
import { sendEncoded } from "./Encoded.ts"
import { Lister } from "./ranges/Lister.ts"
import { chooseConsistency } from "./ranges/Sources.ts"
import { explainLoss } from "./txns/Answers.ts"
import { toGuard } from "./txns/Conditions.ts"
import { encodeExecution, execute } from "./txns/Paths.ts"
import { compile, interpret, type Outcome, type Program } from "./txns/Program.ts"
import type { Step } from "./txns/Steps.ts"
import { findSwap, serveSwap } from "./txns/Swap.ts"
import { type Branch, maxOperations, parseTxn, type Tree, visitAll } from "./txns/Tree.ts"

type TxnCall = Call<"TxnResponse">

/** A txn is serializable if it has operations, and all of them are serializable ranges. */
const isSerializable = ({ failure, success }: Received<"TxnRequest">): boolean => {
  const isStale = (op: Received<"RequestOp">): boolean => op.request_range?.serializable === true
  return success.length + failure.length > 0 && success.every(isStale) && failure.every(isStale)
}

const isPlain = (item: Step | Tree): item is Step =>
  item._tag === "Range"
    ? item.query.at === undefined
    : item._tag === "Put"
    ? item.attachment !== null
    : item._tag !== "Txn"

/** Null if the store cannot execute the branch as it is. */
const compileBranch = (branch: Branch): Program | null => {
  const program = branch.every(isPlain) ? compile(branch, true) : null
  return program !== null && program.operations.length <= maxOperations ? program : null
}

/** The backend sees only the path that is taken, but all compares and branches count. */
const denyTree = (rights: Rights, tree: Tree): InvalidRequest | null => {
  let denial: InvalidRequest | null = null
  visitAll(tree, ({ keys }) => {
    if (keys !== null) denial ??= denyRange(rights, keys)
  })
  return denial
}

const serveByPath = (call: TxnCall, tree: Tree, serializable: boolean, returnsEntries: boolean): void => {
  const denial = denyTree(call.caller.rights, tree)
  if (denial !== null) return call.fail(denial)
  const options = { consistency: chooseConsistency(serializable), returnsEntries }
  const response = execute(call, tree, options, (execution) => encodeExecution(call, execution))
  call.fork(Effect.flatMap(response, (encoded) => sendEncoded(call, encoded)))
}

const respond = (call: TxnCall, tree: Tree, succeeded: boolean, outcome: Outcome): void => {
  const { after, answers, before, steps } = outcome
  if (!answers.some(({ lacksEntries }) => lacksEntries)) {
    return call.reply({
      header: call.node.header(after),
      succeeded,
      responses: answers.map(({ response }) => response)
    })
  }
  if (after === before) return serveByPath(call, tree, false, false)
  const execution = { path: { succeeded, items: steps }, outcome, lister: new Lister(call), listings: new Map() }
  const response = Effect.mapError(encodeExecution(call, execution), explainLoss(outcome))
  call.fork(Effect.flatMap(response, (encoded) => sendEncoded(call, encoded)))
}

const serveDirectly = (
  call: TxnCall,
  tree: Tree,
  guards: ReadonlyArray<Guard>,
  success: Program,
  failure: Program
): void => {
  const txn = { if: guards, then: success.operations, else: failure.operations }
  const done: Done<TxnResult, ServiceError> = (exit) => {
    if (Exit.isSuccess(exit)) {
      const { responses, revision, succeeded } = exit.value
      return respond(call, tree, succeeded, interpret(succeeded ? success : failure, responses, revision))
    }
    const error = Option.getOrUndefined(Cause.findErrorOption(exit.cause))
    if (error?._tag === "CompareFailed") call.fail(statuses.keyNotFound)
    // Nothing was changed. The entries to return may have been too many.
    else if (error?._tag === "InvalidRequest") serveByPath(call, tree, false, false)
    else call.failCause(exit.cause)
  }
  call.onEnd(call.backend.txn(txn, { timeout: call.timeout }, auditTxn(call.caller, call.run, txn, done)))
}

export const txn: Method = unary({
  path: "/etcdserverpb.KV/Txn",
  json: ["/kv/txn"],
  request: "TxnRequest",
  response: "TxnResponse",
  role: "read",
  pool: "lightCalls",
  need: (request) => isSerializable(request) ? { revision: 0 } : "leader",
  serve: (call, request) => {
    const parsed = parseTxn(request, call.node.limits.maxValueBytes)
    if (parsed instanceof Status) return call.fail(parsed)
    const { tree, writes } = parsed
    const denial = writes ? denyRole(call.caller.rights, "write") : null
    if (denial !== null) return call.fail(denial)
    call.isWrite = writes
    if (isSerializable(request)) return serveByPath(call, tree, true, false)
    const swap = findSwap(tree)
    if (swap !== null) return serveSwap(call, swap)
    const guards = tree.conditions.map(toGuard)
    const [success, failure] = [compileBranch(tree.success), compileBranch(tree.failure)]
    if (success === null || failure === null || !guards.every((guard) => guard !== null)) {
      serveByPath(call, tree, false, true)
    } else serveDirectly(call, tree, guards, success, failure)
  }
})
