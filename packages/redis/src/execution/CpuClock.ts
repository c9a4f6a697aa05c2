/** Clocks in milliseconds that stand still while the system does not let a thread run. */
import { readFileSync } from "node:fs"

type Clock = () => number

const toMs = ({ system, user }: NodeJS.CpuUsage): number => (system + user) / 1000

/** Linux has the user and system time in the 14th and 15th field, in hundredths of a second. The second has spaces. */
export const parseThreadStat = (stat: string): number => {
  const [user, system] = stat.slice(stat.lastIndexOf(")") + 2).split(" ").slice(11, 13)
  return 10 * (Number(user) + Number(system))
}

/** It advances by the CPU time of the whole process, but never faster than `monotonicMs`, as no single thread can. */
export const makeProcessClock = (
  monotonicMs: Clock = () => performance.now(),
  processMs: Clock = () => toMs(process.cpuUsage())
): Clock => {
  let [sum, last] = [0, { at: monotonicMs(), used: processMs() }]
  return () => {
    const next = { at: monotonicMs(), used: processMs() }
    sum += Math.min(next.at - last.at, next.used - last.used)
    last = next
    return sum
  }
}

/** Node has the first since 22.19. */
const threadClocks: ReadonlyArray<Clock> = [
  () => toMs(process.threadCpuUsage()),
  () => parseThreadStat(readFileSync("/proc/thread-self/stat", "latin1"))
]

const tryToRead = (clock: Clock): number => {
  try {
    return clock()
  } catch {
    return NaN
  }
}

/**
 * The CPU time of the calling thread, or where that is unknown, a bound for it. A reading that fails later, as when
 * the process has no file descriptor left, repeats the last one.
 */
export const makeThreadClock = (candidates: ReadonlyArray<Clock> = threadClocks): Clock => {
  const clock = candidates.find((one) => tryToRead(one) >= 0) ?? makeProcessClock()
  let last = clock()
  return () => last = tryToRead(clock) || last
}

const signOfLifeMs = 1000

/** Wraps the clock that the thread reads during long requests, so that it calls `sign` about once a second. */
export const withSignsOfLife = (cpuMs: Clock, sign: () => void): Clock => {
  let signedAt = cpuMs()
  return () => {
    const now = cpuMs()
    if (now - signedAt < signOfLifeMs) return now
    signedAt = now
    sign()
    return now
  }
}
