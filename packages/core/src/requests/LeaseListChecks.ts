/** Checks the options of a list of leases. */
import type { LeaseListOptions } from "../DistKv.ts"
import { InvalidRequest } from "../DistKvError.ts"
import { callNames, type Checked, checkTimeout, invalid } from "./Checks.ts"

export interface LeasePage {
  /** 0 for the first page. */
  readonly after: number
  readonly limit: number
}

export const defaultLeasePage = 1000
const maxLimit = 10_000

const names = new Set<string>([...callNames, "after", "limit"] satisfies ReadonlyArray<keyof LeaseListOptions>)

/** `page` is null for the whole list. */
export const checkLeaseList = (
  options: LeaseListOptions | undefined
): Checked<{ readonly timeout: number; readonly page: LeasePage | null }> => {
  const timeout = checkTimeout(names, options)
  if (timeout instanceof InvalidRequest) return timeout
  if (options?.after === undefined && options?.limit === undefined) return { timeout, page: null }
  const { after = 0, limit = defaultLeasePage } = options
  if (!Number.isSafeInteger(after) || after < 0) return invalid("after must be the id of a lease, or 0")
  return Number.isInteger(limit) && limit >= 1 && limit <= maxLimit
    ? { timeout, page: { after, limit } }
    : invalid(`limit must be a whole number from 1 to ${maxLimit}`)
}
