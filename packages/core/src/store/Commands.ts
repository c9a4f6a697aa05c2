/**
 * The table of all commands, their encoding, and queries about records. Each kind has a file
 * in `commands`; `domain/LogEntry.ts` describes the header of a record.
 *
 * A command has exactly one encoding: a decoded command encodes to the same bytes again.
 */
import { getU64 } from "../domain/Bytes.ts"
import { type Command, commandKind, type CommandOf } from "../domain/Command.ts"
import {
  type LogEntry,
  type LogEntryFields,
  maxCommandBytes,
  recordHeaderBytes,
  recordVersion,
  sequenceAt,
  sessionAt,
  unacknowledgedAt
} from "../domain/LogEntry.ts"
import type { LogIndex } from "../domain/Position.ts"
import { ByteReader } from "../formats/ByteReader.ts"
import { readRecord, sequenceOf, stamp, unacknowledgedOf } from "../formats/RecordCodec.ts"
import { kindOf, MalformedRecord, putHeader } from "../formats/RecordHeader.ts"
import { advanceClock } from "./commands/AdvanceClock.ts"
import { compact } from "./commands/Compact.ts"
import { configure } from "./commands/Configure.ts"
import { createToken } from "./commands/CreateToken.ts"
import { cutHistory } from "./commands/CutHistory.ts"
import type { Definition } from "./commands/Definition.ts"
import { deleteOne } from "./commands/Delete.ts"
import { deleteRange } from "./commands/DeleteRange.ts"
import { endLease } from "./commands/EndLease.ts"
import { grantLease } from "./commands/GrantLease.ts"
import { guardedTxn } from "./commands/GuardedTxn.ts"
import { advanceIndex } from "./commands/indexes/AdvanceIndex.ts"
import { declareIndex } from "./commands/indexes/DeclareIndex.ts"
import { dropIndex } from "./commands/indexes/DropIndex.ts"
import { markLeases } from "./commands/leases/MarkLeases.ts"
import { nestedTxn } from "./commands/nested/NestedTxn.ts"
import { noOp } from "./commands/NoOp.ts"
import { openOwnedSession } from "./commands/OpenOwnedSession.ts"
import { openSession } from "./commands/OpenSession.ts"
import { put } from "./commands/Put.ts"
import { revokeToken } from "./commands/RevokeToken.ts"
import { seal } from "./commands/Seal.ts"
import { txn } from "./commands/Txn.ts"

const definitions: { readonly [Tag in Command["_tag"]]: Definition<CommandOf<Tag>> } = {
  NoOp: noOp,
  Put: put,
  Delete: deleteOne,
  DeleteRange: deleteRange,
  Txn: txn,
  CutHistory: cutHistory,
  Configure: configure,
  OpenSession: openSession,
  Seal: seal,
  Compact: compact,
  GrantLease: grantLease,
  EndLease: endLease,
  AdvanceClock: advanceClock,
  CreateToken: createToken,
  RevokeToken: revokeToken,
  OpenOwnedSession: openOwnedSession,
  GuardedTxn: guardedTxn,
  NestedTxn: nestedTxn,
  MarkLeases: markLeases,
  DeclareIndex: declareIndex,
  DropIndex: dropIndex,
  AdvanceIndex: advanceIndex
}

export const definitionOf = (command: Command): Definition<Command> => definitions[command._tag]

const byKind: Array<Definition<Command> | undefined> = []
for (const tag of Object.keys(definitions) as Array<Command["_tag"]>) byKind[commandKind[tag]] = definitions[tag]

/**
 * Encodes a command once, where it is proposed. The record is unstamped: term, index and checksum are zero until the
 * leader's `stamp`. Values are copied into it. The three numbers are those of the session, 0 without one.
 *
 * The caller has checked the command, and compares the record's size with `maxCommandBytes`. A command that could not
 * be decoded again must not get into a log: `RangeError`.
 */
