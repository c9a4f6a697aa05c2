/** Checks a keep-alive for many leases. */
import type { CallOptions } from "../DistKv.ts"
import { InvalidRequest } from "../DistKvError.ts"
import { type LeaseId, maxLeasesAtOnce } from "../domain/Lease.ts"
import { type Checked, checkTimeout, invalid, leaseOf } from "./Checks.ts"
import { writeOptions } from "./WriteChecks.ts"

/** Returns the timeout. */
export const checkKeepAlives = (ids: ReadonlyArray<LeaseId>, options: CallOptions | undefined): Checked<number> => {
  if (ids.length > maxLeasesAtOnce) return invalid(`one call keeps at most ${maxLeasesAtOnce} leases alive`)
  for (const id of ids) {
    const checked = leaseOf(id)
    if (checked instanceof InvalidRequest) return checked
  }
  return checkTimeout(writeOptions.call, options)
}
