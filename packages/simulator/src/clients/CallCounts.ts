/** Count what the calls of a run have shown, for `Coverage`. */
import { countModified } from "./ModifyCalls.ts"
import { countPast } from "./PastHappenings.ts"
import { countTxns } from "./TxnCalls.ts"

export const callCounts = [countPast, countModified, countTxns] as const
