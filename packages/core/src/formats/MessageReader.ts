/** Takes a peer's message apart; the layout is described in `PeerCodec.ts`. */
import { getU16, getU32, getU64, viewOf } from "../domain/Bytes.ts"
import { isTraceContext, traceContextLength } from "../domain/calls/TraceContext.ts"
import type { LogEntry } from "../domain/LogEntry.ts"
import type { PeerMessage } from "../domain/PeerMessage.ts"
import { type LogId, type LogIndex, maxTermStarts, type Term } from "../domain/Position.ts"
import type { SnapshotId } from "../domain/Snapshot.ts"
import { ByteReader } from "./ByteReader.ts"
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
  maxMessageBytes,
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
import { entryAt, flawOfRecord } from "./RecordCodec.ts"
import { readResult } from "./ResultCodec.ts"

/** Returned for bytes that are not a message; the caller ignores it. */
export interface Flawed {
  readonly _tag: "Flawed"
  readonly flaw: string
}

/** The message in the bytes, or the flaw because of which there is none. */
export const readMessage = (bytes: Uint8Array): PeerMessage | Flawed => {
  if (bytes.length > maxMessageBytes) return flawed("too large")
  if (bytes[1] !== messageVersion) return flawed(`message version ${bytes[1]} is not known`)
  if (bytes[0] === messageKind.AppendRequest) return readAppend(bytes)
  const reader = new ByteReader(bytes, 2)
  const message = bytes[0] === messageKind.ForwardRequest ? readForward(reader) : readPlain(reader, bytes[0] ?? 0)
  reader.end()
  return reader.flaw === null ? message : flawed(reader.flaw)
}

const flawed = (flaw: string): Flawed => ({ _tag: "Flawed", flaw })

/** The message of every batch of writes. Its entries are not copied: they are views of the frame. */
const readAppend = (bytes: Uint8Array): PeerMessage | Flawed => {
  if (bytes.length < appendOverheadBytes) return flawed("cut off")
  const flags = getU16(bytes, 2)
  const hasClock = (flags & appendHasClock) !== 0
  const start = hasClock ? appendOverheadBytes + appendClockBytes : appendOverheadBytes
  if (bytes.length < start) return flawed("cut off")
  for (let at = 8; at < start; at += 8) {
    if (getU64(bytes, at) > Number.MAX_SAFE_INTEGER) return flawed("a number beyond 2^53 - 1")
  }
  const term = getU64(bytes, 8) as Term
  const previous: LogId = { term: getU64(bytes, 16) as Term, index: getU64(bytes, 24) as LogIndex }
  const entries = readEntries(bytes, start, getU32(bytes, 4), term, previous)
  if (typeof entries === "string") return flawed(entries)
  const committed = getU64(bytes, 32) as LogIndex
  const round = getU64(bytes, 40)
  const silenceLimitMs = flags >> 1
  const append: PeerMessage = silenceLimitMs === 0
    ? { _tag: "AppendRequest", term, previous, committed, round, entries }
    : { _tag: "AppendRequest", term, previous, committed, round, entries, silenceLimitMs }
  return hasClock ? { ...append, clock: getU64(bytes, appendOverheadBytes) } : append
}

/** `count` sound records, contiguous after `previous`, their terms never falling and never above the leader's. */
const readEntries = (
  bytes: Uint8Array,
  start: number,
  count: number,
  term: Term,
  previous: LogId
): Array<LogEntry> | string => {
  const entries: Array<LogEntry> = []
  let lastTerm = previous.term
  let at = start
  for (let i = 1; i <= count; i++) {
    const from = at + appendEntryOverheadBytes
    if (from > bytes.length) return "cut off"
    at = from + getU32(bytes, at)
    if (at > bytes.length) return "cut off"
    const record = viewOf(bytes, from, at)
    const flaw = flawOfRecord(record)
    if (flaw !== null) return `entry ${i} of ${count}: ${flaw}`
    const entry = entryAt(record)
    if (entry.index !== previous.index + i) return `entry ${i} of ${count} has index ${entry.index}`
    if (entry.term < lastTerm || entry.term > term) return `entry ${i} of ${count} has term ${entry.term}`
    lastTerm = entry.term
    entries.push(entry)
  }
  return at === bytes.length ? entries : "bytes after the end"
}

const readForward = (reader: ByteReader): PeerMessage => {
  const flags = reader.flags(forwardTraced)
  reader.flags(0)
  const run = reader.u64()
  const id = reader.u64()
  const leaderTerm = reader.u64() as Term
  const hops = reader.u64()
  const remainingMs = reader.u64()
  const trace = flags === 0 ? undefined : reader.text(traceContextLength)
  if (trace !== undefined && !isTraceContext(trace)) reader.reject("not a trace context")
  // A copy, since a leader will stamp it.
  const record = reader.copy(reader.left)
  const request: PeerMessage = { _tag: "ForwardRequest", run, id, leaderTerm, hops, remainingMs, record }
  return trace === undefined ? request : { ...request, trace }
}

const readPiece = (reader: ByteReader): PeerMessage => {
  const flags = reader.flags(pieceHasTerms)
  reader.flags(0)
  const term = reader.u64() as Term
  const id = readSnapshotId(reader)
  const offset = reader.u64()
  if (flags === 0) return { _tag: "SnapshotPiece", term, id, offset, data: reader.copy(reader.left) }
  const count = reader.u32()
  if (count === 0 || count > maxTermStarts) reader.reject("too few or too many terms")
  const termStarts = Array.from({ length: Math.min(count, maxTermStarts) }, () => readLogId(reader))
  return { _tag: "SnapshotPiece", term, id, offset, termStarts, data: reader.copy(reader.left) }
}

