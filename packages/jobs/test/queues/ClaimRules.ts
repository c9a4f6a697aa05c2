/** Checks each claim in the history of a simulated cluster against pauses, priorities and `maxRunning`. */
import type { SimCluster } from "@distkv/simulator"
import { StoreMoments } from "@distkv/simulator/internal"
import { assert } from "@effect/vitest"

/** Returns how often each rule has held a job back, so that a test can show that it was tried. */
export const checkClaims = (
  cluster: SimCluster,
  maxRunning: number
): Record<"limit" | "pause" | "priority", number> => {
  const history = new StoreMoments(cluster.view.applied.commands)
  const tried = { limit: 0, pause: 0, priority: 0 }
  history.goOn()
  history.moments.forEach(({ entries }, revision) => {
    const jobs = [...entries].filter(([key]) => key.startsWith("queue/q/ready/")).map(([key, { value }]) => {
      const [due = "", , id] = key.split("/").slice(3)
      const claim = entries.get(`queue/q/claim/${id}`)
      return {
        key,
        claim,
        priority: Number(due[0]) || 3,
        dueAt: Number(due.slice(1)),
        wasLost: value.includes("lostOnce")
      }
    })
    const running = jobs.filter(({ claim }) => claim !== undefined)
    // Suspects wait for their own turns.
    const waiting = jobs.filter(({ claim, wasLost }) => claim === undefined && !wasLost)
    const isPaused = entries.has("queue/q/paused")
    assert.isAtMost(running.length, maxRunning, `I126: the running jobs at ${revision}`)
    if (waiting.length > 0 && isPaused) tried.pause++
    if (waiting.length > 0 && running.length === maxRunning) tried.limit++
    for (
      const { claim, dueAt, key, priority, wasLost } of running.filter((job) => job.claim!.modRevision === revision)
    ) {
      const { start } = JSON.parse(claim!.value)
      const passed = wasLost ? [] : waiting.filter((job) => job.dueAt <= start && job.priority < priority)
      assert.isFalse(isPaused, `I124: ${key} is claimed in a pause`)
      assert.isAtMost(dueAt, start, `I125: ${key} is due`)
      assert.isEmpty(passed, `I125: ${key} passes no job of a higher priority`)
      if (waiting.some((job) => job.dueAt < dueAt)) tried.priority++
    }
  })
  return tried
}
