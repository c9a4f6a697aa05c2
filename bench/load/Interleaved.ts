/**
 * Two loads that alternate every 100 ms. Within seconds, the speed of a shared machine varies by more than the few
 * percent that are to be measured. Alternating quickly affects both loads alike.
 */
import type { ChildProcess } from "node:child_process"
import { setTimeout as sleep } from "node:timers/promises"
import type { LoadResult } from "../Contender.ts"

/** Starts a generator, which runs for `ms` or until SIGINT, and passes its process to `started`. */
export type Load = (ms: number, started: (child: ChildProcess) => void) => Promise<LoadResult>

const sliceMs = 100

/** Gives each load `ms` in all. Latencies include the pauses, so they mean nothing. */
export const interleaved = async (loads: readonly [Load, Load], ms: number): Promise<ReadonlyArray<LoadResult>> => {
  const sides: Array<{ readonly child: ChildProcess; activeMs: number }> = []
  const results = loads.map((load) =>
    load(10 * ms, (child) => {
      child.kill("SIGSTOP")
      sides.push({ child, activeMs: 0 })
    })
  )
  const alternate = async () => {
    for (let done = 0; done < ms; done += sliceMs) {
      // The order is random, so that periodic work such as a checkpoint does not always fall on one side.
      for (const side of Math.random() < 0.5 ? sides : sides.toReversed()) {
        const began = performance.now()
        side.child.kill("SIGCONT")
        await sleep(sliceMs)
        // A stopped process may take SIGINT in any thread, and `wrk` needs it in the main one.
        const isLast = done + sliceMs >= ms
        side.child.kill(isLast ? "SIGINT" : "SIGSTOP")
        if (isLast) await results[sides.indexOf(side)]
        side.activeMs += performance.now() - began
      }
    }
  }
  const [all] = await Promise.all([Promise.all(results), alternate()])
  return all.map((result, i) => ({ ...result, seconds: (sides[i]?.activeMs ?? Number.NaN) / 1000 }))
}

/** The same for processes that generate their own load: only one runs at a time, until `work` is done. */
export const inTurns = async <A>(pids: ReadonlyArray<number>, work: Promise<A>): Promise<A> => {
  const isDone = Promise.allSettled([work]).then(() => true)
  for (const pid of pids) process.kill(pid, "SIGSTOP")
  for (let done = false; !done;) {
    for (const pid of Math.random() < 0.5 ? pids : pids.toReversed()) {
      process.kill(pid, "SIGCONT")
      done = await Promise.race([isDone, sleep(sliceMs, false)])
      process.kill(pid, "SIGSTOP")
    }
  }
  for (const pid of pids) process.kill(pid, "SIGCONT")
  return work
}
