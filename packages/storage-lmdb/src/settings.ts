/** `@distkv/storage-lmdb/settings`: internal, and kept for the programs that use it. No name is added. */
export { /** @deprecated Internal to distkv. */ lmdbSettings } from "./internal.ts"
