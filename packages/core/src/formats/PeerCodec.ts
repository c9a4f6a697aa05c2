/**
 * Messages between nodes as bytes: one message is one frame, at most 4 MiB.
 *
 * Byte 0 is the kind of message, byte 1 the format version (1). What follows, integers little-endian, in square
 * brackets what a flag announces:
 *
 * | message | layout after byte 1 |
 * |---|---|
 * | VoteRequest | flags u8 (1 pre-vote, 2 transfer), u8 0, term u64, last term u64, last index u64 |
 * | VoteReply | flags u8 (1 pre-vote, 2 granted), u8 0, term u64 |
 * | AppendRequest | flags u16, count u32, u64s: term, previous, committed, round, [clock]; entries |
 * | AppendReply | flags u8 (1 matched), u8 0, term u64, index u64, hint term u64, hint index u64, round u64 |
 * | TimeoutNow | u16 0, term u64 |
 * | LinkReport, LeavingReply | u16 0, JSON of the message |
 * | ForwardRequest | flags u8 (1 trace), u8 0, u64s: run, id, leader term, hops, remaining; [48 hex digits], record |
 * | ForwardReply | result u8, flags u8, id u64, then as `ResultCodec.ts` says |
 * | ForwardInquiry | u16 0, run u64, leader term u64, ids u64 each |
 * | ReadIndexRequest | u16 0, id u64, term u64, remaining u64 |
 * | ReadIndexReply | flags u8 (1 confirmed, 2 clock), u8 0, id u64, [index u64], [clock u64] |
 * | AdminRequest | u16 0, id u64, hops u64, remaining u64, JSON of the command |
 * | AdminReply | u16 0, id u64, JSON of the result |
 * | Refused | flags u8 (1 rolled back, else removed), u8 0, term u64, lost term u64, lost index u64 |
 * | SnapshotPiece | flags u8 (1 terms), u8 0, term u64, snapshot, offset u64, [count u32, term and index u64s], data |
 * | SnapshotReply | progress u8 (0 receiving, 1 installing, 2 done, 3 damaged), u8 0, term u64, snapshot, offset u64 |
 * | StateDigest | flags u8 (1 majority), u8 0, term u64, index u64, digest u64 |
 *
 * A snapshot is named by its last term u64, last index u64, bytes u64 and checksum u32.
 *
 * The flags of an append are 1 for the clock, plus twice its limit of silence. An entry of an append is the length of
 * its record as u32, and the record.
 *
 * One message has one encoding: what decodes encodes to the same bytes again.
 */
import { allocate, putBytes, putText, putU16, putU32, putU64, utf8Length } from "../domain/Bytes.ts"
import type { AppendRequest, PeerMessage, PeerMessageOf } from "../domain/PeerMessage.ts"
import type { LogId } from "../domain/Position.ts"
import type { SnapshotId } from "../domain/Snapshot.ts"
import {
  adminCommandText,
  adminResultText,
  appendClockBytes,
  appendEntryOverheadBytes,
  appendHasClock,
  appendMatched,
  appendOverheadBytes,
  digestOfMajority,
  forwardTraced,
  leavingReplyText,
  linkReportText,
  messageKind,
  messageVersion,
  pieceHasTerms,
  readConfirmed,
  readTimed,
  refusedRolledBack,
  snapshotProgress,
  voteGranted,
  votePreVote,
  voteTransfer
} from "./MessageLayout.ts"
import { readMessage } from "./MessageReader.ts"
import { encodeResult } from "./ResultCodec.ts"

export { appendEntryOverheadBytes, appendOverheadBytes, maxMessageBytes } from "./MessageLayout.ts"

/** The bytes are not a message of this version. Their sender must not be trusted any more. */
export class MalformedMessage extends Error {
  override readonly name = "MalformedMessage"
}

/** The exact size of an append once encoded, in bytes, for accounting before it is. */
export const encodedSize = (append: AppendRequest): number => {
  let size = appendOverheadBytes + (append.clock === undefined ? 0 : appendClockBytes)
  for (const entry of append.entries) size += appendEntryOverheadBytes + entry.record.length
  return size
}

