/**
 * A txn or `setMany` is wide if it has more guards, or more operations in a branch, than versions up to 0.7.0 can read.
 *
 * Invariant (I251): a wide command enters the log only at level 4, and all others keep their bytes.
 */
import { maxTxnOperations } from "../Command.ts"

export const wideTxnLevel = 4

export const wideTxnRefusal: string = `a write with more than ${maxTxnOperations} keys, guards or operations needs a ` +
  "version after 0.7.0 on all members, and then `distkv upgrade --finish`; nothing was changed"
