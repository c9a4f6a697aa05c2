/** Turns the outcome of a write into the answer to its caller. */
import { Exit } from "effect"
import type { WriteOutcome } from "../DistKv.ts"
import { CompareFailed, InvalidRequest, SessionExpired, type WriteError } from "../DistKvError.ts"
import type { Outcome } from "../domain/Command.ts"
import type { Revision } from "../domain/Position.ts"
import { sequenceOf, sessionOf } from "../formats/RecordCodec.ts"
import { answered } from "./answered.ts"
import { owned } from "./Values.ts"

export { owned }

export { answered }

/** The failure of a call that names a revision which the store has not reached. */
export const futureRevision = (asked: number, present: Revision): InvalidRequest =>
  new InvalidRequest({ message: `revision ${asked} is in the future: the store is at revision ${present}` })

/** The error for a write that was refused by its guard, a limit or its session. */
export const refusedOutcome = (outcome: Outcome, record: Uint8Array): Exit.Exit<never, WriteError> => {
  switch (outcome._tag) {
    case "CompareFailed": {
      const current = outcome.current === null ? null : owned(outcome.current)
      return Exit.fail(answered(() => new CompareFailed({ current, revision: outcome.revision })))
    }
    case "TooManyEntries":
      return invalid(
        `the range has more than ${outcome.limit} entries, so nothing was deleted. ` +
          "Set a limit to delete the first ones; the result then says whether there are more"
      )
    case "LeaseNotFound":
      return invalid("the lease does not exist, or not any more; nothing was changed")
    case "SessionExpired":
      return Exit.fail(
        new SessionExpired({
          message: "the session has expired, or no longer remembers this sequence number; this call changed nothing",
          session: `${sessionOf(record)}`,
          sequence: `${sequenceOf(record)}`
        })
      )
    case "SequenceReused":
      return invalid("this sequence number was already used for a different command; nothing was changed", true)
    case "Sealed":
      return invalid(
        "the outcome of this sequence number was requested before the write arrived, so it will never be executed",
        true
      )
    default:
      return Exit.die(new Error(`a ${outcome._tag} answered another command`))
  }
}

const invalid = (message: string, reused?: true): Exit.Exit<never, InvalidRequest> =>
  Exit.fail(new InvalidRequest({ message, ...(reused && { reused }) }))

/** The result of `outcome`, which seals the sequence number. */
export const toWriteOutcome = (outcome: Outcome): Exit.Exit<WriteOutcome, WriteError> => {
  const { revision } = outcome
  switch (outcome._tag) {
    case "Put":
      return Exit.succeed({ _tag: "Applied", revision, created: outcome.created })
    case "Deleted":
    case "DeletedFirst":
      return Exit.succeed({ _tag: "Applied", revision, deleted: outcome.deleted })
    case "TxnDone":
      return Exit.succeed({
        _tag: "Applied",
        revision,
        ...(outcome.deleted > 0 && { deleted: outcome.deleted }),
        succeeded: outcome.succeeded
      })
    case "SessionOpened":
      return Exit.succeed({ _tag: "Applied", revision, session: `${outcome.session}` })
    case "CompareFailed":
    case "TooManyEntries":
    case "LeaseNotFound":
      return Exit.succeed({ _tag: "Refused", revision, reason: outcome._tag })
    case "TxnRefused":
      return Exit.succeed({ _tag: "Refused", revision, reason: outcome.flaw })
    case "IndexRefused":
      return outcome.flaw === "tooMany" || outcome.flaw === "tooLarge"
        ? Exit.succeed({ _tag: "Refused", revision, reason: "TooManyEntries" })
        : Exit.succeed({ _tag: "NotApplied", revision })
    case "Sealed":
    // A compaction, grant or txn that was refused will not be executed later either.
    case "Compacted":
    case "Future":
    case "LeaseExists":
      return Exit.succeed({ _tag: "NotApplied", revision })
    case "SessionExpired":
    case "SequenceReused":
      return Exit.die(new Error(`a seal was answered with ${outcome._tag}`))
    default:
      return Exit.succeed({ _tag: "Applied", revision })
  }
}
