/** `@distkv/storage-lmdb/internal`: for the server, and closed to users. It does not load LMDB. */
export { readHolder } from "./directory/HolderFile.ts"
export { keepOwner } from "./directory/Ownership.ts"
export { beginSettingAside, isPartlyAside, setAside } from "./directory/SettingAside.ts"
export { Disk, realDisk } from "./io/Disk.ts"
export { MemoryBytes } from "./io/Memory.ts"
export { requireSync } from "./io/requireSync.ts"
export { awaitCommits } from "./lmdb/commits/RunningThreads.ts"
export { leastReserveBytes, lmdbOptionNames, lmdbSettings, resolveSettings } from "./LmdbSettings.ts"
