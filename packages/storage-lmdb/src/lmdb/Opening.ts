/** How an environment is opened. All threads must agree on it. */
import type { Database, RootDatabase } from "lmdb"
import { loadLmdb } from "./Library.ts"
import { withMapSize } from "./MapSize.ts"

export type Root = RootDatabase<Buffer, Buffer>

export const binary = { encoding: "binary", keyEncoding: "binary" } as const

/**
 * `overlappingSync` would make data readable before it is durable. With `eventTurnBatching`, a failed commit would end
 * the process instead of rejecting one promise.
 */
export const rootOptions = {
  ...binary,
  maxDbs: 32,
  overlappingSync: false,
  eventTurnBatching: false,
  permissionsMode: 0o600
} as const

/** Threads that open the file later share this map. */
export const openRoot = (path: string): Root =>
  withMapSize(path, (mapSize) => loadLmdb().open<Buffer, Buffer>({ path, ...rootOptions, mapSize }))

export const openTable = (root: Root, name: string): Database<Buffer, Buffer> => root.openDB({ name, ...binary })

/** A row of `meta` that exists only within a commit. If it is found, that commit is incomplete. */
export const unfinishedKey: Buffer = Buffer.from("unfinished")