/**
 * Encodes a message into fresh bytes, with copies of its records and values. The caller keeps appends within
 * `maxMessageBytes`; all other messages have limits of their own. Throws `RangeError` for a number that is not an
 * integer from 0 to 2^53 - 1, which is a bug.
 */
export const encodeMessage = (message: PeerMessage): Uint8Array => {
  const bytes = encodeBody(message)
  bytes[0] = messageKind[message._tag]
  bytes[1] = messageVersion
  return bytes
}

/**
 * Encodes a message for several peers only once: followers in the same position get the same append. They share the
 * bytes, which must not be written to.
 */
export class SharedEncoding {
  private message: PeerMessage | null = null
  private bytes: Uint8Array = nothing

  /** As `encodeMessage`, or the same bytes as for the message before, if it was this one. */
  encode(message: PeerMessage): Uint8Array {
    if (message !== this.message) {
      this.bytes = encodeMessage(message)
      this.message = message
    }
    return this.bytes
  }

  /** Lets go of the last message, at the end of a turn. */
  forget(): void {
    this.message = null
    this.bytes = nothing
  }
}

const nothing = new Uint8Array(0)

/**
 * The message in the bytes. The records of an append are views of `bytes`, which must not be written to any more. They
 * are checked: contiguous after `previous`, and with terms that never fall. Everything else is copied. Throws
 * `MalformedMessage` for everything that `encodeMessage` did not write.
 */
export const decodeMessage = (bytes: Uint8Array): PeerMessage => {
  const message = readMessage(bytes)
  if (message._tag === "Flawed") throw new MalformedMessage(message.flaw)
  return message
}

const encodeBody = (message: PeerMessage): Uint8Array => {
  switch (message._tag) {
    case "AppendRequest":
      return encodeAppend(message)
    case "AppendReply":
      return encodeAppendReply(message)
    case "VoteRequest": {
      const bytes = start(28, (message.preVote ? votePreVote : 0) | (message.transfer ? voteTransfer : 0), message.term)
      putLogId(bytes, 12, message.lastLog)
      return bytes
    }
    case "VoteReply":
      return start(12, (message.preVote ? votePreVote : 0) | (message.granted ? voteGranted : 0), message.term)
    case "TimeoutNow":
      return start(12, 0, message.term)
    case "LinkReport":
      return withText([], linkReportText.encode(message))
    case "LeavingReply":
      return withText([], leavingReplyText.encode(message))
    case "ForwardRequest":
      return encodeForward(message)
    case "ForwardReply": {
      const bytes = encodeResult(message.result, 12)
      putU64(bytes, 4, message.id)
      return bytes
    }
    case "ForwardInquiry":
      return encodeInquiry(message)
    case "ReadIndexRequest": {
      const bytes = start(28, 0, message.id)
      putU64(bytes, putU64(bytes, 12, message.term), message.remainingMs)
      return bytes
    }
    case "SnapshotPiece":
      return encodePiece(message)
    case "SnapshotReply": {
      const bytes = start(48, snapshotProgress.indexOf(message.progress), message.term)
      putU64(bytes, putSnapshotId(bytes, 12, message.id), message.offset)
      return bytes
    }
    case "StateDigest": {
      const bytes = start(28, message.majority ? digestOfMajority : 0, message.term)
      putU64(bytes, putU64(bytes, 12, message.index), message.digest)
      return bytes
    }
    case "ReadIndexReply": {
      const { clock, id, index } = message
      const end = index === null ? 12 : 20
      const flags = (index === null ? 0 : readConfirmed) | (clock === undefined ? 0 : readTimed)
      const bytes = start(clock === undefined ? end : end + 8, flags, id)
      if (index !== null) putU64(bytes, 12, index)
      if (clock !== undefined) putU64(bytes, end, clock)
      return bytes
    }
    case "AdminRequest":
      return withText([message.id, message.hops, message.remainingMs], adminCommandText.encode(message.command))
    case "AdminReply":
      return withText([message.id], adminResultText.encode(message.result))
    case "Refused": {
      const bytes = start(28, message.reason === "rolledBack" ? refusedRolledBack : 0, message.term)
      putLogId(bytes, 12, message.lost)
      return bytes
    }
  }
}

