/** Checks the options of an increment. */
import { InvalidRequest } from "../DistKvError.ts"
import { maxTtlMs } from "../domain/Lease.ts"
import type { Increment } from "../domain/Txn.ts"
import type { TxnIncrementOptions } from "../Txn.ts"
import { type Checked, invalid, readMillis } from "./Checks.ts"

export const incrementNames: ReadonlySet<string> = new Set<keyof TxnIncrementOptions>(["by", "window"])

export const checkIncrement = ({ by = 1, window }: TxnIncrementOptions): Checked<Increment> => {
  if (!Number.isSafeInteger(by)) return invalid("by must be a whole number from -(2^53 - 1) to 2^53 - 1")
  if (window === undefined) return { by }
  const ms = readMillis("window", window)
  if (ms instanceof InvalidRequest) return ms
  return ms > 0 && ms <= maxTtlMs
    ? { by, window: Math.ceil(ms) }
    : invalid("window must be more than 0 and at most ten years")
}