export const encodeCommand = (
  command: Command,
  session = 0,
  sequence = 0,
  unacknowledged = 0
): Uint8Array => {
  const record = definitionOf(command).encode(command)
  putHeader(record, commandKind[command._tag], session, sequence, unacknowledged)
  return record
}

/**
 * The command of a record, stamped or not. The checksum is ignored, since `readRecord` checks it.
 *
 * Values are views of the record: code that keeps one for longer, or returns it to a caller, copies it first. Throws
 * `MalformedRecord` for everything that `encodeCommand` did not write.
 */
export const decodeCommand = (record: Uint8Array): Command => {
  const command = readCommand(record)
  if (typeof command === "string") throw new MalformedRecord(`not a command: ${command}`)
  return command
}

/** The same, but null for a record with a flaw. */
export const commandIn = (record: Uint8Array): Command | null => {
  const command = readCommand(record)
  return typeof command === "string" ? null : command
}

/** The command of a record, or the flaw of a malformed one. */
const readCommand = (record: Uint8Array): Command | string => {
  const reader = new ByteReader(record, recordHeaderBytes)
  if (record.length < recordHeaderBytes) reader.reject("shorter than a header")
  else if (record[4] !== recordVersion) reader.reject("another version")
  const definition = byKind[kindOf(record)]
  if (definition === undefined) return reader.flaw ?? "a kind of command that this version does not know"
  const command = definition.read(reader)
  reader.end()
  return reader.flaw ?? command
}

/**
 * The command of a record that a peer has forwarded for one of its clients; null if it must not enter the log. The
 * record must be unstamped, well-formed and within every limit, and clients must be allowed to use the command.
 */
export const forwardedCommand = (record: Uint8Array, maxValueBytes: number): Command | null => {
  if (record.length < recordHeaderBytes || record.length > maxCommandBytes) return null
  for (let i = 0; i < sessionAt; i++) if (i !== 4 && i !== 5 && record[i] !== 0) return null
  const session = getU64(record, sessionAt)
  const sequence = getU64(record, sequenceAt)
  if ((session === 0) !== (sequence === 0) || !Number.isSafeInteger(session) || !Number.isSafeInteger(sequence)) {
    return null
  }
  if (getU64(record, unacknowledgedAt) > sequence) return null
  const command = commandIn(record)
  return command !== null && definitionOf(command).isForwardable(command, maxValueBytes, session) ? command : null
}

/** True if the command of a valid record is accepted when disk space is low. */
export const freesSpace = (record: Uint8Array): boolean => {
  const definition = byKind[kindOf(record)]!
  return definition.freesSpace || definition.freesSpaceWith?.(decodeCommand(record)) === true
}

/** True if the command of a valid record needs the present time of the store's clock. */
export const needsClock = (record: Uint8Array): boolean => byKind[kindOf(record)]!.needsClock(record)

/** About how many keys the command of a valid record changes. */
export const guessChanges = (record: Uint8Array): number => byKind[kindOf(record)]!.guessChanges?.(record) ?? 1

/** True if commands of this kind have a `prepare` step. */
export const needsPreparing = (kind: number): boolean => byKind[kind]?.prepare !== undefined

/** Encodes and stamps; for tests and tools, since a node does the two at different times. */
export const entryOf = (fields: LogEntryFields): LogEntry =>
  stamp(
    encodeCommand(fields.command, fields.session, fields.sequence, fields.unacknowledged),
    fields.term,
    fields.index
  )

/** The fields of an entry; values are views of its record. Throws `MalformedRecord`. */
export const fieldsOf = (entry: LogEntry): LogEntryFields => {
  const { index, term } = readRecord(entry.record)
  return {
    term,
    index,
    session: getU64(entry.record, sessionAt) as LogIndex,
    sequence: sequenceOf(entry.record) as LogIndex,
    unacknowledged: unacknowledgedOf(entry.record) as LogIndex,
    command: decodeCommand(entry.record)
  }
}