const readSnapshotReply = (reader: ByteReader): PeerMessage => {
  const progress = snapshotProgress[reader.u8()]
  if (progress === undefined) reader.reject("an unknown progress")
  reader.flags(0)
  const term = reader.u64() as Term
  const id = readSnapshotId(reader)
  return { _tag: "SnapshotReply", term, id, offset: reader.u64(), progress: progress ?? "damaged" }
}

const readPlain = (reader: ByteReader, kind: number): PeerMessage => {
  switch (kind) {
    case messageKind.VoteRequest: {
      const flags = reader.flags(votePreVote | voteTransfer)
      reader.flags(0)
      return {
        _tag: "VoteRequest",
        term: reader.u64() as Term,
        preVote: (flags & votePreVote) !== 0,
        transfer: (flags & voteTransfer) !== 0,
        lastLog: readLogId(reader)
      }
    }
    case messageKind.VoteReply: {
      const flags = reader.flags(votePreVote | voteGranted)
      reader.flags(0)
      const term = reader.u64() as Term
      return { _tag: "VoteReply", term, preVote: (flags & votePreVote) !== 0, granted: (flags & voteGranted) !== 0 }
    }
    case messageKind.AppendReply: {
      const flags = reader.flags(appendMatched)
      reader.flags(0)
      return {
        _tag: "AppendReply",
        term: reader.u64() as Term,
        matched: (flags & appendMatched) !== 0,
        index: reader.u64() as LogIndex,
        hint: readLogId(reader),
        round: reader.u64()
      }
    }
    case messageKind.ForwardReply: {
      const result = reader.u8()
      const flags = reader.u8()
      return { _tag: "ForwardReply", id: reader.u64(), result: readResult(reader, result, flags) }
    }
    case messageKind.SnapshotPiece:
      return readPiece(reader)
    case messageKind.SnapshotReply:
      return readSnapshotReply(reader)
    case messageKind.StateDigest: {
      const flags = reader.flags(digestOfMajority)
      reader.flags(0)
      const term = reader.u64() as Term
      const index = reader.u64() as LogIndex
      return { _tag: "StateDigest", term, index, digest: reader.u64(), majority: (flags & digestOfMajority) !== 0 }
    }
    case messageKind.ReadIndexReply: {
      const flags = reader.flags(readConfirmed | readTimed)
      reader.flags(0)
      const id = reader.u64()
      const index = (flags & readConfirmed) === 0 ? null : reader.u64() as LogIndex
      return { _tag: "ReadIndexReply", id, index, ...((flags & readTimed) !== 0 && { clock: reader.u64() }) }
    }
    case messageKind.Refused: {
      const flags = reader.flags(refusedRolledBack)
      reader.flags(0)
      const reason = (flags & refusedRolledBack) === 0 ? "removed" : "rolledBack"
      return { _tag: "Refused", term: reader.u64() as Term, reason, lost: readLogId(reader) }
    }
    default:
      reader.flags(0)
      reader.flags(0)
      return readUnflagged(reader, kind)
  }
}

const readUnflagged = (reader: ByteReader, kind: number): PeerMessage => {
  switch (kind) {
    case messageKind.TimeoutNow:
      return { _tag: "TimeoutNow", term: reader.u64() as Term }
    case messageKind.ForwardInquiry: {
      const run = reader.u64()
      const leaderTerm = reader.u64() as Term
      const ids: Array<number> = []
      while (reader.left > 0 && reader.flaw === null) ids.push(reader.u64())
      return { _tag: "ForwardInquiry", run, leaderTerm, ids }
    }
    case messageKind.ReadIndexRequest: {
      const id = reader.u64()
      const term = reader.u64() as Term
      return { _tag: "ReadIndexRequest", id, term, remainingMs: reader.u64() }
    }
    default:
      return readText(reader, kind)
  }
}

const readText = (reader: ByteReader, kind: number): PeerMessage => {
  switch (kind) {
    case messageKind.LinkReport: {
      const report = linkReportText.decode(reader.text(reader.left))
      if (report !== null) return report
      break
    }
    case messageKind.LeavingReply: {
      const reply = leavingReplyText.decode(reader.text(reader.left))
      if (reply !== null) return reply
      break
    }
    case messageKind.AdminRequest: {
      const id = reader.u64()
      const hops = reader.u64()
      const remainingMs = reader.u64()
      const command = adminCommandText.decode(reader.text(reader.left))
      if (command !== null) return { _tag: "AdminRequest", id, hops, remainingMs, command }
      break
    }
    case messageKind.AdminReply: {
      const id = reader.u64()
      const result = adminResultText.decode(reader.text(reader.left))
      if (result !== null) return { _tag: "AdminReply", id, result }
      break
    }
    default:
      reader.reject(`message kind ${kind} is not known`)
  }
  reader.reject("not the text that belongs here")
  return { _tag: "TimeoutNow", term: 0 as Term }
}

const readLogId = (reader: ByteReader): LogId => {
  const term = reader.u64() as Term
  return { term, index: reader.u64() as LogIndex }
}

const readSnapshotId = (reader: ByteReader): SnapshotId => {
  const last = readLogId(reader)
  return { last, bytes: reader.u64(), checksum: reader.u32() }
}
