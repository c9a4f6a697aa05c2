/** Small file systems that fill up. */
import { atExit, system } from "@distkv/harness"
import { closeSync, mkdirSync, openSync, rmSync, statfsSync, writeSync } from "node:fs"
import { join } from "node:path"
import { trySystem } from "../run/Resources.ts"

/** Tries to mount a file system in this directory. */
export const canMount = (directory: string): boolean => {
  const probe = join(directory, "probe")
  mkdirSync(probe)
  if (trySystem("mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", probe) === undefined) return false
  system("umount", probe)
  return true
}

/** Mounts a file system of the given size at `directory`. */
export const mountSmall = (directory: string, mebibytes: number): void => {
  mkdirSync(directory, { recursive: true })
  system("mount", "-t", "tmpfs", "-o", `size=${mebibytes}m`, "tmpfs", directory)
  atExit(() => system("umount", "--lazy", directory))
}

/**
 * Fills a file system of `mountSmall` at once, by shrinking it first. Writing hundreds of mebibytes into memory can
 * stall a whole machine. The returned function frees the space.
 */
export const shrinkDisk = (directory: string): () => void => {
  const { bfree, blocks, bsize } = statfsSync(directory)
  const resize = (bytes: number) => system("mount", "-o", `remount,size=${bytes}`, directory)
  // A node may write a little meanwhile, and the size must not be below the use.
  resize((blocks - bfree) * bsize + 16 * 2 ** 20)
  const empty = fillDisk(directory)
  return () => {
    empty()
    resize(blocks * bsize)
  }
}

/** Fills the file system of `directory` to the last byte. The returned function frees the space. */
export const fillDisk = (directory: string): () => void => {
  const ballast = join(directory, "ballast")
  const file = openSync(ballast, "w")
  const block = Buffer.alloc(1024 * 1024)
  for (let size = block.length; size >= 1;) {
    try {
      if (writeSync(file, block, 0, size) < size) size >>= 1
    } catch {
      size >>= 1
    }
  }
  closeSync(file)
  return () => rmSync(ballast, { force: true })
}
