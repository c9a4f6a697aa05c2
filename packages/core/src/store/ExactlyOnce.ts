/**
 * Executes each command of a session at most once (thesis §6.3): the session remembers the outcome, and answers later
 * copies with it.
 *
 * An outcome is remembered without values. The entry in it is looked up again by its revision: in the store, in the
 * history, and then in the past. If it is gone from all, the answer is `SessionExpired`: the command is not executed
 * again, but its first answer cannot be repeated.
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
import { answersFromAnyEvent, answersFromPast } from "../domain/LogRules.ts"
import type { Membership } from "../domain/Membership.ts"
import type { LogIndex, Revision, SessionId } from "../domain/Position.ts"
import { digestOf, sequenceOf, sessionOf, unacknowledgedOf } from "../formats/RecordCodec.ts"
import { AnswerSearch, type PastSource, type Sought } from "./AnswerSearch.ts"
import { decodeCommand, definitionOf } from "./Commands.ts"
import type { KeyValueView, StoreCounters } from "./commands/KeyValue.ts"
import type { SessionWindow } from "./tables/SessionWindow.ts"
import type { Session, WriteSessions } from "./tables/WriteSessions.ts"

/** The members of `StateMachine` with these names. */
export interface SessionState extends KeyValueView, PastSource {
  readonly sessions: WriteSessions
  readonly counters: StoreCounters
  readonly membership: Membership
}

/** The command to apply, with the parts of its record. */
export interface Attempt {
  readonly session: SessionId
  readonly index: LogIndex
  readonly record: Uint8Array
  readonly command: Command
  /** The store's revision before the command. */
  readonly revision: Revision
  /** The result of `prepareCopy`, if it was called. */
  readonly search: AnswerSearch | undefined
}

/** True if the session of a record has an answer for its sequence, so that its command will not be executed. */
export const isCopy = (sessions: WriteSessions, record: Uint8Array): boolean => {
  const session = sessionOf(record)
  return session !== 0 && (sessions.find(session)?.window.find(sequenceOf(record)) ?? -1) >= 0
}

/** Begins the search for the entry in the answer to a copy; undefined if it needs none. */
export const prepareCopy = (state: SessionState, record: Uint8Array, command: Command): AnswerSearch | undefined => {
  const { window } = state.sessions.find(sessionOf(record))!
  const sought = findSought(window, window.find(sequenceOf(record)), command)
  return sought !== null && isInPast(state, sought) ? new AnswerSearch(state, sought) : undefined
}

/**
 * The answer to a command that must not be executed, because an earlier copy was, or never will be. Null if the command
 * must be executed and then noted. A seal is never executed: it settles what has happened.
 */
export const recall = (state: SessionState, attempt: Attempt): Outcome | null => {
  const { sessions } = state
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
      ? resultAt(session, place, state, attempt)
      : seal(sessions, session, attempt)
  }
  if (place < 0) return null
  const isSealed = session.window.statusAt(place) === outcomeFormat.Sealed.row
  if (!isSealed && session.window.digestAt(place) !== digestIn(session, attempt)) {
    return { _tag: "SequenceReused", revision }
  }
  return resultAt(session, place, state, attempt)
}

/** The answer that a copy would get, without applying it. Null if it is no copy, or if the answer needs a search. */
export const peekAnswer = (state: SessionState, record: Uint8Array): Outcome | null => {
  if (!isCopy(state.sessions, record)) return null
  const session = state.sessions.find(sessionOf(record))!
  const { window } = session
  const [place, command] = [window.find(sequenceOf(record)), decodeCommand(record)]
  return window.digestAt(place) === digestIn(session, { command, record }) &&
      findSought(window, place, command) === null
    ? resultAt(session, place, state, { command, search: undefined })
    : null
}

/** Remembers the outcome of a command that `recall` has let pass. */
export const note = (sessions: WriteSessions, attempt: Attempt, outcome: Outcome): void => {
  const found = sessions.find(attempt.session)
  if (found === undefined) return
  const { holds, row } = formatOf(outcome)
  const status = outcome._tag === "Put" && outcome.created ? createdRow : row
  const number = holds === "entry" ? entryIn(outcome)?.modRevision ?? 0 : numberIn(outcome)
  sessions.add(found, sequenceOf(attempt.record), status, digestIn(found, attempt), outcome.revision, number)
}

