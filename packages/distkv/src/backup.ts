/** `distkv/backup`: the continuous backup to a bucket, as a Layer below `DistKvLayer`. */
export * from "@distkv/server/backup"
