/** Numbers and Schemas of the peer format of `PeerCodec.ts`. Numbers are never reused. */
import { DistKvError } from "../DistKvError.ts"
import { jsonText } from "../domain/JsonText.ts"
import type { ForwardResult, PeerMessage } from "../domain/PeerMessage.ts"
import { AdminCommand, AdminResult, PeerMessageFields } from "../domain/PeerMessage.ts"

export const messageVersion = 1

/** The largest message, in bytes. */
export const maxMessageBytes = 4 * 1024 * 1024

/** The kind byte of each message. */
export const messageKind: Readonly<Record<PeerMessage["_tag"], number>> = {
  VoteRequest: 1,
  VoteReply: 2,
  AppendRequest: 3,
  AppendReply: 4,
  TimeoutNow: 5,
  LinkReport: 6,
  ForwardRequest: 7,
  ForwardReply: 8,
  ReadIndexRequest: 9,
  ReadIndexReply: 10,
  AdminRequest: 11,
  AdminReply: 12,
  Refused: 13,
  SnapshotPiece: 14,
  SnapshotReply: 15,
  StateDigest: 16,
  ForwardInquiry: 17,
  LeavingReply: 18
}

/** Bytes of an append without entries, … */
export const appendOverheadBytes = 48
/** … and of the store's clock, if it has that. */
export const appendClockBytes = 8
export const appendHasClock = 1

/** The bytes that an entry adds to an append beside its record. */
export const appendEntryOverheadBytes = 4

export const votePreVote = 1
export const voteTransfer = 2
export const voteGranted = 2
export const appendMatched = 1
export const forwardTraced = 1
export const readConfirmed = 1
export const readTimed = 2
export const digestOfMajority = 1
export const refusedRolledBack = 1
export const pieceHasTerms = 1

/** The progress that a receiver of a snapshot reports, by its number. */
export const snapshotProgress = ["receiving", "installing", "done", "damaged"] as const

/** The result byte of a forward reply: how it ended. An applied write has the number of its outcome instead. */
export const resultKind: Readonly<Record<Exclude<ForwardResult["_tag"], "Applied">, number>> = {
  NotLeader: 0,
  Unknown: 1,
  Refused: 2,
  Absent: 12
}

export const putCreated = 1
/** A put's reply holds the entry before it, a failed guard's the current one. */
export const holdsEntry = 2
export const entryLeased = 1

export const errorText = jsonText(DistKvError)
export const adminCommandText = jsonText(AdminCommand)
export const adminResultText = jsonText(AdminResult)
export const linkReportText = jsonText(PeerMessageFields.cases.LinkReport)
export const leavingReplyText = jsonText(PeerMessageFields.cases.LeavingReply)
