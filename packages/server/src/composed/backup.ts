/** `@distkv/server/backup`. It loads neither SSH nor HTTP. */
export type { BucketCredentials, BucketOptions } from "../bucket/BucketOptions.ts"
export * as BucketBackup from "./BucketBackup.ts"
