/**
 * The calls that become entries of the log. Each has the names of its options, checks that turn its arguments into a
 * command, and a function that turns the outcome into its result.
 */
import { Effect, Exit } from "effect"
import type {
  DeleteOptions,
  DeleteRangeOptions,
  DeleteRangeResult,
  DeleteResult,
  DistKv,
  LeaseOption,
  SetOptions,
  SetResult
} from "../DistKv.ts"
import { Compacted, InvalidRequest, LeaseNotFound, type WriteError } from "../DistKvError.ts"
import { type Command, type KeyRange, maxDeleteRange, maxTxnOperations, type Outcome } from "../domain/Command.ts"
import type { Key } from "../domain/Entry.ts"
import type { LeaseId } from "../domain/Lease.ts"
import type { Revision } from "../domain/Position.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { answered, futureRevision, owned, refusedOutcome, writeOutcomeOf } from "../requests/Answers.ts"
import { attachedSetOf, attachNames, isAttaching } from "../requests/AttachChecks.ts"
import {
  boundOf,
  callNames,
  type Checked,
  flagOf,
  invalid,
  isObject,
  keyOf,
  revisionOf,
  timeoutOf,
  writeNames
} from "../requests/Checks.ts"
import { keyPlaceOf, placeOf } from "../requests/SessionChecks.ts"
import type { Calls } from "./Calls.ts"
import { whenAllKnow } from "./FeatureWait.ts"

export const writeOptions = {
  call: new Set<string>(callNames),
  write: new Set<string>(writeNames),
  set: new Set<string>(
    [...writeNames, ...attachNames, "ifRevision", "previous", "keepValue"] satisfies ReadonlyArray<
      keyof (SetOptions & LeaseOption)
    >
  ),
  delete: new Set<string>([...writeNames, "ifRevision", "previous"] satisfies ReadonlyArray<keyof DeleteOptions>),
  deleteRange: new Set<string>(
    [...writeNames, "prefix", "from", "to", "all", "limit"] satisfies ReadonlyArray<keyof DeleteRangeOptions>
  )
}

interface CompactResult {
  readonly compactRevision: Revision
}

export type ResultOf<A, E = never> = (outcome: Outcome, record: Uint8Array) => Exit.Exit<A, WriteError | E>

const encoder = new TextEncoder()

export const valueOf = (value: Uint8Array | string, maxBytes: number): Checked<Uint8Array> => {
  // Encoding would replace half a surrogate pair by U+FFFD, and so store a different value.
  if (typeof value === "string" && !value.isWellFormed()) return invalid("a text value must be a well-formed string")
  const bytes = typeof value === "string" ? encoder.encode(value) : value
  if (!(bytes instanceof Uint8Array)) return invalid("a value must be a Uint8Array or a string")
  return bytes.length <= maxBytes
    ? bytes
    : new InvalidRequest({
      message: `the value has ${bytes.length} bytes, and the limit is ${maxBytes}`,
      tooLarge: true
    })
}

export const setCommand = (
  key: string,
  value: Uint8Array | string,
  options: (SetOptions & LeaseOption) | undefined,
  maxBytes: number
): Checked<Command> => {
  const checkedKey = keyOf(key)
  if (typeof checkedKey !== "string") return checkedKey
  const bytes = valueOf(value, maxBytes)
  if (bytes instanceof InvalidRequest) return bytes
  const ifRevision = revisionOf("ifRevision", options?.ifRevision, 0)
  if (ifRevision instanceof InvalidRequest) return ifRevision
  const previous = flagOf("previous", options?.previous)
  if (typeof previous !== "boolean") return previous
  const put = { _tag: "Put", key: checkedKey, value: bytes, ifRevision, previous, leaseId: null } as const
  if (!isAttaching(options)) return put
  const attached = attachedSetOf(options!, bytes)
  return attached instanceof InvalidRequest ? attached : { ...put, ...attached }
}

export const setResultOf = (options: SetOptions | undefined): ResultOf<SetResult> => (outcome, record) => {
  if (outcome._tag !== "Put") return refusedOutcome(outcome, record)
  const { created, previous, revision } = outcome
  return Exit.succeed(
    options?.previous === true
      ? { revision, created, previous: previous === null ? null : owned(previous) }
      : { revision, created }
  )
}

