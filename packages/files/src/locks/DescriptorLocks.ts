/**
 * Locks that belong to one opening of a file, so that closing another descriptor of the file does not release them:
 * open file description locks on Linux, and `flock` on macOS and BSD. Both conflict with POSIX record locks.
 *
 * Node has no call for them, so they are taken through the C library, with the optional package `koffi`.
 *
 * A POSIX lock would end when an embedding service reads the file. A socket in the directory would make `fs.cp` fail, a
 * marker in the file would prevent a downgrade after a crash, and a heartbeat would expire while its holder is paused.
 * `fs-native-extensions` has no binary for musl, and crashes Deno. A process without `koffi` locks the same file
 * through SQLite, so the two exclude each other. LMDB's table of readers gets such locks too, so that a tool that opens
 * `state.mdb` cannot reset it.
 */
import type Koffi from "koffi"
import { constants } from "node:os"
import { describeCause } from "../Cause.ts"
import { loadInstalled } from "../installed/Installed.ts"

const fcntlModes = { shared: 0, exclusive: 1, unlocked: 2 }
const flockModes = { shared: 1, exclusive: 2, unlocked: 8 }
/** `F_OFD_SETLK` and `LOCK_NB`. */
const setDescriptionLock = 37
const withoutWaiting = 4

type Mode = keyof typeof fcntlModes

/** Returns 0, or the number of the error. */
type SystemCall = (descriptor: number, mode: Mode, byte: number | undefined) => number

const bindFcntl = (koffi: typeof Koffi): SystemCall => {
  const range = koffi.pointer(
    koffi.struct({ type: "short", whence: "short", start: "int64", len: "int64", pid: "int" })
  )
  const bind = (name: string) => koffi.load(null).func(name, "int", ["int", "int", "..."])
  let fcntl: ReturnType<typeof bind>
  try {
    fcntl = bind("fcntl64")
  } catch {
    // musl has only this name, and always takes offsets of 64 bits.
    fcntl = bind("fcntl")
  }
  return (descriptor, mode, byte) => {
    const lock = { type: fcntlModes[mode], whence: 0, start: byte ?? 0, len: byte === undefined ? 0 : 1, pid: 0 }
    return fcntl(descriptor, setDescriptionLock, range, lock) === 0 ? 0 : koffi.errno()
  }
}

const bindFlock = (koffi: typeof Koffi): SystemCall => {
  const flock = koffi.load(null).func("flock", "int", ["int", "int"])
  return (descriptor, mode) => flock(descriptor, flockModes[mode] | withoutWaiting) === 0 ? 0 : koffi.errno()
}

/** The system call, or the reason why there is none. */
const load = (): SystemCall | string => {
  if (process.platform === "win32") return "Windows has no such locks"
  try {
    const koffi = loadInstalled("koffi") as typeof Koffi
    return process.platform === "linux" || process.platform === "android" ? bindFcntl(koffi) : bindFlock(koffi)
  } catch (cause) {
    return `the optional package koffi cannot be loaded (${describeCause(cause).split("\n")[0]})`
  }
}

let loaded: SystemCall | string | undefined

export type Outcome = "done" | "conflict" | { readonly unsupported: string }

/** Sets a descriptor's lock without waiting. It covers the whole file or, on Linux only, one `byte`. */
export const lockDescriptor = (descriptor: number, mode: Mode, byte?: number): Outcome => {
  loaded ??= load()
  if (typeof loaded === "string") return { unsupported: loaded }
  const errno = loaded(descriptor, mode, byte)
  if (errno === 0) return "done"
  return errno === constants.errno.EAGAIN || errno === constants.errno.EACCES
    ? "conflict"
    : { unsupported: `the system refuses locks on descriptors, with errno ${errno}` }
}
