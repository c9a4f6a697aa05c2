/**
 * Finds proof that a leader lacks an entry that a follower knows to be committed. Raft rules that out (§5.4), unless
 * most voters have lost writes, as after a return to volume snapshots.
 *
 * Invariant (I260): a follower stops on such proof, before it changes or acknowledges anything, and never without it.
 * The leader's term must be at least the follower's. The only evidence is terms, which never fall along a log. So two
 * histories that have the same terms at the same indexes cannot be told apart here.
 *
 * Each function returns the index of a committed entry that the leader lacks, or null.
 */
import type { LogId, LogIndex } from "../../domain/Position.ts"
import type { TermRuns } from "../../domain/TermRuns.ts"

/** What a follower knows of the committed entries. */
export interface CommittedHistory {
  readonly commit: LogIndex
  /** Of its log. */
  readonly terms: TermRuns
  /** Of its state (`store/tables/TermStarts.ts`). They may reach back further than the log, or be absent. */
  readonly termStarts: ReadonlyArray<LogId>
}

/** Compares with one entry of the leader's log. */
export const findLostAt = ({ commit, terms, termStarts }: CommittedHistory, theirs: LogId): LogIndex | null => {
  const { base } = terms
  const { index, term } = theirs
  const lastCommitted = Math.max(commit, base.index) as LogIndex
  if (index > lastCommitted) return term < terms.termAt(lastCommitted)! ? lastCommitted : null
  if (index >= base.index) return term === terms.termAt(index) ? null : index
  const start = termStarts.findLast((one) => one.index <= index)
  if (start !== undefined) return term === start.term ? null : index
  return term > Math.min(base.term, termStarts[0]?.term ?? Infinity) ? index : null
}

/** Compares with the entries of an append, and with the one before them. */
export const findLostInAppend = (
  own: CommittedHistory,
  previous: LogId,
  entries: ReadonlyArray<LogId>
): LogIndex | null => {
  let lost = findLostAt(own, previous)
  for (let i = 0; lost === null && i < entries.length; i++) lost = findLostAt(own, entries[i]!)
  return lost
}

/** Compares with a snapshot that ends at `last`, and with both ends of each term in it that the leader has named. */
export const findLostInSnapshot = (
  own: CommittedHistory,
  last: LogId,
  termStarts: ReadonlyArray<LogId> = []
): LogIndex | null => {
  const lastCommitted = Math.max(own.commit, own.terms.base.index)
  for (const [i, { index, term }] of termStarts.entries()) {
    const end = Math.min((termStarts[i + 1]?.index ?? Infinity) - 1, last.index, lastCommitted) as LogIndex
    const lost = findLostAt(own, { index, term }) ?? (end > index ? findLostAt(own, { index: end, term }) : null)
    if (lost !== null) return lost
  }
  return findLostAt(own, last)
}