/** The same for a set that may name a lease. */
const attachedResultOf =
  (options: (SetOptions & LeaseOption) | undefined): ResultOf<SetResult, LeaseNotFound> => (outcome, record) =>
    outcome._tag === "LeaseNotFound"
      ? Exit.fail(answered(() => new LeaseNotFound({ lease: options?.lease as LeaseId })))
      : outcome._tag === "TooManyEntries"
      ? Exit.fail(invalid(`a lease holds at most ${outcome.limit} keys`))
      : setResultOf(options)(outcome, record)

export const setManyCommand = (
  entries: ReadonlyArray<readonly [string, Uint8Array | string]>,
  maxBytes: number
): Checked<Command> => {
  // Unlike `every`, `findIndex` also looks at holes.
  if (!Array.isArray(entries) || entries.findIndex((entry) => !Array.isArray(entry) || entry.length !== 2) >= 0) {
    return invalid("entries must be an array of [key, value] pairs")
  }
  if (entries.length === 0 || entries.length > maxTxnOperations) {
    return invalid(`one call sets 1 to ${maxTxnOperations} keys, not ${entries.length}`)
  }
  const puts: Array<{ readonly key: Key; readonly value: Uint8Array }> = []
  const seen = new Set<string>()
  for (const [key, value] of entries) {
    const checkedKey = keyOf(key)
    if (typeof checkedKey !== "string") return checkedKey
    if (seen.has(key)) return invalid(`one call cannot set the same key twice: ${JSON.stringify(key)}`)
    seen.add(key)
    const bytes = valueOf(value, maxBytes)
    if (bytes instanceof InvalidRequest) return bytes
    puts.push({ key: checkedKey, value: bytes })
  }
  return { _tag: "Txn", puts }
}

export const deleteCommand = (key: string, options: DeleteOptions | undefined): Checked<Command> => {
  const checkedKey = keyOf(key)
  if (typeof checkedKey !== "string") return checkedKey
  const ifRevision = revisionOf("ifRevision", options?.ifRevision, 1)
  if (ifRevision instanceof InvalidRequest) return ifRevision
  const previous = flagOf("previous", options?.previous)
  if (typeof previous !== "boolean") return previous
  return { _tag: "Delete", key: checkedKey, ifRevision, ...(previous && { previous }) }
}

export const deleteResultOf = (options: DeleteOptions | undefined): ResultOf<DeleteResult> => (outcome, record) => {
  if (outcome._tag !== "Deleted") return refusedOutcome(outcome, record)
  const { previous = null, revision } = outcome
  const deleted = outcome.deleted > 0
  return Exit.succeed(
    options?.previous === true
      ? { revision, deleted, previous: previous === null ? null : owned(previous) }
      : { revision, deleted }
  )
}

export const compactCommand = (revision: number): Checked<Command> => {
  const checked = revisionOf("revision", revision, 0)
  if (checked === null) return invalid("a revision is needed")
  return checked instanceof InvalidRequest ? checked : { _tag: "Compact", revision: checked }
}

const compactResultOf = (revision: number): ResultOf<CompactResult, Compacted> => (outcome, record) => {
  switch (outcome._tag) {
    case "Done":
      return Exit.succeed({ compactRevision: revision as Revision })
    case "Compacted":
      return Exit.fail(answered(() => new Compacted({ compactRevision: outcome.compactRevision })))
    case "Future":
      return Exit.fail(futureRevision(revision, outcome.revision))
    default:
      return refusedOutcome(outcome, record)
  }
}

export const deleteRangeCommand = (options: DeleteRangeOptions): Checked<Command> => {
  if (!isObject(options)) return invalid("a range delete needs exactly one of: a prefix, from and/or to, all")
  const given = [
    options.prefix !== undefined,
    options.from !== undefined || options.to !== undefined,
    options.all !== undefined
  ].filter(Boolean).length
  if (given !== 1) return invalid("a range delete needs exactly one of: a prefix, from and/or to, all")
  const range = rangeOf(options)
  if (range instanceof InvalidRequest) return range
  const { limit } = options
  if (limit === undefined) return { _tag: "DeleteRange", range }
  return Number.isInteger(limit) && limit >= 1 && limit <= maxDeleteRange
    ? { _tag: "DeleteRange", range, limit }
    : invalid(`limit must be a whole number from 1 to ${maxDeleteRange}`)
}

