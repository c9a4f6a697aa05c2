import { Guard, Op } from "@distkv/core"
import { prefix } from "./Layout.ts"

export interface Write {
  readonly guards: ReadonlyArray<Guard>
  readonly ops: ReadonlyArray<Op>
}

/** It looks like the key of a job's claim, and never exists. */
const claimKey = `${prefix}claim/`

/**
 * Lets a write use the store's allowance for a full disk, so that a replica can take over, read and delete there.
 *
 * The store keeps that allowance for txns that begin or end a job's claim, and knows them by a guard on the claim's
 * key. So the write gets such a guard. Half of the allowance is only for txns with a delete, so a write that
 * `addsNothing` gets one too. Leaders judge by these two signs.
 */
export const withAllowance = ({ guards, ops }: Write, { addsNothing }: { readonly addsNothing: boolean }): Write => ({
  guards: [...guards, Guard.absent(claimKey)],
  ops: addsNothing ? [...ops, Op.delete(claimKey)] : ops
})
