import type Koffi from "koffi"
import { readdirSync, statSync } from "node:fs"
import { loadInstalled } from "./installed/Installed.ts"

const descriptors = "/proc/self/fd"
/** `F_SETFD` and `FD_CLOEXEC`. */
const setFlags = 2
const closeOnExec = 1

/**
 * Keeps child processes from inheriting the descriptors that native code has opened for a file. A child could write to
 * the file whatever its user, and would keep its space after a removal. Only on Linux does Node pass them on. False if
 * they cannot be found or changed: without `/proc`, or without the optional package `koffi`.
 */
export const hideFromChildren = (path: string): boolean => {
  if (process.platform !== "linux") return true
  const { dev, ino } = statSync(path, { bigint: true })
  try {
    const koffi = loadInstalled("koffi") as typeof Koffi
    const fcntl = koffi.load(null).func("fcntl", "int", ["int", "int", "..."])
    return readdirSync(descriptors).every((name) => {
      const found = statSync(`${descriptors}/${name}`, { bigint: true, throwIfNoEntry: false })
      return found?.dev !== dev || found.ino !== ino || fcntl(Number(name), setFlags, "int", closeOnExec) === 0
    })
  } catch {
    return false
  }
}