const rangeOf = (options: DeleteRangeOptions): Checked<KeyRange> => {
  if (options.all !== undefined) return options.all === true ? { _tag: "All" } : invalid("all must be true")
  if (options.prefix !== undefined) {
    const prefix = keyOf(options.prefix)
    return typeof prefix === "string"
      ? { _tag: "Prefix", prefix }
      : invalid("prefix must be a well-formed string of 1 to 1024 UTF-8 bytes")
  }
  const from = boundOf("from", options.from)
  if (from instanceof InvalidRequest) return from
  const to = boundOf("to", options.to)
  if (to instanceof InvalidRequest) return to
  return { _tag: "Between", from, to }
}

/** Only calls with a limit are told whether there is more. */
const deleteRangeResultOf = (options: DeleteRangeOptions): ResultOf<DeleteRangeResult> => (outcome, record) => {
  if (outcome._tag !== "Deleted" && outcome._tag !== "DeletedFirst") return refusedOutcome(outcome, record)
  const { deleted, revision } = outcome
  return Exit.succeed(
    options.limit === undefined ? { revision, deleted } : { revision, deleted, more: outcome._tag === "DeletedFirst" }
  )
}

type Writes = Pick<
  DistKv["Service"],
  "set" | "setMany" | "delete" | "deleteRange" | "compact" | "openSession" | "outcome"
>

/** The calls that become entries of the log. */
export const writesOf = (node: RaftNode, calls: Calls, valueBytes: number): Writes => ({
  set: ((key: string, value: Uint8Array | string, options?: SetOptions & LeaseOption) => {
    const timeout = timeoutOf(writeOptions.set, options)
    const write = (left: Checked<number>) =>
      calls.write(setCommand(key, value, options, valueBytes), left, attachedResultOf(options), placeOf(options))
    return isAttaching(options) ? Effect.flatMap(whenAllKnow(node, "leases", timeout), write) : write(timeout)
  }) as DistKv["Service"]["set"],
  setMany: (entries, options) =>
    calls.write(
      setManyCommand(entries, valueBytes),
      timeoutOf(writeOptions.write, options),
      (outcome, record) =>
        outcome._tag === "Done" ? Exit.succeed({ revision: outcome.revision }) : refusedOutcome(outcome, record),
      placeOf(options)
    ),
  delete: (key, options) => {
    const timeout = timeoutOf(writeOptions.delete, options)
    const write = (left: Checked<number>) =>
      calls.write(deleteCommand(key, options), left, deleteResultOf(options), placeOf(options))
    return options?.previous === true ? Effect.flatMap(whenAllKnow(node, "past", timeout), write) : write(timeout)
  },
  deleteRange: (options) =>
    calls.write<DeleteRangeResult>(
      deleteRangeCommand(options),
      timeoutOf(writeOptions.deleteRange, options),
      deleteRangeResultOf(options),
      placeOf(options)
    ),
  compact: (revision, options) => {
    const command = compactCommand(revision)
    if (command instanceof InvalidRequest) return Effect.fail(command)
    return Effect.flatMap(
      whenAllKnow(node, "past", timeoutOf(writeOptions.call, options)),
      (left) => calls.write(command, left, compactResultOf(revision))
    )
  },
  openSession: (options) =>
    calls.write(
      { _tag: "OpenSession", owner: null },
      timeoutOf(writeOptions.call, options),
      (outcome, record) =>
        outcome._tag === "SessionOpened"
          ? Exit.succeed({ session: `${outcome.session}` })
          : refusedOutcome(outcome, record)
    ),
  outcome: (session, sequence, options) =>
    calls.write(
      { _tag: "Seal" },
      timeoutOf(writeOptions.call, options),
      (outcome, record) =>
        outcome._tag === "SessionExpired" ? refusedOutcome(outcome, record) : writeOutcomeOf(outcome),
      keyPlaceOf({ session, sequence })
    )
})
