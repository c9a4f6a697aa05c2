/**
 * Replaces, creates and locks files that other processes use at the same time. Functions with `Sync` in their names
 * block the process, and otherwise do the same as those without it.
 */
export { createFile, createFileSync } from "./createFile.ts"
export { checkDirectory, makeDirectory, makeDirectorySync, syncDirectory } from "./Directories.ts"
export { type FileLock, lockFile, tryLock, tryLockFile } from "./locks/FileLock.ts"
export type { PendingFile } from "./PendingFile.ts"
export { exists, readFileIfPresent } from "./present.ts"
export { removeFile, removeLeftovers, removeLeftoversSync } from "./removing.ts"
export { openPending, replaceFile, replaceFileSync } from "./replaceFile.ts"
export { temporaryOf } from "./Replacement.ts"
