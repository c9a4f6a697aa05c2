/** Reads the CPU time of another process on Linux, precisely enough for a measurement of one second. */
import { readdirSync, readFileSync } from "node:fs"

interface Reading {
  /** The microseconds of each running thread, by its id. */
  readonly threads: ReadonlyMap<string, number>
  /** The microseconds of all threads that have ended. */
  readonly ended: number
}

const tickMicros = 10_000

/** The last reading of each process, by its pid and its start time, because pids are used again. */
const readings = new Map<string, Reading>()

const sum = (values: Iterable<number>): number => [...values].reduce((total, value) => total + value, 0)

/** Leaves out a thread that ends meanwhile. */
const readThreads = (pid: number): ReadonlyMap<string, number> =>
  new Map(
    readdirSync(`/proc/${pid}/task`).flatMap((id) => {
      try {
        return [[id, Number.parseInt(readFileSync(`/proc/${pid}/task/${id}/schedstat`, "utf8")) / 1000] as const]
      } catch (error) {
        const { code } = error as NodeJS.ErrnoException
        if (code === "ENOENT" || code === "ESRCH") return []
        throw error
      }
    })
  )

/**
 * The user and system time of a process so far, in microseconds. It never goes down.
 *
 * The kernel gives nanoseconds only for running threads, and a node ends its spare ones. The time of those comes from
 * the last reading, or from the total of the process, whose ticks leave out up to 20 ms.
 */
export const cpuMicros = (pid: number): number => {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1)!.split(" ")
  const [total, key] = [(Number(fields[11]) + Number(fields[12])) * tickMicros, `${pid} ${fields[19]}`]
  const threads = readThreads(pid)
  const running = sum(threads.values())
  const last = readings.get(key) ?? { threads, ended: 0 }
  const endedSince = sum([...last.threads].map(([id, micros]) => threads.has(id) ? 0 : micros))
  const ended = Math.max(last.ended + endedSince, total - running)
  readings.set(key, { threads, ended })
  return running + ended
}
