/** The storage on LMDB, and what commands need to lock or replace its directory. */
export { lockDirectory } from "./directory/DirectoryLock.ts"
export { replace as replaceDirectory } from "./directory/Replacement.ts"
export * as LmdbStorage from "./LmdbStorage.ts"
