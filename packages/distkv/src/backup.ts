/** `distkv/backup`: the continuous backup to a bucket, as a Layer below `DistKvLayer`. */
export { BucketBackup, type BucketCredentials, type BucketOptions } from "@distkv/server/backup"
