/** Converts the bounds of a scan to LMDB's options: as bytes, and swapped for a reverse scan. */
import type { Scan } from "@distkv/core"
import { maxKeyBytes } from "@distkv/core"
import type { RangeOptions } from "lmdb"

/** A range of encoded keys. `start` is included and `end` is not; null means unbounded. */
interface Interval {
  readonly start: Buffer | null
  readonly end: Buffer | null
}

/**
 * Bounds are cut to one byte more than the longest key: they compare with all keys as before, and LMDB accepts their
 * length.
 */
const boundBytes = maxKeyBytes + 1

/** The lowest key. Without it, LMDB would exclude that key. */
const firstKey = Buffer.of(0)

const bound = (text: string): Buffer => Buffer.from(text).subarray(0, boundBytes)

/** The options for `getRange`, or null if the range is empty. */
export const rangeOfScan = (scan: Scan): RangeOptions | null => {
  const interval = encodeInterval(scan)
  if (interval === null) return null
  const { end, start } = interval
  if (!scan.reverse) return { ...(start === null ? {} : { start }), ...(end === null ? {} : { end }) }
  return {
    reverse: true,
    // In a reverse scan LMDB includes the upper bound and excludes the lower one: the opposite of this scan.
    ...(end === null ? {} : { start: end, exclusiveStart: true }),
    end: start ?? firstKey,
    inclusiveEnd: true
  }
}

const encodeInterval = ({ from, prefix, to }: Scan): Interval | null => {
  let start = from === null || from === "" ? null : bound(from)
  let end = to === null ? null : bound(to)
  if (prefix !== null && prefix !== "") {
    const low = Buffer.from(prefix)
    if (low.length > maxKeyBytes) return null
    const high = afterPrefix(low)
    if (start === null || low.compare(start) > 0) start = low
    if (end === null || high.compare(end) < 0) end = high
  }
  if (end !== null && (end.length === 0 || (start !== null && start.compare(end) >= 0))) return null
  return { start, end }
}

/**
 * The lowest byte string above all strings that begin with `prefix`. UTF-8 has no byte 0xff, so the last byte can be
 * incremented.
 */
const afterPrefix = (prefix: Buffer): Buffer => {
  const next = Buffer.from(prefix)
  const last = next.length - 1
  next[last] = next[last]! + 1
  return next
}
