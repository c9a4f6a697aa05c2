/** Checks of reads and of options. Clients that check calls before they send them use this module too. */
import type {
  AtRevision,
  CallOptions,
  ChangeOptions,
  Consistency,
  EntriesOptions,
  JoinOptions,
  ListOptions,
  ReadOptions
} from "../DistKv.ts"
import { InvalidRequest } from "../DistKvError.ts"
import type { Revision } from "../domain/Position.ts"
import { callNames, checkBound, type Checked, checkFlag, checkRevision, checkTimeout, invalid } from "./Checks.ts"
import type { Page } from "./Page.ts"
import { writeOptions } from "./WriteChecks.ts"

export { keyOf, leaseOf, ttlOf } from "./Checks.ts"
export { grantOf } from "./GrantChecks.ts"
export { keyPlaceOf, placeOf } from "./SessionChecks.ts"
export { watchOf } from "./WatchChecks.ts"
export { checkIfRevision, compactCommand, deleteCommand, deleteRangeCommand, setCommand } from "./WriteChecks.ts"

const defaultLimit = 1000
const maxLimit = 10_000

const readNames = [...callNames, "consistency", "minRevision", "atRevision"] as const satisfies ReadonlyArray<
  keyof (ReadOptions & AtRevision)
>
const rangeNames = [
  ...readNames,
  "prefix",
  "from",
  "to",
  "after",
  "keysOnly",
  "reverse"
] as const satisfies ReadonlyArray<keyof EntriesOptions>
const optionNames = {
  ...writeOptions,
  change: new Set<string>([...callNames, "force"] satisfies ReadonlyArray<keyof ChangeOptions>),
  read: new Set<string>(readNames),
  list: new Set<string>([...rangeNames, "limit", "count"] satisfies ReadonlyArray<keyof (ListOptions & AtRevision)>),
  entries: new Set<string>(rangeNames),
  join: new Set<string>([...callNames, "learner"] satisfies ReadonlyArray<keyof JoinOptions>)
}

/** The time until a call's deadline in milliseconds. Refuses options that the call does not have. */
export const deadlineOf = (call: keyof typeof optionNames, options: CallOptions | undefined): Checked<number> =>
  checkTimeout(optionNames[call], options)

/** The requirements of a read. */
export interface ReadDemand {
  readonly consistency: Consistency
  readonly minRevision: Revision
  /** The read returns many entries, so it always waits for its turn. */
  readonly isPage: boolean
}

export const demandOf = (options: ReadOptions | undefined, isPage = false): Checked<ReadDemand> => {
  const consistency = options?.consistency ?? "linearizable"
  if (consistency !== "linearizable" && consistency !== "lease" && consistency !== "stale") {
    return invalid("consistency must be linearizable, lease or stale")
  }
  const minRevision = checkRevision("minRevision", options?.minRevision, 0)
  if (minRevision instanceof InvalidRequest) return minRevision
  return { consistency, minRevision: minRevision ?? (0 as Revision), isPage }
}

/** The revision that a read asks for; null for the present one. */
export const atOf = (options: AtRevision | undefined): Checked<Revision | null> =>
  checkRevision("atRevision", options?.atRevision, 0)

export const pageOf = (options: ListOptions | undefined): Checked<Page> => {
  const limit = options?.limit ?? defaultLimit
  if (!Number.isInteger(limit) || limit < 1 || limit > maxLimit) {
    return invalid(`limit must be a whole number from 1 to ${maxLimit}`)
  }
  if (options?.prefix !== undefined && (options.from !== undefined || options.to !== undefined)) {
    return invalid("a list takes either a prefix, or from and to")
  }
  const prefix = checkBound("prefix", options?.prefix)
  if (prefix instanceof InvalidRequest) return prefix
  const from = checkBound("from", options?.from)
  if (from instanceof InvalidRequest) return from
  const to = checkBound("to", options?.to)
  if (to instanceof InvalidRequest) return to
  const after = checkBound("after", options?.after)
  if (after instanceof InvalidRequest) return after
  const reverse = checkFlag("reverse", options?.reverse)
  if (typeof reverse !== "boolean") return reverse
  const keysOnly = checkFlag("keysOnly", options?.keysOnly)
  if (typeof keysOnly !== "boolean") return keysOnly
  const count = checkFlag("count", options?.count)
  if (typeof count !== "boolean") return count
  return {
    scan: { from, to, prefix: prefix === "" ? null : prefix, reverse, keysOnly },
    after,
    limit,
    count
  }
}
