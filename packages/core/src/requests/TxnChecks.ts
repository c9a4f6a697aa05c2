/** Checks the arguments of `txn`, and makes its command. */
import { InvalidRequest } from "../DistKvError.ts"
import { findUnknownName } from "../domain/calls/Capture.ts"
import { findClaim } from "../domain/calls/JobClaim.ts"
import { isError } from "../domain/calls/Realms.ts"
import { countGuardedEntries, findUnchangedRange, type UnchangedGuard } from "../domain/calls/UnchangedRange.ts"
import { type CommandOf, type Grant, maxWideTxnOperations } from "../domain/Command.ts"
import { isBound } from "../domain/Entry.ts"
import { findIndexRequest } from "../domain/indexes/IndexRequest.ts"
import type { Revision } from "../domain/Position.ts"
import {
  Comparison,
  conflictIn,
  GuardedNumber,
  maxTxnEntries,
  type TxnGuard,
  type TxnOperation
} from "../domain/Txn.ts"
import type { Guard, Op, Txn, TxnIncrementOptions, TxnListOptions } from "../Txn.ts"
import { attachNames, checkSetAttachment, isAttaching } from "./AttachChecks.ts"
import { type Checked, checkFlag, checkRevision, invalid, isObject, keyOf } from "./Checks.ts"
import { checkClaim } from "./ClaimChecks.ts"
import { grantOf } from "./GrantChecks.ts"
import { checkIncrement, incrementNames } from "./IncrementChecks.ts"
import { checkIndexRequest } from "./IndexChecks.ts"
import { atOf, pageOf } from "./Requests.ts"
import { checkValue, checkWrittenValue, deleteRangeCommand } from "./WriteChecks.ts"

type Fields = Readonly<Record<string, unknown>>

const ranges = ["prefix", "from", "to", "all"]

/** The names of the options of each operation. */
const optionNames: Readonly<Record<string, ReadonlySet<string>>> = {
  set: new Set(["key", "value", "previous", "keepValue", "increment", ...attachNames]),
  delete: new Set(["key", "previous"]),
  deleteRange: new Set([...ranges, "limit"]),
  get: new Set(["key", "atRevision"]),
  list: new Set(
    [
      "prefix",
      "from",
      "to",
      "after",
      "limit",
      "keysOnly",
      "reverse",
      "count",
      "atRevision"
    ] satisfies ReadonlyArray<keyof TxnListOptions>
  )
}

const operationNames = new Set(Object.keys(optionNames))
const guardNames = new Set(["key", "target", "op", "operand"])
const rangeNames = new Set(ranges)
const unchangedNames = new Set(["unchanged", "revision", "count"])
const boundNames = new Set(["from", "to"])
const txnNames = new Set(["if", "then", "else", "grant", "claim", "index"])

/** Refuses anything but an object with only these fields. */
const checkFields = (what: string, value: unknown, names: ReadonlySet<string>): InvalidRequest | null => {
  if (!isObject(value)) return invalid(`${what} must be an object`)
  const unknown = findUnknownName(value, names)
  return unknown === undefined ? null : invalid(`${what} has the unknown option ${JSON.stringify(unknown)}`)
}

const isComparison = (value: unknown): value is Comparison => Comparison.literals.includes(value as Comparison)
const isNumberTarget = (value: unknown): value is GuardedNumber =>
  GuardedNumber.literals.includes(value as GuardedNumber)

export const checkGuard = (guard: Guard): Checked<TxnGuard> => {
  if (isObject(guard) && "empty" in guard) {
    const flaw = checkFields("a guard", guard, new Set(["empty"])) ??
      checkFields("the range of a guard", guard.empty, rangeNames)
    if (flaw !== null) return flaw
    const command = deleteRangeCommand(guard.empty)
    if (command instanceof InvalidRequest) return invalid(command.message.replace("a range delete", "an empty guard"))
    return command._tag === "DeleteRange" ? { _tag: "Empty", range: command.range } : invalid("a guard has no range")
  }
  const flaw = checkFields("a guard", guard, guardNames)
  if (flaw !== null) return flaw
  const key = keyOf(guard.key)
  if (key instanceof InvalidRequest) return key
  const { op: comparison } = guard
  if (!isComparison(comparison)) return invalid("the op of a guard must be =, !=, < or >")
  if (guard.target === "value") {
    const operand = checkValue(guard.operand, Number.MAX_SAFE_INTEGER)
    return operand instanceof InvalidRequest ? operand : { _tag: "Value", key, comparison, operand }
  }
  const { target } = guard
  if (!isNumberTarget(target)) {
    return invalid("the target of a guard must be version, createRevision, modRevision, lease or value")
  }
  const operand = checkRevision("the operand of a guard", guard.operand, 0)
  if (operand instanceof InvalidRequest) return operand
  return operand === null ? invalid("a guard needs an operand") : { _tag: "Number", key, target, comparison, operand }
}

