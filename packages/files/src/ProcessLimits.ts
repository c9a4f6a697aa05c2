/** Reads the limits that Linux sets for this process. Other systems, and files that cannot be read, show no limit. */
import { readFileSync } from "node:fs"
import { totalmem } from "node:os"
import { posix } from "node:path"

/** Returns an empty text for a file that cannot be read. */
type ReadText = (path: string) => string

export interface ContainerMemory {
  /** The limit at which the kernel kills or throttles a process, or `Infinity`. */
  readonly limitBytes: number
  /** True if only a cgroup above the process's own has that limit. */
  readonly isInherited: boolean
  /** The `memory.stat` of the cgroup whose use counts. Undefined if only this process counts. */
  readonly statFile: string | undefined
}

const readText: ReadText = (path) => {
  try {
    return readFileSync(path, "utf8")
  } catch {
    return ""
  }
}

const parseLimit = (text: string | undefined): number => Number(text) > 0 ? Number(text) : Infinity

/** `mountinfo` writes spaces and backslashes as octal numbers. */
const unescapePath = (path: string): string =>
  path.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)))

/** The directories of the process's memory cgroup and of its visible ancestors, from the innermost one. */
const listCgroups = (read: ReadText): Array<string> => {
  const groups = read("/proc/self/cgroup")
  const legacy = /^\d+:(?:[^:\n]*,)?memory(?:,[^:\n]*)?:(.*)$/m.exec(groups)?.[1]
  const path = legacy ?? /^0::(.*)$/m.exec(groups)?.[1] ?? "/"
  const [type, usualMount] = legacy === undefined
    ? [/ - cgroup2 /, "/sys/fs/cgroup"]
    : [/ - cgroup .*[ ,]memory(,|$)/, "/sys/fs/cgroup/memory"]
  // A container's mount shows only the part of the hierarchy below `root`.
  const mounts = read("/proc/self/mountinfo").split("\n").filter((line) => type.test(line))
    .map((line) => line.split(" ").slice(3, 5).map(unescapePath) as [root: string, mount: string])
  const chains = [...mounts, ["/", usualMount] as const].map(([root, mount]) => {
    const names = posix.relative(root, path).split("/").filter((name) => name !== "")
    if (names[0] === "..") return []
    return [mount, ...names.map((_, i) => posix.join(mount, ...names.slice(0, i + 1)))].reverse()
  })
  return chains.find((chain) => chain.some((directory) => readHardLimit(directory, read) !== "")) ?? []
}

const readHardLimit = (directory: string, read: ReadText): string =>
  read(`${directory}/memory.max`) || read(`${directory}/memory.limit_in_bytes`)

/** Above `memory.high`, a process without swap nearly stands still. */
const readLimit = (directory: string, read: ReadText): number =>
  Math.min(parseLimit(readHardLimit(directory, read)), parseLimit(read(`${directory}/memory.high`)))

/**
 * Finds the lowest limit of the process's cgroup and its ancestors, unless `givenBytes` overrides it.
 * `process.constrainedMemory` misses the limits of ancestors, and takes a reservation for a limit.
 */
export const findContainerMemory = (
  givenBytes?: number,
  read: ReadText = readText,
  machineBytes: number = totalmem()
): ContainerMemory => {
  // Only the root of version 1 has this file. That cgroup counts the whole machine.
  const isMachine = (directory: string): boolean => read(`${directory}/cgroup.sane_behavior`) !== ""
  const directories = listCgroups(read)
  const groups = directories.filter((directory) => readHardLimit(directory, read) !== "" && !isMachine(directory))
    .map((directory) => ({ statFile: `${directory}/memory.stat`, bytes: readLimit(directory, read) }))
  const [own] = groups
  const given = { limitBytes: givenBytes ?? Infinity, isInherited: false, statFile: own?.statFile }
  if (givenBytes !== undefined || own === undefined) return given
  // Version 1 also tells the limit of ancestors that the mount hides.
  const hiddenBytes = parseLimit(/^hierarchical_memory_limit (\d+)$/m.exec(read(own.statFile))?.[1])
  const limitBytes = Math.min(hiddenBytes, ...groups.map(({ bytes }) => bytes))
  if (limitBytes >= machineBytes) return given
  // Of two cgroups with the same limit, the outer one fills first.
  const { statFile } = groups.findLast(({ bytes }) => bytes === limitBytes) ?? groups.at(-1)!
  return { limitBytes, isInherited: readLimit(directories[0]!, read) > limitBytes, statFile }
}

/** The limit of `ulimit -n`, or `Infinity`. */
export const readDescriptorLimit = (read: ReadText = readText): number =>
  parseLimit(/^Max open files +(\d+)/m.exec(read("/proc/self/limits"))?.[1])
