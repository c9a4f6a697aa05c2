/** Judges the record of a load. */
import type { Counter, FailedCall, LoadRecord } from "./programs/Record.ts"

/** Names the fault that was in effect at a time of the wall clock. */
export type DescribeTime = (at: number) => string

const auditCounter = ({ acknowledged, key, stored, unknown }: Counter): ReadonlyArray<string> => {
  if (stored === null) return [`${key} could not be read at the end`]
  const counts = `${key} counts ${stored} after ${acknowledged} acknowledged writes and ${unknown} unknown ones`
  if (stored < acknowledged) return [`a write is lost: ${counts}`]
  if (stored > acknowledged + unknown) return [`a write is doubled, or was reported as not applied: ${counts}`]
  return acknowledged === 0 ? [`no write of ${key} succeeded`] : []
}

const listSome = (kind: string, revisions: ReadonlyArray<number>): ReadonlyArray<string> =>
  revisions.length === 0 ? [] : [`${kind}: ${revisions.length} revisions, first ${revisions.slice(0, 5).join(", ")}`]

const auditWatch = ({ failed, watched, written }: LoadRecord): ReadonlyArray<string> => {
  if (watched === null) return []
  const [seen, acknowledged] = [new Set(watched), new Set(written)]
  return [
    ...listSome("the watch has a gap", [...acknowledged].filter((revision) => !seen.has(revision))),
    ...listSome("the watch repeats or goes back", watched.filter((revision, i) => revision <= (watched[i - 1] ?? 0))),
    // A failed call may have written too.
    ...failed.length > 0 ? [] : listSome("no call reported a change", watched.filter((one) => !acknowledged.has(one)))
  ]
}

/** One line for each fault and kind of error. */
const listFailures = (failed: ReadonlyArray<FailedCall>, describeTime: DescribeTime): ReadonlyArray<string> =>
  [...Map.groupBy(failed, ({ at, error, ms }) => `${describeTime(at + ms)}: ${error.split(":")[0]}`)]
    .map(([group, calls]) => {
      const { error, ms, name } = calls[0]!
      const names = [...new Set(calls.map((call) => call.name))].join(", ")
      return `${group} failed ${calls.length} calls (${names}); first ${name} after ${ms} ms: ${error}`
    })

/** Returns the problems: failed calls, lost and doubled writes, gaps and repetitions in the watch. */
export const auditLoad = (record: LoadRecord, describeTime: DescribeTime): ReadonlyArray<string> => [
  ...record.counters.flatMap(auditCounter),
  ...auditWatch(record),
  ...record.wrong.slice(0, 5).map(({ at, message }) => `${describeTime(at)}: ${message}`),
  ...record.leftLeases > 0 && record.failed.length === 0 ? [`${record.leftLeases} grants were doubled`] : [],
  ...listFailures(record.failed, describeTime)
]
