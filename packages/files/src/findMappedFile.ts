import type Koffi from "koffi"
import { readFileSync, realpathSync, statSync } from "node:fs"
import { basename } from "node:path"
import { loadInstalled } from "./installed/Installed.ts"

/** `MADV_NORMAL` and `MADV_RANDOM`. */
const normal = 0
const random = 1

/** The memory maps that this process has of one file. */
export interface MappedFile {
  /** The size of the largest map. */
  readonly bytes: number
  /** Sets whether a page fault also reads the pages around it. Call it only while the maps exist. */
  readonly setReadAhead: (isOn: boolean) => void
}

/**
 * Finds the maps that native code has made of a file, on Linux. Node has no call for `madvise`, so this throws without
 * the optional package `koffi`. It also throws without `/proc`, or if the system does not take the advice.
 */
export const findMappedFile = (path: string): MappedFile => {
  const [real, inode] = [realpathSync(path), String(statSync(path, { bigint: true }).ino)]
  const maps = [...readFileSync("/proc/self/maps", "utf8").matchAll(/^(\w+)-(\w+) \S+ \S+ \S+ (\d+) +(.+)$/gm)]
    // An overlay file system may show another path or another inode.
    .filter(([, , , node, name]) => name === real || (node === inode && basename(name!) === basename(real)))
    .map(([, from, to]) => ({ address: parseInt(from!, 16), bytes: parseInt(to!, 16) - parseInt(from!, 16) }))
  if (maps.length === 0) throw new Error(`/proc/self/maps does not list ${real}`)
  const koffi = loadInstalled("koffi") as typeof Koffi
  const madvise = koffi.load(null).func("madvise", "int", ["uintptr_t", "size_t", "int"])
  const advise = (advice: number): boolean => maps.every(({ address, bytes }) => madvise(address, bytes, advice) === 0)
  if (!advise(normal)) throw new Error(`madvise has failed with error ${koffi.errno()}`)
  return {
    bytes: Math.max(...maps.map(({ bytes }) => bytes)),
    setReadAhead: (isOn) => void advise(isOn ? normal : random)
  }
}
