/** Sums up what the workers of all processes have counted. */
import type { DistKv, ServiceError } from "@distkv/core/internal/contract"
import { idIn } from "@distkv/core/internal/jobs"
import { Effect, Stream } from "effect"
import { type Activity, decodeActivity, minuteMs, toActivityKey, toMinute } from "../ActivityRecord.ts"
import { wallTime } from "../Layout.ts"
import { unescape } from "../Segments.ts"

export interface ActivityReport {
  /** Without gaps, and the current minute last. `at` is the start of each. */
  readonly minutes: ReadonlyArray<Activity & { readonly at: number }>
  /** The sums over those minutes. */
  readonly queues: ReadonlyArray<Activity & { readonly name: string }>
}

const nothing: Activity = { completed: 0, failed: 0, waitedMs: 0 }

/** Reads the last `length` minutes. `only` is the name of one queue, as a segment. */
export const readActivity: (
  kv: DistKv["Service"],
  prefix: string,
  length: number,
  only?: string
) => Effect.Effect<ActivityReport, ServiceError> = Effect.fnUntraced(function*(kv, prefix, length, only) {
  const end = toMinute(yield* wallTime) + minuteMs
  const minutes = Array.from({ length }, (_, index) => ({ ...nothing, at: end - (length - index) * minuteMs }))
  const byKey = new Map(minutes.map((minute) => [toActivityKey(prefix, minute.at), minute]))
  const queues = new Map<string, ActivityReport["queues"][number]>()
  const [from, to] = [toActivityKey(prefix, end - length * minuteMs), toActivityKey(prefix, end)]
  yield* Stream.runForEach(kv.entries({ from, to }), ({ key, value }) =>
    Effect.sync(() => {
      const [name, minute, counts] = [idIn(key), byKey.get(key.slice(0, from.length)), decodeActivity(value)]
      if (minute === undefined || counts === null || name !== (only ?? name)) return
      const queue = queues.get(name) ?? { ...nothing, name: unescape(name) }
      if (name !== "") queues.set(name, queue)
      for (const sum of [minute, queue]) {
        sum.completed += counts.completed
        sum.failed += counts.failed
        sum.waitedMs += counts.waitedMs
      }
    }))
  return { minutes, queues: [...queues.values()] }
})
