import type Koffi from "koffi"
import { readFileSync, realpathSync, statSync } from "node:fs"
import { basename } from "node:path"
import { loadInstalled } from "./installed/Installed.ts"

/** `MADV_NORMAL`, `MADV_RANDOM` and `MADV_DONTNEED`. */
const normal = 0
const random = 1
const notNeeded = 4

/** The memory maps that this process has of one file. */
export interface MappedFile {
  /** The size of the largest map. */
  readonly bytes: number
  /** Sets whether a page fault also reads the pages around it. Call it only while the maps exist. */
  readonly setReadAhead: (isOn: boolean) => void
}

interface Maps {
  readonly largestBytes: number
  /** Returns the error number, or 0. */
  readonly advise: (advice: number) => number
}

/** The shared maps of this file, and of no other: a store on another volume may have the same name and inode number. */
const listMaps = (path: string): ReadonlyArray<{ readonly address: number; readonly bytes: number }> => {
  const [real, inode] = [realpathSync(path), String(statSync(path, { bigint: true }).ino)]
  const rows = [...readFileSync("/proc/self/maps", "utf8").matchAll(/^(\w+)-(\w+) \S+s \S+ (\S+) (\d+) +(.+)$/gm)]
    .map(([, from, to, device, node, name]) => ({ from: from!, to: to!, device: device!, node, name: name! }))
  // An overlay file system may show another path or another inode.
  const maps = rows.some(({ name }) => name === real)
    ? rows.filter(({ name }) => name === real)
    : rows.filter(({ name, node }) => node === inode && basename(name) === basename(real))
  if (new Set(maps.map(({ device, name }) => device + name)).size !== 1) {
    throw new Error(`/proc/self/maps does not list ${real}`)
  }
  return maps.map(({ from, to }) => ({ address: parseInt(from, 16), bytes: parseInt(to, 16) - parseInt(from, 16) }))
}

/** Node has no call for `madvise`, so this throws without the optional package `koffi`, and also without `/proc`. */
const findMaps = (path: string): Maps => {
  const maps = listMaps(path)
  const koffi = loadInstalled("koffi") as typeof Koffi
  const madvise = koffi.load(null).func("madvise", "int", ["uintptr_t", "size_t", "int"])
  return {
    largestBytes: Math.max(...maps.map(({ bytes }) => bytes)),
    advise: (advice) => maps.every(({ address, bytes }) => madvise(address, bytes, advice) === 0) ? 0 : koffi.errno()
  }
}

const requireSuccess = (errno: number): void => {
  if (errno !== 0) throw new Error(`madvise has failed with error ${errno}`)
}

/** Finds the maps that native code has made of a file, on Linux. Throws if the system cannot be advised about them. */
export const findMappedFile = (path: string): MappedFile => {
  const { advise, largestBytes } = findMaps(path)
  requireSuccess(advise(normal))
  return { bytes: largestBytes, setReadAhead: (isOn) => void advise(isOn ? normal : random) }
}

/**
 * Takes the pages of a file's shared maps out of the process's resident memory; they stay in the page cache. No thread
 * may unmap the file meanwhile, since the advice would clear other memory at that address. Throws as `findMappedFile`.
 */
export const releaseMappedFile = (path: string): void => requireSuccess(findMaps(path).advise(notNeeded))
