/** The file `operator.socket` in a data directory, which tells where its node's local socket is, as JSON. */
import { codeOf, removeSync } from "@distkv/files/internal"
import { readHolder } from "@distkv/storage-lmdb/internal"
import { Option, Schema } from "effect"
import { readFileSync, statSync } from "node:fs"
import { join } from "node:path"
import { writePrivately } from "../access/OperatorFiles.ts"
import { protocolVersion } from "./Protocol.ts"

export const socketFile = "operator.socket"

const Content = Schema.fromJsonString(Schema.Struct({
  version: Schema.Int,
  /** Null if the node has no socket. */
  path: Schema.NullOr(Schema.String),
  /** Only for a named pipe: what both of its ends must prove. */
  secret: Schema.optional(Schema.String),
  /** True if the node was opened with `shared`. */
  shared: Schema.Boolean,
  /** True if the node also has an HTTP port. */
  http: Schema.Boolean,
  pid: Schema.Int,
  /** The id of the directory's holder, which shows whether the file is left over. */
  holder: Schema.NullOr(Schema.String),
  /** The device and inode of the data directory. */
  directory: Schema.String
}))

export type SocketRecord = typeof Content.Type

export const identifyDirectory = (directory: string): string => {
  const { dev, ino } = statSync(directory, { bigint: true })
  return `${dev}:${ino}`
}

export type Offer = Pick<SocketRecord, "shared" | "http">

/** The caller must hold the directory. */
export const describeSocket = (directory: string, path: string | null, offer: Offer): SocketRecord => ({
  version: protocolVersion,
  path,
  ...offer,
  pid: process.pid,
  holder: readHolder(directory)?.id ?? null,
  directory: identifyDirectory(directory)
})

export const writeSocketFile = (directory: string, record: SocketRecord): Promise<void> =>
  writePrivately(join(directory, socketFile), Schema.encodeSync(Content)(record))

/** Null if the file is missing or damaged, or came with a copy: that must not lead to the node of the original. */
export const readSocketFile = (directory: string): (SocketRecord & { readonly uid: number }) | null => {
  const file = join(directory, socketFile)
  try {
    const record = Option.getOrNull(Schema.decodeOption(Content)(readFileSync(file, "utf8")))
    return record?.directory === identifyDirectory(directory) ? { ...record, uid: statSync(file).uid } : null
  } catch (cause) {
    if (codeOf(cause) === "ENOENT") return null
    throw cause
  }
}

/** The directory may have been replaced by that of another node, whose file stays. */
export const removeSocketFile = (directory: string, own: SocketRecord): void => {
  const found = readSocketFile(directory)
  if (found?.path === own.path && found.holder === own.holder) removeSync(join(directory, socketFile))
}
