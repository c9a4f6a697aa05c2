/**
 * The entries from which the charts of jobs are drawn. Each counts attempts of one process in one queue and minute:
 *
 *     queue-activity/<minute>/<revision>-<n>/<queue>     `<completed> <failed> <waitedMs>`
 *
 * `revision` is that of the first claim that it counts, so no two processes share an entry. `queue` is empty for the
 * sum of the queues that a process does not name.
 */
import { sortable, textOf } from "@distkv/core/internal/jobs"

export interface Activity {
  /** The attempts whose handlers have returned. */
  completed: number
  /** The attempts that have failed, whether or not their jobs are retried. */
  failed: number
  /** The sum of the times for which the jobs of all those attempts were due before they began. */
  waitedMs: number
}

export const minuteMs = 60_000
/** Older entries are deleted with the next job that ends. */
export const keptActivityMs: number = 60 * minuteMs

export const toMinute = (time: number): number => Math.floor(time / minuteMs) * minuteMs

/** Like schedules, the entries lie beside their queues, which leave no key when they are drained. */
const toActivityPrefix = (queuePrefix: string): string =>
  /(^|\/)queue\/$/.test(queuePrefix) ? `${queuePrefix.slice(0, -1)}-activity/` : `${queuePrefix}%%activity/`

/** The keys of that minute begin with this. */
export const toActivityKey = (queuePrefix: string, minute: number): string =>
  toActivityPrefix(queuePrefix) + sortable(minute)

export const encodeActivity = ({ completed, failed, waitedMs }: Activity): string =>
  `${completed} ${failed} ${waitedMs}`

/** Null if the value is damaged. */
export const decodeActivity = (value: Uint8Array): Activity | null => {
  const found = /^(\d+) (\d+) (\d+)/.exec(textOf(value.subarray(0, 64)))
  return found && { completed: Number(found[1]), failed: Number(found[2]), waitedMs: Number(found[3]) }
}
