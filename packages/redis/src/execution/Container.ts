/** Reads how much of the container's memory is in use. */
import { readFileSync } from "node:fs"
import { readResidentBytes } from "../state/readResidentBytes.ts"

export interface Container {
  /** `Infinity` without a limit. */
  readonly limitBytes: number
  /** True if only a cgroup above the process's own has that limit. */
  readonly isInherited?: boolean
  /** The `memory.stat` of the cgroup whose use counts. Without one, only this process counts. */
  readonly statFile?: string | undefined
}

/** A file, and the lines in it whose numbers add up to the memory that the kernel cannot take back. */
type Source = readonly [path: string, lines: RegExp, unitBytes: number]

/** The cgroup, in version 1 or 2, comes first, since it also counts the service under `distkv run`. */
const listSources = ({ statFile }: Container): Array<Source> => [
  ...[/^total_(?:rss|shmem) (\d+)$/gm, /^(?:anon|shmem) (\d+)$/gm]
    .flatMap((lines): Array<Source> => statFile === undefined ? [] : [[statFile, lines, 1]]),
  ["/proc/self/status", /^Rss(?:Anon|Shmem):\s+(\d+) kB$/gm, 1024]
]

const readSum = ([path, lines, unitBytes]: Source): number =>
  unitBytes * [...readFileSync(path, "latin1").matchAll(lines)].reduce((sum, [, number]) => sum + Number(number), 0)

/**
 * Returns a function that reads the anonymous memory. `process.availableMemory` would not do: it counts cached pages of
 * files, which fill any container that writes. A reading that fails, as without a free descriptor, repeats the last
 * one.
 */
export const makeUseReader = (container: Container, log: (message: string) => void): () => number => {
  let hasLogged = false
  const tryToRead = (source: Source): number => {
    try {
      return readSum(source)
    } catch (error) {
      if (!hasLogged) log(`the container's use of memory cannot be read in this way: ${String(error)}`)
      hasLogged = true
      return 0
    }
  }
  let source: Source | undefined
  let lastBytes = 0
  return () => {
    source ??= listSources(container).find((one) => tryToRead(one) > 0)
    return lastBytes = (source === undefined ? readResidentBytes() : tryToRead(source)) || lastBytes
  }
}
