/** `@distkv/backup/internal`: the continuous backup, for the server, which loads it only if there is a bucket. */
export { backupTo, openChain } from "./Backup.ts"
export { declareDead, findLatestTime, restoreMoment, verifyChain } from "./Restoring.ts"
export { rewindChain } from "./Rewinding.ts"
