/** Disk operations of the storage other than file access, so that tests can replace them. */
import { fileSystem } from "@distkv/files/internal"
import { Context } from "effect"
import { type Done, reportTo, untilDone } from "./Done.ts"

export interface DiskFunctions {
  /** Runs one commit of an environment. */
  readonly commit: (run: () => Promise<void>) => Promise<void>
  /** Free bytes on the directory's volume for a process without privileges. */
  readonly freeBytes: (directory: string) => Promise<number>
}

/**
 * True if a write to a file opened with `O_DSYNC` has reached the drive when it returns. On macOS it may be in the
 * drive's cache only, which only a sync flushes (there Node's `datasync` asks for `F_FULLFSYNC`).
 */
export const synchronousWritesFlush = (): boolean => process.platform !== "darwin"

/**
 * Free blocks are counted in units of `frsize`. `bsize` is the preferred transfer size, which on virtiofs and some FUSE
 * volumes is hundreds of times larger. Older releases of Node 24 report `bsize` only.
 */
export const computeFreeBytes = (
  { bavail, bsize, frsize = bsize }: { readonly bavail: number; readonly bsize: number; readonly frsize?: number }
): number => bavail * frsize

const runAtOnce: DiskFunctions["commit"] = (run) => run()

/** Passes a commit through `disk.commit`. That takes promises only if something is there to observe or delay it. */
export const commitOn = (disk: DiskFunctions, run: (done: Done) => void, done: Done): void => {
  if (disk.commit === runAtOnce) run(done)
  else reportTo(done, new Promise((resolve) => resolve(disk.commit(() => untilDone(run)))))
}

export const realDisk: DiskFunctions = {
  commit: runAtOnce,
  freeBytes: async (directory) => computeFreeBytes(await fileSystem.statfs(directory))
}

export const Disk = Context.Reference<DiskFunctions>("@distkv/storage-lmdb/Disk", { defaultValue: () => realDisk })
