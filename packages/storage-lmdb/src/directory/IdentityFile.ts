/** The file `identity.json`, which names the node that owns the directory. */
import { type Identity, Identity as IdentitySchema } from "@distkv/core"
import { untrustedData } from "@distkv/core/internal"
import { readFileIfPresent, replaceFile } from "@distkv/files"
import { Schema } from "effect"
import { crc32 } from "node:zlib"
import { describeCause, newerFormat } from "../io/Failure.ts"

/** Format 2 has a pledge. A file without one has format 1. */
export const identityFormat = 2

const Content = Schema.Struct({
  format: Schema.Literals([1, identityFormat]),
  ...IdentitySchema.fields,
  /** CRC-32 of the identity's own JSON, so that a flipped bit does not turn it into another node's. */
  checksum: Schema.Int
})

const Versioned = Schema.fromJsonString(Schema.Struct({ format: Schema.Int }))
const decodeVersion = Schema.decodeUnknownSync(Versioned)
const decode = Schema.decodeUnknownSync(Schema.fromJsonString(Schema.toCodecJson(Content)))

const inOrder = Schema.decodeSync(IdentitySchema.fields.pledge.schema)

/** The fields in a fixed order, for the checksum. */
const plain = ({ clusterId, founding, incarnation, nodeId, pledge, raftPort, refused }: Identity): Identity => ({
  nodeId,
  incarnation,
  clusterId,
  founding,
  raftPort,
  // Absent if the node was never refused, as in files written before refusals existed.
  ...(refused === undefined ? {} : { refused }),
  ...(pledge === undefined ? {} : { pledge: inOrder(pledge) })
})

/** These fields are outside the checksum, so that a field can be added without a new format. */
const whole = ({ declinedVote, replacedBy, ...identity }: Identity): Identity => ({
  ...plain(identity),
  ...(replacedBy === undefined ? {} : { replacedBy }),
  ...(declinedVote === undefined ? {} : { declinedVote })
})

const computeChecksum = (identity: Identity): number => crc32(JSON.stringify(plain(identity)))

/**
 * Reads the identity; null if there is no file. Rejects with `StorageFailed` if the file is damaged or has a newer
 * format.
 */
export const readIdentity = async (path: string): Promise<Identity | null> => {
  const bytes = await readFileIfPresent(path)
  if (bytes === null) return null
  const text = bytes.toString("utf8")
  const damaged = (why: string) =>
    untrustedData(`the identity file ${path} is damaged: ${why}. Restore it if you have a copy`)
  let format: number
  try {
    format = decodeVersion(text).format
  } catch (cause) {
    throw damaged(describeCause(cause))
  }
  if (format > identityFormat) throw newerFormat(path, format, identityFormat)
  let content: typeof Content.Type
  try {
    content = decode(text)
  } catch (cause) {
    throw damaged(describeCause(cause))
  }
  if (content.checksum !== computeChecksum(content)) throw damaged("its checksum is wrong")
  return whole(content)
}

/** Resolves when the identity is durable. */
export const writeIdentity = (path: string, identity: Identity): Promise<void> => {
  const format = identity.pledge === undefined ? 1 : identityFormat
  const content = { format, ...whole(identity), checksum: computeChecksum(identity) }
  return replaceFile(path, `${JSON.stringify(content, null, 2)}\n`, { mode: 0o600 })
}
