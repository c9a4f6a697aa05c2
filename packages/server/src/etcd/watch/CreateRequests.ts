/** A request to create a watch, in distkv's terms, and the reasons for which etcd refuses one. */
import type { WatchRange } from "@distkv/core"
import { type Failure, statuses, toStatus } from "../calls/Status.ts"
import { isOpenEnd, roundUp, selectKeys } from "../kv/Keys.ts"
import { enums } from "../wire/Messages.ts"
import type { Received } from "../wire/MessageTypes.ts"

export interface Asked {
  readonly range: WatchRange
  /** True if its end is not above its key. */
  readonly isInverted: boolean
  /** The first revision to send; 0 for all new ones. */
  readonly since: number
  readonly previous: boolean
  readonly sendsPuts: boolean
  readonly sendsDeletes: boolean
  readonly notifiesProgress: boolean
  readonly mayFragment: boolean
}

/** Texts of `cancel_reason`. */
export const reasons = {
  negativeRevision: statuses.compacted.message,
  emptyRange: "mvcc: watcher range is empty",
  duplicateId: "mvcc: duplicate watch ID provided on the WatchStream"
} as const

/** etcd gives the text of a Go error here, and its clients compare all of it. */
export const describeRefusal = (failure: Failure): string => {
  const { kind, message } = toStatus(failure)
  return `rpc error: code = ${kind} desc = ${message}`
}

const lowestKey = Uint8Array.of(0)
const noPut = enums.FilterType.indexOf("NOPUT")
const noDelete = enums.FilterType.indexOf("NODELETE")

export const readCreateRequest = (request: Received<"WatchCreateRequest">): Asked => {
  const { filters, range_end: end } = request
  const key = request.key.length === 0 ? lowestKey : request.key
  const selection = selectKeys(key, end)
  return {
    // If no key can have these bytes, a key nearby is watched in silence. The watch still has progress and rights.
    range: selection ?? { key: roundUp(key) ?? "\u{10ffff}" },
    isInverted: end.length > 0 && !isOpenEnd(end) && Buffer.compare(key, end) >= 0,
    since: Math.min(request.start_revision, Number.MAX_SAFE_INTEGER),
    previous: request.prev_kv,
    sendsPuts: selection !== null && !filters.includes(noPut),
    sendsDeletes: selection !== null && !filters.includes(noDelete),
    notifiesProgress: request.progress_notify,
    mayFragment: request.fragment
  }
}
