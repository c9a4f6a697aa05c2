/** Runs a transaction, and reports the mistakes of its function that can work, but seldom do what was meant. */
import { Effect, Exit } from "effect"
import type { CallOptions } from "../DistKv.ts"
import {
  CompareFailed,
  DeadlineExceeded,
  InvalidRequest,
  LeaseNotFound,
  NoLeader,
  Overloaded,
  Shutdown,
  StorageFull
} from "../DistKvError.ts"
import { withCombinedOutcome } from "../domain/calls/CommitOutcomes.ts"
import { OuterCalls, repeatsWithEachRun } from "../requests/slips/OuterCalls.ts"
import { type CallSite, warnOfSlip } from "../requests/slips/SlipWarnings.ts"
import { identifyStore } from "../requests/StoreIdentity.ts"
import type { Attempt } from "./Attempt.ts"
import { runTransaction } from "./Retrying.ts"
import type { Store } from "./RevisionReader.ts"
import type { TransactionError } from "./TransactionCalls.ts"

/** Where a transaction was started. */
interface Origin {
  /** The run of another transaction, of any store. */
  readonly parent: OuterCalls | undefined
  readonly site: CallSite | undefined
}

/** A key with a guard of the caller's own, such as `ifRevision`, is safe. */
const warnOfUnguardedReads = ({ guards, reads, writes }: Attempt, calls: OuterCalls): Effect.Effect<void> => {
  const guarded = new Set(guards.flatMap((guard) => "key" in guard ? guard.key : []))
  const keysBySite = new Map<CallSite, string>()
  for (const key of writes.keys()) {
    const site = calls.findRead(key)
    if (site !== undefined && !guarded.has(key) && !reads.has(key)) keysBySite.set(site, key)
  }
  return Effect.forEach(keysBySite, ([site, key]) => {
    const what = `reads ${JSON.stringify(key)} without tx, and writes it through tx`
    return warnOfSlip(calls.store, what, "That can lose an update. Read it through tx or tx.collection(…)", site)
  }, { discard: true })
}

/** Call it after the inner function, when its keys are known. */
const warnOfNesting = (
  { reads, writes }: Attempt,
  outer: OuterCalls,
  site: CallSite | undefined
): Effect.Effect<void> => {
  const [key] = writes.size > 0 ? writes.keys() : reads.entries.keys()
  outer.hasWritten ||= writes.size > 0
  const what = `starts another transaction${key === undefined ? "" : `, for ${JSON.stringify(key)}`}`
  return warnOfSlip(outer.store, what, `${repeatsWithEachRun}. Pass tx to the inner function instead`, site)
}

const admitInMessage = (message: string): string =>
  message.replace(/nothing was (changed|written)/i, "tx was not committed, but the writes without tx remain")

/** The error of a transaction whose function has written without `tx`, since `applied: "no"` promises a safe retry. */
export const admitOuterWrites = <E>(refusal: E): E => withCombinedOutcome(refusal, ["stored"], admitInMessage)

const refusals = [
  CompareFailed,
  DeadlineExceeded,
  InvalidRequest,
  LeaseNotFound,
  NoLeader,
  Overloaded,
  Shutdown,
  StorageFull
]

/** `body` must make `calls` known to the calls of the function. */
export const runWithSlipChecks = <A, E, R>(
  kv: Store,
  body: (attempt: Attempt, calls: OuterCalls) => Effect.Effect<A, E, R>,
  options: CallOptions | undefined,
  { parent, site }: Origin
): Effect.Effect<A, E | TransactionError, R> => {
  const store = identifyStore(kv)
  const outer = parent?.findOpen(store)
  let hasWritten = false
  const checked = (attempt: Attempt): Effect.Effect<A, E, R> => {
    const calls = new OuterCalls(store, parent)
    calls.hasWritten = hasWritten
    return Effect.onExit(body(attempt, calls), (exit) => {
      const warning = calls.hasRead && Exit.isSuccess(exit) ? warnOfUnguardedReads(attempt, calls) : Effect.void
      hasWritten = calls.hasWritten
      calls.end()
      if (outer === undefined) return warning
      outer.hasWritten ||= hasWritten
      return Effect.andThen(warning, warnOfNesting(attempt, outer, site))
    })
  }
  // Without outer writes, a cause with several reasons passes unchanged.
  return Effect.catchIf(
    runTransaction(kv, checked, options),
    (error) => hasWritten && refusals.some((Kind) => error instanceof Kind),
    (error) => Effect.fail(admitOuterWrites(error))
  )
}
