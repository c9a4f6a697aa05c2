/**
 * The result of a forwarded write, as bytes of a forward reply.
 *
 * Byte 2 of the message is the result, byte 3 holds flags (1 created, 2 holds an entry). After the id:
 *
 * | result | layout |
 * |---|---|
 * | NotLeader, Unknown, Absent | nothing |
 * | Refused | JSON of the error |
 * | Applied | index u64, revision u64, [entry] or number u64, see `outcomeFormat` |
 *
 * An entry: flags u8 (1 an end), u8 0, key length u16, value length u32, create revision u64, mod revision u64, version
 * u64, [end u64, see `EntryEnd.ts`], key, value.
 */
import { allocate, putBytes, putText, putU16, putU32, putU64, utf8Length } from "../domain/Bytes.ts"
import {
  entryIn,
  formatOf,
  maxNumberIn,
  numberIn,
  type Outcome,
  outcomeFormat,
  outcomeFrom,
  outcomeOfReply
} from "../domain/Command.ts"
import type { Entry, Key } from "../domain/Entry.ts"
import { maxKeyBytes } from "../domain/Entry.ts"
import type { ForwardResult } from "../domain/PeerMessage.ts"
import type { LogIndex, Revision } from "../domain/Position.ts"
import type { ByteReader } from "./ByteReader.ts"
import { hasEnd, noEnd, putEnd, readEnd } from "./EntryEnd.ts"
import { entryLeased, errorText, holdsEntry, putCreated, resultKind } from "./MessageLayout.ts"

/** A forward reply without its first two bytes and its id. The caller writes these into the first `headerBytes`. */
export const encodeResult = (result: ForwardResult, headerBytes: number): Uint8Array => {
  switch (result._tag) {
    case "Applied":
      return encodeApplied(result.index, result.outcome, headerBytes)
    case "Refused": {
      const text = errorText.encode(result.error)
      const length = utf8Length(text)
      const bytes = start(headerBytes + length, resultKind.Refused, 0)
      putText(bytes, headerBytes, text, length)
      return bytes
    }
    case "NotLeader":
    case "Unknown":
    case "Absent":
      return start(headerBytes, resultKind[result._tag], 0)
  }
}

const start = (size: number, kind: number, flags: number): Uint8Array => {
  const bytes = allocate(size)
  bytes[2] = kind
  bytes[3] = flags
  return bytes
}

const encodeApplied = (index: LogIndex, outcome: Outcome, headerBytes: number): Uint8Array => {
  const { holds, reply } = formatOf(outcome)
  const fixed = headerBytes + 16
  if (holds !== "number") {
    const flags = outcome._tag === "Put" && outcome.created ? putCreated : 0
    return withEntry(reply, flags, fixed, index, outcome.revision, entryIn(outcome))
  }
  const bytes = start(fixed + 8, reply, 0)
  putU64(bytes, putU64(bytes, headerBytes, index), outcome.revision)
  putU64(bytes, fixed, numberIn(outcome))
  return bytes
}

const withEntry = (
  kind: number,
  flags: number,
  fixed: number,
  index: LogIndex,
  revision: Revision,
  entry: Entry | null
): Uint8Array => {
  const keyLength = entry === null ? 0 : utf8Length(entry.key)
  const size = entry === null ? 0 : 32 + (hasEnd(entry) ? 8 : 0) + keyLength + entry.value.length
  const bytes = start(fixed + size, kind, flags | (entry === null ? 0 : holdsEntry))
  putU64(bytes, putU64(bytes, fixed - 16, index), revision)
  if (entry !== null) putEntry(bytes, fixed, entry, keyLength)
  return bytes
}

const putEntry = (bytes: Uint8Array, from: number, entry: Entry, keyLength: number): void => {
  bytes[from] = hasEnd(entry) ? entryLeased : 0
  bytes[from + 1] = 0
  let at = putU16(bytes, from + 2, keyLength)
  at = putU32(bytes, at, entry.value.length)
  at = putU64(bytes, at, entry.createRevision)
  at = putU64(bytes, at, entry.modRevision)
  at = putU64(bytes, at, entry.version)
  if (hasEnd(entry)) at = putEnd(bytes, at, entry)
  at = putText(bytes, at, entry.key, keyLength)
  putBytes(bytes, at, entry.value)
}

/** The result after the id; `kind` and `flags` are bytes 2 and 3. Values are copies. */
export const readResult = (reader: ByteReader, kind: number, flags: number): ForwardResult => {
  if ((flags & ~knownFlags(kind)) !== 0) reader.reject("an unknown flag")
  switch (kind) {
    case resultKind.NotLeader:
      return { _tag: "NotLeader" }
    case resultKind.Unknown:
      return { _tag: "Unknown" }
    case resultKind.Absent:
      return { _tag: "Absent" }
    case resultKind.Refused: {
      const error = errorText.decode(reader.text(reader.left))
      if (error !== null) return { _tag: "Refused", error }
      reader.reject("not an error")
      return { _tag: "Unknown" }
    }
    default: {
      const index = reader.u64() as LogIndex
      const revision = reader.u64() as Revision
      return { _tag: "Applied", index, outcome: readOutcome(reader, kind, flags, revision) }
    }
  }
}

const knownFlags = (kind: number): number =>
  kind === outcomeFormat.Put.reply
    ? putCreated | holdsEntry
    : kind === outcomeFormat.CompareFailed.reply || kind === outcomeFormat.DeletedEntry.reply
    ? holdsEntry
    : 0

const readOutcome = (reader: ByteReader, kind: number, flags: number, revision: Revision): Outcome => {
  const tag = outcomeOfReply(kind)
  if (tag === undefined) {
    reader.reject("an unknown result")
    return { _tag: "Done", revision }
  }
  const entry = (flags & holdsEntry) === 0 ? null : readEntry(reader)
  const number = outcomeFormat[tag].holds === "number" ? reader.u64() : 0
  if (number > (maxNumberIn[tag] ?? Number.MAX_SAFE_INTEGER)) reader.reject("not the outcome of a transaction")
  return outcomeFrom(tag, revision, number, entry, (flags & putCreated) !== 0)
}

const readEntry = (reader: ByteReader): Entry => {
  const flags = reader.flags(entryLeased)
  reader.flags(0)
  const keyLength = reader.u16()
  const valueLength = reader.u32()
  const createRevision = reader.u64() as Revision
  const modRevision = reader.u64() as Revision
  const version = reader.u64()
  const end = (flags & entryLeased) === 0 ? noEnd : readEnd(reader)
  if (keyLength === 0 || keyLength > maxKeyBytes) reader.reject("not a key")
  if (version === 0) reader.reject("not a version")
  const key = reader.text(keyLength) as Key
  return { key, value: reader.copy(valueLength), createRevision, modRevision, version, ...end }
}