const checkAnyGuard = (given: Guard): Checked<TxnGuard | UnchangedGuard> => {
  const guard = isObject(given) ? findUnchangedRange(given) : undefined
  if (guard === undefined) return checkGuard(given)
  const flaw = checkFields("a guard", guard, unchangedNames) ?? checkFields("unchanged", guard.unchanged, boundNames)
  if (flaw !== null) return flaw
  const { count, revision, unchanged: { from, to } } = guard
  const bounds = to === undefined ? [from] : [from, to]
  return bounds.every((bound) => typeof bound === "string" && isBound(bound)) &&
      [revision, count].every((number) => Number.isSafeInteger(number) && number >= 0)
    ? { _tag: "Unchanged", range: { _tag: "Between", from, to: to ?? null }, revision: revision as Revision, count }
    : invalid("a guard for an unchanged range needs its bounds, a revision and a count")
}

export const checkOperation = (maxValueBytes: number) => (op: Op): Checked<TxnOperation> => {
  const names = isObject(op) && findUnknownName(op, operationNames) === undefined ? Object.keys(op) : []
  const name = names[0] ?? ""
  const known = Object.hasOwn(optionNames, name) ? optionNames[name] : undefined
  if (names.length !== 1 || known === undefined) {
    return invalid("an operation must be one of: set, delete, deleteRange, get, list")
  }
  const options: unknown = (op as unknown as Fields)[name]
  const flaw = checkFields(`the operation ${name}`, options, known)
  if (flaw !== null) return flaw
  if ("deleteRange" in op) {
    const command = deleteRangeCommand(op.deleteRange)
    if (command instanceof InvalidRequest) return command
    return command._tag === "DeleteRange"
      ? { _tag: "DeleteRange", range: command.range, limit: command.limit ?? null }
      : invalid("a range delete needs a range")
  }
  if ("list" in op) return checkList(op.list)
  return checkKeyOperation(op, maxValueBytes)
}

const checkList = (options: TxnListOptions): Checked<TxnOperation> => {
  const page = pageOf(options)
  if (page instanceof InvalidRequest) return page
  const at = atOf(options)
  if (at instanceof InvalidRequest) return at
  const { after, count, limit, scan } = page
  const { from, keysOnly, prefix, reverse, to } = scan
  const checkedPrefix = prefix === null ? null : keyOf(prefix)
  if (checkedPrefix instanceof InvalidRequest) return checkedPrefix
  return { _tag: "List", prefix: checkedPrefix, from, to, after, reverse, keysOnly, count, limit, at }
}

const checkKeyOperation = (
  op: Exclude<Op, { readonly deleteRange: unknown } | { readonly list: unknown }>,
  maxValueBytes: number
): Checked<TxnOperation> => {
  const key = keyOf("set" in op ? op.set.key : "delete" in op ? op.delete.key : op.get.key)
  if (key instanceof InvalidRequest) return key
  if ("get" in op) {
    const at = atOf(op.get)
    return at instanceof InvalidRequest ? at : { _tag: "Get", key, at }
  }
  const previous = checkFlag("previous", "set" in op ? op.set.previous : op.delete.previous)
  if (previous instanceof InvalidRequest) return previous
  if ("delete" in op) return { _tag: "Delete", key, previous }
  // The `op.set` of a collection carries the error of a value that does not encode. It may come from another copy of
  // this module, as the bundle of the Promise API is.
  const carried: unknown = op.set.value
  if (carried instanceof InvalidRequest) return carried
  if (isError(carried) && "_tag" in carried && carried._tag === "InvalidRequest") return invalid(carried.message)
  const value = checkWrittenValue(op.set.value, maxValueBytes)
  if (value instanceof InvalidRequest) return value
  const set = { _tag: "Set", key, value, previous, leaseId: null } as const
  if ("increment" in op.set && op.set.increment !== undefined) {
    if (value.length > 0 || previous || isAttaching(op.set)) {
      return invalid("with increment, a set must have an empty value and no other options")
    }
    const increment = checkFields("increment", op.set.increment, incrementNames) ??
      checkIncrement(op.set.increment as TxnIncrementOptions)
    return increment instanceof InvalidRequest ? increment : { ...set, increment }
  }
  if (!isAttaching(op.set)) return set
  const attached = checkSetAttachment(op.set, value)
  return attached instanceof InvalidRequest ? attached : { ...set, ...attached }
}

