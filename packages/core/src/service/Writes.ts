/** The calls that become entries of the log. Each turns the outcome of its command into its result. */
import { Exit } from "effect"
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
import { Compacted, LeaseNotFound, type WriteError } from "../DistKvError.ts"
import type { Outcome } from "../domain/Command.ts"
import type { LeaseId } from "../domain/Lease.ts"
import type { Revision } from "../domain/Position.ts"
import { answered, futureRevision, owned, refusedOutcome, toWriteOutcome } from "../requests/Answers.ts"
import { checkTimeout, invalid } from "../requests/Checks.ts"
import { keyPlaceOf, placeOf } from "../requests/SessionChecks.ts"
import {
  checkSetMany,
  compactCommand,
  deleteCommand,
  deleteRangeCommand,
  setCommand,
  writeOptions
} from "../requests/WriteChecks.ts"
import type { Calls } from "./Calls.ts"

interface CompactResult {
  readonly compactRevision: Revision
}

export type ToResult<A, E = never> = (outcome: Outcome, record: Uint8Array) => Exit.Exit<A, WriteError | E>

export const toSetResult = (options: SetOptions | undefined): ToResult<SetResult> => (outcome, record) => {
  if (outcome._tag !== "Put") return refusedOutcome(outcome, record)
  const { created, previous, revision } = outcome
  return Exit.succeed(
    options?.previous === true
      ? { revision, created, previous: previous === null ? null : owned(previous) }
      : { revision, created }
  )
}

/** The same for a set that may name a lease. */
const toAttachedSetResult =
  (options: (SetOptions & LeaseOption) | undefined): ToResult<SetResult, LeaseNotFound> => (outcome, record) =>
    outcome._tag === "LeaseNotFound"
      ? Exit.fail(answered(() => new LeaseNotFound({ lease: options?.lease as LeaseId })))
      : outcome._tag === "TooManyEntries"
      ? Exit.fail(invalid(`a lease holds at most ${outcome.limit} keys`))
      : toSetResult(options)(outcome, record)

export const toDeleteResult = (options: DeleteOptions | undefined): ToResult<DeleteResult> => (outcome, record) => {
  if (outcome._tag !== "Deleted") return refusedOutcome(outcome, record)
  const { previous = null, revision } = outcome
  const deleted = outcome.deleted > 0
  return Exit.succeed(
    options?.previous === true
      ? { revision, deleted, previous: previous === null ? null : owned(previous) }
      : { revision, deleted }
  )
}

const toCompactResult = (revision: number): ToResult<CompactResult, Compacted> => (outcome, record) => {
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

/** Only the result of a call with a limit has `more`. */
const toDeleteRangeResult = (options: DeleteRangeOptions): ToResult<DeleteRangeResult> => (outcome, record) => {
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
export const makeWrites = (calls: Calls, valueBytes: number): Writes => ({
  set: ((key: string, value: Uint8Array | string, options?: SetOptions & LeaseOption) =>
    calls.write(
      setCommand(key, value, options, valueBytes),
      checkTimeout(writeOptions.set, options),
      toAttachedSetResult(options),
      placeOf(options)
    )) as DistKv["Service"]["set"],
  setMany: (entries, options) =>
    calls.write(
      checkSetMany(entries, valueBytes),
      checkTimeout(writeOptions.write, options),
      (outcome, record) =>
        outcome._tag === "Done" ? Exit.succeed({ revision: outcome.revision }) : refusedOutcome(outcome, record),
      placeOf(options)
    ),
  delete: (key, options) =>
    calls.write(
      deleteCommand(key, options),
      checkTimeout(writeOptions.delete, options),
      toDeleteResult(options),
      placeOf(options)
    ),
  deleteRange: (options) =>
    calls.write<DeleteRangeResult>(
      deleteRangeCommand(options),
      checkTimeout(writeOptions.deleteRange, options),
      toDeleteRangeResult(options),
      placeOf(options)
    ),
  compact: (revision, options) =>
    calls.write(compactCommand(revision), checkTimeout(writeOptions.call, options), toCompactResult(revision)),
  openSession: (options) =>
    calls.write(
      { _tag: "OpenSession", owner: null },
      checkTimeout(writeOptions.call, options),
      (outcome, record) =>
        outcome._tag === "SessionOpened"
          ? Exit.succeed({ session: `${outcome.session}` })
          : refusedOutcome(outcome, record)
    ),
  outcome: (session, sequence, options) =>
    calls.write(
      { _tag: "Seal" },
      checkTimeout(writeOptions.call, options),
      (outcome, record) =>
        outcome._tag === "SessionExpired" ? refusedOutcome(outcome, record) : toWriteOutcome(outcome),
      keyPlaceOf({ session, sequence })
    )
})
