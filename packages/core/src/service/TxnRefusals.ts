/** The errors for a txn that was refused. Nothing was changed. */
import { Compacted, CompareFailed, InvalidRequest, LeaseNotFound } from "../DistKvError.ts"
import type { CommandOf } from "../domain/Command.ts"
import { describeCountFlaw } from "../domain/counters/Count.ts"
import { maxLeaseKeys } from "../domain/Lease.ts"
import type { Revision } from "../domain/Position.ts"
import { maxTxnBytes } from "../domain/Txn.ts"
import { answered, futureRevision } from "../requests/Answers.ts"
import { futureIn } from "../requests/TxnChecks.ts"
import type { Executed, FinishedTxn } from "../store/commands/TxnRun.ts"

type Command = CommandOf<"GuardedTxn">
type Refusal = Exclude<FinishedTxn["end"], Executed>
export type Refused = Compacted | CompareFailed | InvalidRequest | LeaseNotFound

export const tooLarge = (limit: number): InvalidRequest =>
  limit === maxTxnBytes
    ? new InvalidRequest({
      message: `a txn returns and keeps values of at most ${maxTxnBytes} bytes, so nothing was changed; ` +
        "use several txns",
      tooLarge: true
    })
    : new InvalidRequest({
      message: `a txn reads, counts and deletes at most ${limit} entries in all, so nothing was changed; ` +
        "use limits, or several txns"
    })

export const takenLease = (): InvalidRequest =>
  new InvalidRequest({ message: "grant: a lease with this id exists, so nothing was changed; choose another id" })

export const refusedTxn = (outcome: Refusal, command: Command): Refused => {
  switch (outcome._tag) {
    case "Compacted":
      return answered(() => new Compacted({ compactRevision: outcome.compactRevision }))
    case "Future": {
      const known = Math.min(outcome.revision, command.pastReads?.to ?? outcome.revision) as Revision
      return futureRevision(futureIn(command, known), known)
    }
    case "TxnRefused":
      return refusedSet(outcome, command)
    case "TooManyEntries":
      return tooLarge(outcome.limit)
  }
}

/** The errors of `set`. */
const refusedSet = (
  { flaw, place, revision, succeeded }: Extract<Refusal, { readonly _tag: "TxnRefused" }>,
  { claim, otherwise, whenHeld }: Command
): Refused => {
  const set = (succeeded ? whenHeld : otherwise)[place]
  const lease = set?._tag === "Set" ? set.leaseId : claim?.lease ?? null
  if (flaw === "LeaseNotFound" && lease !== null) return answered(() => new LeaseNotFound({ lease }))
  if (flaw !== "LeaseNotFound" && set?._tag === "Set" && set.increment !== undefined) {
    return new InvalidRequest({ message: describeCountFlaw(set.key, flaw) })
  }
  return flaw === "CompareFailed"
    ? answered(() => new CompareFailed({ current: null, revision }))
    : new InvalidRequest({
      message: `${succeeded ? "then" : "else"}[${place}]: a lease holds at most ${maxLeaseKeys} keys, so nothing was ` +
        "changed"
    })
}
