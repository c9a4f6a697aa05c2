/** Checks the lease and ttl options of a set, and turns them into fields of its command. */
import type { AttachOptions, LeaseOption, SetOptions } from "../DistKv.ts"
import { InvalidRequest } from "../DistKvError.ts"
import type { CommandOf } from "../domain/Command.ts"
import type { LeaseId } from "../domain/Lease.ts"
import { type Checked, checkFlag, invalid, isObject, leaseOf, ttlOf } from "./Checks.ts"

export type Attached = Pick<CommandOf<"Put">, "leaseId" | "ttl" | "keepLease">

const detached: Attached = { leaseId: null }

type SetAttachOptions = AttachOptions & LeaseOption & Pick<SetOptions, "keepValue">

/** The names of these options. */
export const attachNames = ["lease", "ttl", "keepLease"] as const satisfies ReadonlyArray<
  keyof (AttachOptions & LeaseOption)
>

/** True if a call uses one of these options. All members must then support leases. */
export const isAttaching = (options: SetAttachOptions | undefined): boolean =>
  isObject(options) &&
  (options.lease !== undefined || options.ttl !== undefined || options.keepLease !== undefined ||
    options.keepValue !== undefined)

export const checkAttachment = (options: (AttachOptions & LeaseOption) | undefined): Checked<Attached> => {
  if (options === undefined) return detached
  const { lease, ttl } = options
  const keepLease = checkFlag("keepLease", options.keepLease)
  if (keepLease instanceof InvalidRequest) return keepLease
  if (Number(lease !== undefined) + Number(ttl !== undefined) + Number(keepLease) > 1) {
    return invalid("only one of lease, ttl and keepLease can be used")
  }
  if (keepLease) return { leaseId: null, keepLease }
  if (ttl !== undefined) {
    const ms = ttlOf(ttl)
    return ms instanceof InvalidRequest ? ms : { leaseId: null, ttl: ms }
  }
  if (lease === undefined) return detached
  const leaseId: Checked<LeaseId> = leaseOf(lease)
  return leaseId instanceof InvalidRequest ? leaseId : { leaseId }
}

/** The same for a set, which can also keep its value. */
export const checkSetAttachment = (
  options: SetAttachOptions,
  value: Uint8Array
): Checked<Attached & Pick<CommandOf<"Put">, "keepValue">> => {
  const attached = checkAttachment(options)
  if (attached instanceof InvalidRequest) return attached
  const keepValue = checkFlag("keepValue", options.keepValue)
  if (keepValue instanceof InvalidRequest) return keepValue
  if (!keepValue) return attached
  return value.length > 0 ? invalid("with keepValue, the value of the call must be empty") : { ...attached, keepValue }
}
