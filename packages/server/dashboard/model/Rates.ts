/** Rates and percentiles between two samples of a node's counters. */
import type { Counters } from "./Wire.ts"

export interface Sample extends Counters {
  /** The store's revision, which counts the writes of the whole cluster. */
  readonly revision: number
}

/** Rates are per second. Latencies are in milliseconds, and null if nothing was measured. */
export interface Rates {
  readonly writes: number
  readonly reads: number
  readonly writeMedian: number | null
  readonly writeTail: number | null
  readonly readMedian: number | null
  readonly readTail: number | null
}

/** The requests that count if the node's own calls are not known. */
const operations = { write: ["set", "set_many", "delete", "delete_range", "txn"], read: ["get", "list"] }

/** Assumes that the requests of a bucket are spread evenly over it. */
const percentile = (before: Sample, after: Sample, kind: "read" | "write", share: number): number | null => {
  const { bounds } = after
  const total = ({ calls, durations }: Sample, i: number) =>
    calls?.[kind][i] ?? operations[kind].reduce((sum, name) => sum + (durations[name]?.[i] ?? 0), 0)
  const buckets = Array.from({ length: bounds.length + 1 }, (_, i) => total(after, i) - total(before, i))
  let rank = share * buckets.reduce((sum, one) => sum + one, 0)
  for (const [i, requests] of buckets.entries()) {
    const low = bounds[i - 1] ?? 0
    if (requests > 0 && rank <= requests) return 1000 * (low + ((bounds[i] ?? low) - low) * rank / requests)
    rank -= requests
  }
  return null
}

/** Null if the node has restarted in between. */
export const ratesBetween = (before: Sample, after: Sample): Rates | null => {
  const seconds = (after.uptimeMs - before.uptimeMs) / 1000
  const writes = (after.revision - before.revision) / seconds
  const reads = (after.node.reads - before.node.reads) / seconds
  if (seconds <= 0 || Math.min(writes, reads) < 0) return null
  return {
    writes,
    reads,
    writeMedian: percentile(before, after, "write", 0.5),
    writeTail: percentile(before, after, "write", 0.99),
    readMedian: percentile(before, after, "read", 0.5),
    readTail: percentile(before, after, "read", 0.99)
  }
}
