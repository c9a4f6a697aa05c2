/** `@distkv/files/internal`: for the other packages, and closed to users. */
export { ignoreFile, makeDataDirectory, makeDataDirectorySync } from "./DataDirectory.ts"
export { lockDescriptor } from "./locks/DescriptorLocks.ts"
export { takeLock } from "./locks/FileLock.ts"
export { fileSystem, readFileStart } from "./threads/fileSystem.ts"
export { startThread } from "./threads/startThread.ts"
export type { ThreadFile } from "./threads/ThreadFile.ts"
