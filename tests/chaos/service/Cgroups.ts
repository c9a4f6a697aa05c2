/** Memory cgroups, which limit a process as its container would. They need Linux, and the right to make one. */
import { type Command, endAll } from "@distkv/harness"
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"

const groups: Array<string> = []

const makeGroup = (name: string, bytes: number): string => {
  const own = readFileSync("/proc/self/cgroup", "utf8")
  const legacy = /^\d+:memory:(.*)$/m.exec(own)?.[1]
  const parent = legacy === undefined ? `/sys/fs/cgroup${/^0::(.*)$/m.exec(own)![1]}` : `/sys/fs/cgroup/memory${legacy}`
  const group = join(parent, `distkv-${process.pid}-${name}`)
  mkdirSync(group)
  groups.push(group)
  writeFileSync(join(group, legacy === undefined ? "memory.max" : "memory.limit_in_bytes"), String(bytes))
  return group
}

/**
 * Makes a cgroup, and returns a command that starts in it, or with `isInherited` in a cgroup below it. Without a size,
 * the command stays as it is.
 */
export const limitMemory = (
  name: string,
  containerMiB: number | undefined,
  command: Command,
  isInherited: boolean = false
): Command => {
  if (containerMiB === undefined) return command
  const group = join(makeGroup(name, containerMiB * 2 ** 20), isInherited ? "inner" : "")
  if (isInherited) {
    mkdirSync(group)
    groups.unshift(group)
  }
  const procs = join(group, "cgroup.procs")
  return ["sh", "-c", 'echo $$ > "$0" && exec "$@"', procs, ...command]
}

/** The cgroup in which a command of `limitMemory` starts. */
export const findGroup = (command: Command): string => dirname(command.find((word) => word.endsWith("/cgroup.procs"))!)

/** Runs a scenario, and removes its cgroups. */
export const withContainers = async <Result>(play: () => Promise<Result>): Promise<Result> => {
  try {
    return await play()
  } finally {
    await endAll()
    for (const group of groups.splice(0)) rmdirSync(group)
  }
}
