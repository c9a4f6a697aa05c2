/**
 * Keeps the locks on LMDB's own lock file, which holds its mutexes and its table of readers.
 *
 * LMDB locks byte 0 to show that the file is in use, and the byte at its pid to show that its readers are alive. These
 * POSIX locks end when the process reads the file. No other node gets this far, but a tool that then opens the
 * environment would reset the table, and pages would be reused under our readers. So on Linux, locks on a descriptor
 * take their place.
 */
import { lockDescriptor } from "@distkv/files/internal"
import { closeSync, openSync } from "node:fs"

/**
 * Call it after the environment's first read, at which LMDB locks its pid. Call the result once the environment is
 * closed, and before it is opened again.
 */
export const lockReaderTable = (environmentPath: string): () => void => {
  if (process.platform !== "linux") return () => undefined
  const path = `${environmentPath}-lock`
  const descriptor = openSync(path, "r")
  if (lockDescriptor(descriptor, "shared", 0) === "done") {
    // This ends LMDB's own lock on the pid, which is exclusive.
    closeSync(openSync(path, "r"))
    lockDescriptor(descriptor, "shared", process.pid)
  }
  let isHeld = true
  return () => {
    if (!isHeld) return
    isHeld = false
    lockDescriptor(descriptor, "unlocked")
    closeSync(descriptor)
  }
}
