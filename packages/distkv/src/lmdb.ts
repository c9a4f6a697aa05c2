/** `distkv/lmdb`: log and state in one directory. */
export { LmdbStorage } from "@distkv/storage-lmdb"
