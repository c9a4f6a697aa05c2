/**
 * The directories, namespaces and mounts of a run. They are removed when it ends. If a run is killed, the next one
 * removes its leftovers, which it recognises by the process id in their names.
 */
import { atExit, system } from "@distkv/harness"
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"

/** The start of all such names. */
export const prefix = "distkv-chaos"

/** A name that belongs to this run. */
export const named = (name: string): string => `${prefix}-${process.pid}-${name}`

/** Like `system`, but returns undefined if the command fails. */
export const trySystem = (command: string, ...args: ReadonlyArray<string>): string | undefined => {
  try {
    return system(command, ...args)
  } catch {
    return undefined
  }
}

/** Later runs do not remove a directory that contains this file. */
const keepMarker = "kept"

/** Creates a directory that is removed at the end of the run, unless `keep` returns true. */
export const makeDirectory = (parent: string, keep: () => boolean): string => {
  const directory = mkdtempSync(join(parent, named("")))
  atExit(() => {
    if (keep()) writeFileSync(join(directory, keepMarker), "")
    else rmSync(directory, { recursive: true, force: true })
  })
  return directory
}

const isRunning = (pid: number): boolean => {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM"
  }
}

const belongsToDeadRun = (name: string): boolean => {
  const pid = Number(new RegExp(`^${prefix}-(\\d+)-`).exec(name)?.[1] ?? Number.NaN)
  return Number.isSafeInteger(pid) && !isRunning(pid)
}

/** Kills the nodes that were paused when their run was killed. All others have exited with it. */
const killLeftoverNodes = (): void => {
  for (const pid of readdirSync("/proc").map(Number).filter((one) => one > 1)) {
    try {
      const words = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0")
      if (!words.includes("start")) continue
      if (words.some((word) => belongsToDeadRun(word.slice(word.lastIndexOf("/", word.indexOf(prefix)) + 1)))) {
        process.kill(pid, "SIGKILL")
      }
    } catch {
      // The process has exited meanwhile.
    }
  }
}

/** Removes the processes, namespaces, mounts and directories of killed runs. */
export const removeLeftovers = (parent: string): void => {
  killLeftoverNodes()
  for (const line of (trySystem("ip", "netns", "list") ?? "").split("\n")) {
    const [name = ""] = line.split(" ")
    if (belongsToDeadRun(name)) trySystem("ip", "netns", "delete", name)
  }
  for (const line of readFileSync("/proc/mounts", "utf8").split("\n")) {
    const [, path = ""] = line.split(" ")
    const [name] = path.split("/").filter((part) => part.startsWith(prefix))
    if (name !== undefined && belongsToDeadRun(name)) trySystem("umount", "--lazy", path)
  }
  for (const name of readdirSync(parent)) {
    if (!belongsToDeadRun(name) || existsSync(join(parent, name, keepMarker))) continue
    rmSync(join(parent, name), { recursive: true, force: true })
  }
}
