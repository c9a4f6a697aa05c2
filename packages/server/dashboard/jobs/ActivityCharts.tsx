/** The last hour of all replicas, with a bar for each minute. */
import type { ActivityReport } from "@distkv/jobs/internal/reports"
import type { VNode } from "preact"
import { useState } from "preact/hooks"
import { callQueues } from "../api/Queues.ts"
import { clock, count, duration } from "../model/Format.ts"
import { type Loaded, usePolled } from "../state/Polling.ts"
import { Failure } from "../ui/Notices.tsx"

type Minutes = ActivityReport["minutes"]

const sum = (minutes: Minutes, field: keyof Minutes[number]): number =>
  minutes.reduce((total, one) => total + one[field], 0)

const charts = [
  { title: "Completed", tone: "good", format: count, measure: (some: Minutes) => sum(some, "completed") },
  { title: "Failed attempts", tone: "bad", format: count, measure: (some: Minutes) => sum(some, "failed") },
  {
    title: "Average wait",
    tone: "accent",
    format: duration,
    measure: (some: Minutes) => sum(some, "waitedMs") / Math.max(1, sum(some, "completed") + sum(some, "failed"))
  }
]

/** Without a name, it covers all queues. */
export const useActivity = (name = ""): Loaded<ActivityReport> =>
  usePolled((signal) => callQueues("activity", { name }, { signal }), 5000, [name])

export const ActivityCharts = ({ of: { error, value } }: { readonly of: Loaded<ActivityReport> }): VNode => {
  const [index, setIndex] = useState(-1)
  const minutes = value?.minutes ?? []
  const pointed = minutes[index]
  const point = ({ clientX, currentTarget }: PointerEvent) => {
    const { left, width } = (currentTarget as Element).getBoundingClientRect()
    setIndex(Math.floor(minutes.length * (clientX - left) / width))
  }
  return error !== undefined && value === undefined ?
    <Failure error={error} /> :
    (
      <div class={error === undefined ? "charts" : "charts outdated"}>
        {charts.map(({ format, measure, title, tone }) => {
          const values = minutes.map((minute) => measure([minute]))
          const top = Math.max(0, ...values)
          return (
            <figure key={title} class={`card chart ${tone}`} aria-label={title}>
              <h2>{title}</h2>
              <p class="readings">
                <span>
                  <b>{value === undefined ? "–" : format(measure(pointed ? [pointed] : minutes))}</b>{" "}
                  {pointed ? `at ${clock(pointed.at).slice(0, 5)}` : "in the last hour"}
                </span>
                {top > 0 && <span class="wide">peak {format(top)}</span>}
              </p>
              <svg
                viewBox={`0 0 ${minutes.length || 1} 100`}
                preserveAspectRatio="none"
                aria-hidden="true"
                onPointerMove={point}
                onPointerLeave={() => setIndex(-1)}
              >
                <path class="grid" d={`M0 100H${minutes.length}`} />
                {values.map((one, at) => {
                  const height = one && Math.max(3, 92 * one / top)
                  return (
                    <rect
                      key={at}
                      x={at + 0.12}
                      y={100 - height}
                      width={0.76}
                      height={height}
                      opacity={at === index ? 1 : 0.65}
                    />
                  )
                })}
              </svg>
              <p class="axis row spread">
                <span>1 h ago</span>now
              </p>
            </figure>
          )
        })}
      </div>
    )
}