/** Checks each part of a list, and says which one is refused. */
const checkEach = <A, B>(name: keyof Txn, given: ReadonlyArray<A> | undefined, check: (part: A) => Checked<B>) => {
  if (given === undefined) return []
  if (!Array.isArray(given)) return invalid(`${name} must be an array`)
  if (given.length > maxWideTxnOperations) {
    return invalid(
      `${name} has ${given.length} ${
        name === "if" ? "guards" : "operations"
      }, and the limit is ${maxWideTxnOperations}: ` +
        "use fewer, or several txns"
    )
  }
  const all: Array<B> = []
  for (let i = 0; i < given.length; i++) {
    const checked = check(given[i])
    if (checked instanceof InvalidRequest) {
      const message = `${name}[${i}]: ${checked.message}`
      return new InvalidRequest({ message, ...(checked.tooLarge === true && { tooLarge: true }) })
    }
    all.push(checked)
  }
  return all
}

/** The key makes the txn a write wherever reads and writes are told apart, such as in the check of rights. */
const checkGrant = (given: NonNullable<Txn["grant"]>, whenHeld: ReadonlyArray<TxnOperation>): Checked<Grant> => {
  const checked = grantOf(given)
  if (checked instanceof InvalidRequest) return invalid(`grant: ${checked.message}`)
  const { id, ttl } = checked
  return id !== null && whenHeld.some((operation) => operation._tag === "Set" && operation.leaseId === id)
    ? { lease: id, ttl, owner: null }
    : invalid("grant needs an id, and a set in then with that id as its lease")
}

export const txnCommand = (txn: Txn, maxValueBytes: number): Checked<CommandOf<"GuardedTxn">> => {
  const flaw = checkFields("a txn", txn, txnNames) ??
    (findIndexRequest(txn) === undefined ? null : checkIndexRequest(txn))
  if (flaw !== null) return flaw
  const guards = checkEach("if", txn.if, checkAnyGuard)
  if (guards instanceof InvalidRequest) return guards
  if (countGuardedEntries(guards) > maxTxnEntries) return invalid(`the guards cover more than ${maxTxnEntries} entries`)
  const whenHeld = checkEach("then", txn.then, checkOperation(maxValueBytes))
  if (whenHeld instanceof InvalidRequest) return whenHeld
  const otherwise = checkEach("else", txn.else, checkOperation(maxValueBytes))
  if (otherwise instanceof InvalidRequest) return otherwise
  for (const [name, branch] of [["then", whenHeld], ["else", otherwise]] as const) {
    const key = conflictIn(branch)
    if (key !== null) {
      return invalid(
        `${name} sets ${JSON.stringify(key)} twice, or both sets and deletes it, perhaps as part of a range: ` +
          "change each key only once"
      )
    }
  }
  const claim = findClaim(txn) === undefined ? undefined : checkClaim(findClaim(txn), whenHeld.length)
  if (claim instanceof InvalidRequest) return claim
  const grant = txn.grant === undefined ? undefined : checkGrant(txn.grant, whenHeld)
  if (grant instanceof InvalidRequest) return grant
  return { _tag: "GuardedTxn", guards, whenHeld, otherwise, ...(grant && { grant }), ...(claim && { claim }) }
}

/** The first revision after `revision` that the txn reads. */
export const futureIn = ({ otherwise, whenHeld }: CommandOf<"GuardedTxn">, revision: Revision): Revision =>
  [...whenHeld, ...otherwise].flatMap((operation) =>
    "at" in operation && operation.at !== null && operation.at > revision ? [operation.at] : []
  )[0] ?? revision