/** A member never uses a number twice, so its writes need no digest. */
const digestIn = (session: Session, { command, record }: Pick<Attempt, "command" | "record">): number => {
  if (session.owner !== null) return 0
  const added = definitionOf(command).addedBytes?.(command) ?? 0
  return digestOf(added === 0 ? record : record.subarray(0, -added))
}

const seal = (sessions: WriteSessions, session: Session, { record, revision }: Attempt): Outcome => {
  const sequence = sequenceOf(record)
  const { floor, most } = session.window
  // A question about a number that a member has not used yet must not move its window.
  if (session.owner !== null && sequence >= floor + most) return { _tag: "SessionExpired", revision }
  sessions.add(session, sequence, outcomeFormat.Sealed.row, 0, revision, 0)
  return { _tag: "Sealed", revision }
}

/** The first answer again. */
const resultAt = (
  { window }: Session,
  place: number,
  state: SessionState,
  attempt: Pick<Attempt, "command" | "search">
): Outcome => {
  const revision = window.revisionAt(place) as Revision
  const number = window.numberAt(place)
  const status = window.statusAt(place)
  const tag = outcomeOfRow(status)
  const sought = findSought(window, place, attempt.command)
  const entry = sought === null ? null : findEntry(state, sought, attempt.search)
  if (entry !== undefined) return outcomeFrom(tag, revision, number, entry, status === createdRow)
  const expired = { _tag: "SessionExpired", revision } as const
  const isCut = number <= state.counters.compactRevision
  if (!(isCut ? answersFromPast : answersFromAnyEvent)(state.membership)) return expired
  const lost: LostAnswer = { ...expired, first: tag }
  return lost
}

/**
 * The answer of a node that cannot find the entry of the first answer, although other members may. A minimal store
 * finds only the first event of a revision, and cannot read the past.
 */
interface LostAnswer extends Extract<Outcome, { readonly _tag: "SessionExpired" }> {
  readonly first: FormatName
}

export const isLostAnswer = (outcome: Outcome): outcome is LostAnswer =>
  outcome._tag === "SessionExpired" && "first" in outcome

/** The number of an outcome in the digest. It is the same on all members, even if one of them has lost the answer. */
export const digestedReply = (outcome: Outcome): number =>
  (isLostAnswer(outcome) ? outcomeFormat[outcome.first] : formatOf(outcome)).reply

/** The entry that a remembered answer names; null if it has none. A seal does not name the key, so it gets none. */
const findSought = (window: SessionWindow, place: number, command: Command): Sought | null => {
  const tag = outcomeOfRow(window.statusAt(place))
  const modRevision = window.numberAt(place)
  const key = definitionOf(command).keyOf(command)
  return outcomeFormat[tag].holds !== "entry" || modRevision === 0 || key === null
    ? null
    : { key, modRevision, revision: window.revisionAt(place) as Revision, isReplaced: tag !== "CompareFailed" }
}

/** True if the entry is to be read from the past, because the event that set it was cut. */
const isInPast = ({ counters, membership }: SessionState, { modRevision }: Sought): boolean =>
  modRevision <= counters.compactRevision && answersFromPast(membership)

/** Returns undefined if the entry is gone. */
const findEntry = (state: SessionState, sought: Sought, prepared: AnswerSearch | undefined): Entry | undefined => {
  if (isInPast(state, sought)) {
    const search = prepared ?? new AnswerSearch(state, sought)
    search.goOn(Number.POSITIVE_INFINITY)
    return search.entry
  }
  const { key, modRevision } = sought
  const present = state.get(key)
  if (present?.modRevision === modRevision) return present
  // Events that are cut may still exist on some nodes, so they count as gone on all.
  if (modRevision <= state.counters.compactRevision) return undefined
  const event = state.eventAt(modRevision as Revision, answersFromAnyEvent(state.membership) ? key : undefined)
  return event?.revision === modRevision && event.key === key ? event.entry ?? undefined : undefined
}
