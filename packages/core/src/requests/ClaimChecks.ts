/** Checks the claim of a txn. */
import { Result, Schema } from "effect"
import { JobClaim } from "../domain/calls/JobClaim.ts"
import { maxTxnOperations } from "../domain/Command.ts"
import { type Checked, invalid } from "./Checks.ts"

const decode = Schema.decodeUnknownResult(JobClaim, { onExcessProperty: "error" })

/** `operations` is the length of `then`. */
export const checkClaim = (given: unknown, operations: number): Checked<JobClaim> =>
  operations >= maxTxnOperations
    ? invalid(`with a claim, then can have at most ${maxTxnOperations - 1} operations`)
    : Result.getOrElse(decode(given), ({ message }) => invalid(`claim: ${message}`))
