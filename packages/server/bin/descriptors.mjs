/**
 * Finds the file descriptors that this process inherited, so that a child can get them too. Node marks them
 * close-on-exec like its own, so its own are recognized by their kind. That needs `/proc`, and so Linux. It must run
 * before the program opens anything.
 */
import { constants, readdirSync, readFileSync, readlinkSync } from "node:fs"

/** @typedef {{ fd: number, target: string, flags: number }} Descriptor */

/**
 * Null for the descriptor of the listing itself, which is closed again.
 * @param {number} fd
 * @returns {Descriptor | null}
 */
const describe = (fd) => {
  try {
    const flags = /^flags:\s*(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${fd}`, "latin1"))?.[1] ?? "0"
    return { fd, target: readlinkSync(`/proc/self/fd/${fd}`), flags: Number.parseInt(flags, 8) }
  } catch {
    return null
  }
}

/** @returns {ReadonlyArray<Descriptor>} */
const listDescriptors = () => {
  try {
    return readdirSync("/proc/self/fd").map(Number).filter((fd) => fd > 2).flatMap((fd) => describe(fd) ?? [])
  } catch {
    return []
  }
}

/**
 * Each of Node's event loops has anonymous inodes and a non-blocking pipe. Once per process, Node also opens a blocking
 * pipe and the null device. If the caller passed the same kind, both are kept: a surplus descriptor does no harm.
 * @param {ReadonlyArray<Descriptor>} all
 */
const selectInherited = (all) => {
  const loops = all.filter(({ target }) => /^anon_inode:\[(eventpoll|eventfd|io_uring)\]$/.test(target))
  // The system hands out the lowest free number, and Node begins with an event loop.
  const first = Math.min(...loops.map(({ fd }) => fd))
  const later = all.filter(({ fd }) => fd > first)
  /** @param {boolean} isBlocking */
  const findPipes = (isBlocking) => {
    const ends = later.filter(({ flags, target }) =>
      target.startsWith("pipe:") && ((flags & constants.O_NONBLOCK) === 0) === isBlocking
    )
    return ends.filter((end) =>
      ends.some(({ flags, target }) => target === end.target && ((flags ^ end.flags) & constants.O_WRONLY) !== 0)
    )
  }
  const blocking = findPipes(true)
  const nulls = later.filter(({ flags, target }) =>
    target === "/dev/null" && (flags & (constants.O_WRONLY | constants.O_RDWR)) === 0
  )
  const own = [
    ...loops,
    ...findPipes(false),
    ...blocking.length === 2 ? blocking : [],
    ...nulls.length === 1 ? nulls : []
  ]
  return all.filter((descriptor) => !own.includes(descriptor)).map(({ fd }) => fd)
}

/**
 * The `stdio` option of a child that gets all inherited descriptors under the same numbers.
 * @returns {Array<number | "ignore">}
 */
export const findInheritedStdio = () => {
  const inherited = new Set([0, 1, 2, ...selectInherited(listDescriptors())])
  return Array.from({ length: Math.max(...inherited) + 1 }, (_, fd) => inherited.has(fd) ? fd : "ignore")
}
