/**
 * Executes each command of a session at most once (thesis §6.3): the session remembers the outcome, and answers later
 * copies with it.
 *
 * An outcome is remembered without values. The entry in it is looked up again by its revision, in the store and then in
 * the history. If it is gone from both, the answer is `SessionExpired`: the command is not executed again, but its
 * first answer cannot be repeated.
 *
 * Invariant: for a session and sequence, `recall` returns null only until `note` was called.
 */
import {
  type Command,
  createdRow,
  entryIn,
  type FormatName,
  formatOf,
  numberIn,
  type Outcome,
  outcomeFormat,
  outcomeFrom,
  outcomeOfRow
} from "../domain/Command.ts"
import type { Entry } from "../domain/Entry.ts"
import type { LogIndex, Revision, SessionId } from "../domain/Position.ts"
import { digestOf, sequenceOf, unacknowledgedOf } from "../formats/RecordCodec.ts"
import { definitionOf } from "./Commands.ts"
import type { KeyValueView } from "./commands/KeyValue.ts"
import type { Session, WriteSessions } from "./tables/WriteSessions.ts"

/** The command to apply, with the parts of its record. */
export interface Attempt {
  readonly session: SessionId
  readonly index: LogIndex
  readonly record: Uint8Array
  readonly command: Command
  /** The store's revision before the command, and the revision up to which the history is cut. */
  readonly revision: Revision
  readonly compactRevision: Revision
  /** True if all members search all events of a revision. Programs of the first release search only its first one. */
  readonly findsAll: boolean
}

/**
 * The answer to a command that must not be executed, because an earlier copy was, or never will be. Null if the command
 * must be executed and then noted. A seal is never executed: it settles what has happened.
 */
export const recall = (sessions: WriteSessions, view: KeyValueView, attempt: Attempt): Outcome | null => {
  const { command, index, record, revision } = attempt
  const session = sessions.find(attempt.session)
  if (session === undefined) return { _tag: "SessionExpired", revision }
  const sequence = sequenceOf(record)
  sessions.use(session, index)
  session.window.raise(Math.min(unacknowledgedOf(record), sequence))
  if (sequence < session.window.floor) return { _tag: "SessionExpired", revision }
  const place = session.window.find(sequence)
  if (command._tag === "Seal") {
    return place >= 0
      ? resultAt(session, place, view, attempt)
      : seal(sessions, session, attempt)
  }
  if (place < 0) return null
  const isSealed = session.window.statusAt(place) === outcomeFormat.Sealed.row
  if (!isSealed && session.window.digestAt(place) !== digestIn(session, record)) {
    return { _tag: "SequenceReused", revision }
  }
  return resultAt(session, place, view, attempt)
}

/** Remembers the outcome of a command that `recall` has let pass. */
export const note = (sessions: WriteSessions, { record, session }: Attempt, outcome: Outcome): void => {
  const found = sessions.find(session)
  if (found === undefined) return
  const { holds, row } = formatOf(outcome)
  const status = outcome._tag === "Put" && outcome.created ? createdRow : row
  const number = holds === "entry" ? entryIn(outcome)?.modRevision ?? 0 : numberIn(outcome)
  sessions.add(found, sequenceOf(record), status, digestIn(found, record), outcome.revision, number)
}

/** A member never uses a number twice, so its writes need no digest. */
const digestIn = (session: Session, record: Uint8Array): number => session.owner === null ? digestOf(record) : 0

const seal = (sessions: WriteSessions, session: Session, { record, revision }: Attempt): Outcome => {
  const sequence = sequenceOf(record)
  const { floor, most } = session.window
  // A question about a number that a member has not used yet must not move its window.
  if (session.owner !== null && sequence >= floor + most) return { _tag: "SessionExpired", revision }
  sessions.add(session, sequence, outcomeFormat.Sealed.row, 0, revision, 0)
  return { _tag: "Sealed", revision }
}

/** The first answer again. A seal does not name the key, so its answer has no entry. */
const resultAt = ({ window }: Session, place: number, view: KeyValueView, attempt: Attempt): Outcome => {
  const revision = window.revisionAt(place) as Revision
  const number = window.numberAt(place)
  const status = window.statusAt(place)
  const tag = outcomeOfRow(status)
  const entry = outcomeFormat[tag].holds === "entry" ? entryAt(view, attempt, number) : null
  if (entry !== undefined) return outcomeFrom(tag, revision, number, entry, status === createdRow)
  const expired = { _tag: "SessionExpired", revision } as const
  if (!attempt.findsAll || number <= attempt.compactRevision) return expired
  const lost: LostAnswer = { ...expired, first: tag }
  return lost
}

/**
 * The answer of a node that cannot find the entry of the first answer, although other members can. Its store was
 * written for the first release, and finds only the first event of a revision.
 */
interface LostAnswer extends Extract<Outcome, { readonly _tag: "SessionExpired" }> {
  readonly first: FormatName
}

/** The number of an outcome in the digest. It is the same on all members, even if one of them has lost the answer. */
export const digestedReply = (outcome: Outcome | LostAnswer): number =>
  (outcome._tag === "SessionExpired" && "first" in outcome ? outcomeFormat[outcome.first] : formatOf(outcome)).reply

/**
 * The entry of the command's key as last changed at `modRevision`: null for none, undefined if it is gone.
 *
 * Events that are cut may still exist on some nodes, so they count as gone on all.
 */
const entryAt = (
  view: KeyValueView,
  { command, compactRevision, findsAll }: Attempt,
  modRevision: number
): Entry | null | undefined => {
  const key = definitionOf(command).keyOf(command)
  if (modRevision === 0 || key === null) return null
  const present = view.get(key)
  if (present?.modRevision === modRevision) return present
  if (modRevision <= compactRevision) return undefined
  // All nodes must give the same answer, or their digests differ.
  const event = findsAll ? view.eventAt(modRevision as Revision, key) : view.eventAt(modRevision as Revision)
  return event?.revision === modRevision && event.key === key ? event.entry ?? undefined : undefined
}