const encodeForward = (request: PeerMessageOf<"ForwardRequest">): Uint8Array => {
  const { record, trace = "" } = request
  const bytes = start(44 + trace.length + record.length, trace === "" ? 0 : forwardTraced, request.run)
  let at = putU64(bytes, 12, request.id)
  at = putU64(bytes, at, request.leaderTerm)
  at = putU64(bytes, at, request.hops)
  at = putU64(bytes, at, request.remainingMs)
  if (trace !== "") putText(bytes, at, trace, trace.length)
  putBytes(bytes, at + trace.length, record)
  return bytes
}

const encodePiece = ({ data, id, offset, term, termStarts }: PeerMessageOf<"SnapshotPiece">): Uint8Array => {
  const termBytes = termStarts === undefined ? 0 : 4 + 16 * termStarts.length
  const bytes = start(48 + termBytes + data.length, termStarts === undefined ? 0 : pieceHasTerms, term)
  let at = putU64(bytes, putSnapshotId(bytes, 12, id), offset)
  if (termStarts !== undefined) at = putU32(bytes, at, termStarts.length)
  for (const one of termStarts ?? []) at = putLogId(bytes, at, one)
  putBytes(bytes, at, data)
  return bytes
}

const encodeInquiry = ({ ids, leaderTerm, run }: PeerMessageOf<"ForwardInquiry">): Uint8Array => {
  const bytes = start(20 + 8 * ids.length, 0, run)
  let at = putU64(bytes, 12, leaderTerm)
  for (const id of ids) at = putU64(bytes, at, id)
  return bytes
}

/** Fresh bytes with flags and the first number. */
const start = (size: number, flags: number, first: number): Uint8Array => {
  const bytes = allocate(size)
  bytes[2] = flags
  bytes[3] = 0
  putU64(bytes, 4, first)
  return bytes
}

const withText = (numbers: ReadonlyArray<number>, text: string): Uint8Array => {
  const length = utf8Length(text)
  const bytes = allocate(4 + numbers.length * 8 + length)
  let at = putU16(bytes, 2, 0)
  for (const value of numbers) at = putU64(bytes, at, value)
  putText(bytes, at, text, length)
  return bytes
}

const putLogId = (bytes: Uint8Array, at: number, id: LogId): number =>
  putU64(bytes, putU64(bytes, at, id.term), id.index)

const putSnapshotId = (bytes: Uint8Array, at: number, { bytes: size, checksum, last }: SnapshotId): number =>
  putU32(bytes, putU64(bytes, putLogId(bytes, at, last), size), checksum)

const encodeAppend = (append: AppendRequest): Uint8Array => {
  const { clock, entries, silenceLimitMs = 0 } = append
  const bytes = allocate(encodedSize(append))
  putU16(bytes, 2, (clock === undefined ? 0 : appendHasClock) + 2 * silenceLimitMs)
  putU32(bytes, 4, entries.length)
  putU64(bytes, 8, append.term)
  let at = putLogId(bytes, 16, append.previous)
  at = putU64(bytes, at, append.committed)
  at = putU64(bytes, at, append.round)
  if (clock !== undefined) at = putU64(bytes, at, clock)
  for (const { record } of entries) at = putBytes(bytes, putU32(bytes, at, record.length), record)
  return bytes
}

const encodeAppendReply = (reply: PeerMessageOf<"AppendReply">): Uint8Array => {
  const bytes = start(44, reply.matched ? appendMatched : 0, reply.term)
  let at = putU64(bytes, 12, reply.index)
  at = putLogId(bytes, at, reply.hint)
  putU64(bytes, at, reply.round)
  return bytes
}
