/** Reads the memory limit of the container, and how much of it is in use. */
import { readFileSync } from "node:fs"
import { totalmem } from "node:os"

/** `Infinity` without a limit, for which cgroups report a number far above the machine's memory. */
export const readContainerBytes = (): number => {
  const limit = process.constrainedMemory?.() ?? 0
  return limit > 0 && limit < totalmem() ? limit : Infinity
}

/** A file, and the lines in it whose numbers add up to the memory that the kernel cannot take back. */
type Source = readonly [path: string, lines: RegExp, unitBytes: number]

/** The cgroup comes first, since it also counts the service under `distkv run`, and the service's children. */
const listSources = (): Array<Source> => {
  const groups = readFileSync("/proc/self/cgroup", "latin1")
  const [legacy, unified] = [/^\d+:(?:.*,)?memory(?:,.*)?:(.*)$/m.exec(groups)?.[1], /^0::(.*)$/m.exec(groups)?.[1]]
  const inCgroup = legacy === undefined
    ? [unified ?? ""].map((path): Source => [`/sys/fs/cgroup${path}/memory.stat`, /^(?:anon|shmem) (\d+)$/gm, 1])
    : [legacy, ""].map((
      path
    ): Source => [`/sys/fs/cgroup/memory${path}/memory.stat`, /^total_(?:rss|shmem) (\d+)$/gm, 1])
  return [...inCgroup, ["/proc/self/status", /^Rss(?:Anon|Shmem):\s+(\d+) kB$/gm, 1024]]
}

const readSum = ([path, lines, unitBytes]: Source): number =>
  unitBytes * [...readFileSync(path, "latin1").matchAll(lines)].reduce((sum, [, number]) => sum + Number(number), 0)

/**
 * Returns a function that reads the memory that no file backs. `process.availableMemory` would not do: it counts cached
 * pages of files, which fill any container that writes.
 */
export const makeUseReader = (log: (message: string) => void): () => number => {
  const attempt = <Result>(read: () => Result): Result | undefined => {
    try {
      return read()
    } catch (error) {
      log(`the container's use of memory cannot be read in this way: ${String(error)}`)
      return undefined
    }
  }
  const source = attempt(listSources)?.find((one) => (attempt(() => readSum(one)) ?? 0) > 0)
  return () => (source && attempt(() => readSum(source))) ?? process.memoryUsage.rss()
}
