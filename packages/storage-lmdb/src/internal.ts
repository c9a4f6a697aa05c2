/** `@distkv/storage-lmdb/internal`: for the command line, and closed to users. It does not load LMDB. */
export { lmdbSettings } from "./LmdbSettings.ts"
