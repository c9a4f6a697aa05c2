/** `@distkv/storage-lmdb/internal`: for the server, and closed to users. It does not load LMDB. */
export { Disk, realDisk } from "./io/Disk.ts"
export { leastReserveBytes, lmdbSettings } from "./LmdbSettings.ts"
