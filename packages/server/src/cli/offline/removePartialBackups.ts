/** Removes the temporary files that killed backups have left, which would otherwise fill the volume of the backups. */
import { beginsAsSnapshot } from "@distkv/core/internal"
import { temporaryOf } from "@distkv/files"
import { open, readdir, realpath, rm } from "node:fs/promises"
import { dirname, join } from "node:path"

/** A running backup changes its file much more often, also while a node prepares a large copy. */
const abandonedAfterMs = 24 * 3_600_000
const beginningBytes = 64

/** Its content tells it from the temporary file of another program. */
const isAbandonedBackup = async (path: string): Promise<boolean> => {
  const file = await open(path)
  try {
    const stats = await file.stat()
    if (!stats.isFile() || stats.mtimeMs > Date.now() - abandonedAfterMs) return false
    const { buffer, bytesRead } = await file.read(Buffer.alloc(beginningBytes))
    return bytesRead === beginningBytes && beginsAsSnapshot(buffer)
  } finally {
    await file.close()
  }
}

/**
 * Cleans the folder of `target`, whatever the files were to be called, since backups often have the date in their name.
 * Returns the removed files. It leaves those that it may not read or remove, such as another user's.
 */
export const removePartialBackups = async (target: string): Promise<ReadonlyArray<string>> => {
  const folder = dirname(await realpath(target).catch(() => target))
  const entries = await readdir(folder, { withFileTypes: true }).catch(() => [])
  const removed: Array<string> = []
  for (const { name } of entries.filter((entry) => entry.isFile() && temporaryOf(entry.name) !== null)) {
    const path = join(folder, name)
    if (await isAbandonedBackup(path).catch(() => false)) await rm(path).then(() => removed.push(path), () => 0)
  }
  return removed
}
