/** The figures of etcd's protocol that are not rates. */
import { maximum } from "@distkv/harness"
import type { ListMeasurement } from "../sections/etcd/Rows.ts"
import { findMedian, findRatio, type Found } from "./Figures.ts"
import { computeInterval } from "./Interval.ts"
import { whole } from "./Summary.ts"

export const selectLists = (raw: unknown, name: string): ReadonlyArray<ListMeasurement> =>
  (raw as ReadonlyArray<ListMeasurement>).filter(({ contender, label }) => label === "lists" && contender === name)

export const findListMemoryRatio = (raw: unknown): Found | undefined => {
  const found = findRatio("lists", "distkv", "etcd", (one) => (one as ListMeasurement).peak.resident)(raw)
  if (found === undefined || found.rounds === 1) return found
  const rivals = selectLists(raw, "etcd")
  const { high, low } = computeInterval(
    selectLists(raw, "distkv").flatMap(({ peak, round }) =>
      rivals.filter((rival) => rival.round === round).map((rival) => peak.resident / rival.peak.resident)
    )
  )
  return { ...found, detail: `${low.toFixed(2)} to ${high.toFixed(2)}` }
}

/** The longest time of all rounds. */
export const findLatestEvent = (raw: unknown): Found | undefined => {
  const found = findMedian("lists", "distkv", (one) => (one as ListMeasurement).events.max)(raw)
  const value = maximum(selectLists(raw, "distkv").map(({ events }) => events.max))
  return found === undefined ? undefined : { ...found, value, detail: `median of the rounds ${whole(found.value)}` }
}
