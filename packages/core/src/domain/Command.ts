/** The commands of the replicated state machine, and the outcomes of applying them: equal on every node. */
import { Schema } from "effect"
import { JobClaim } from "./calls/JobClaim.ts"
import { Forks, NestedSteps } from "./calls/NestedTxn.ts"
import { UnchangedGuard } from "./calls/UnchangedRange.ts"
import { Entry, Key } from "./Entry.ts"
import { NodeId } from "./Identity.ts"
import { IndexFlaw, indexNumbers, IndexSpec, maxIndexStep } from "./indexes/Definition.ts"
import { KeyRange, maxDeleteRange } from "./KeyRange.ts"
import { LeaseId, LeaseOwner, maxLeasesAtOnce, Ttl } from "./Lease.ts"
import { Membership } from "./Membership.ts"
import { Revision, SessionId, Term } from "./Position.ts"
import { Token, TokenName } from "./Token.ts"
import { maxTxnEntries, PastReadSizes, SetFlaw, TxnGuard, TxnOperation } from "./Txn.ts"

export { KeyRange, maxDeleteRange }

/** The number of guards, and of operations in a branch, that every cluster takes, also during an upgrade. */
// Replicas apply nested txns with this limit, so changing it would make them diverge.
export const maxTxnOperations = 128

/** The most guards of a txn, operations in one of its branches, and keys of `setMany` or `getMany`. */
export const maxWideTxnOperations = 1000

/** The most keys that an `AdvanceClock` names. */
export const maxNamedKeys = 1000

/** One key of a multi-key command. */
const TxnPut = Schema.Struct({ key: Key, value: Schema.Uint8Array })

/**
 * The owner of a member's session: the member and the run of its process. Each start of the process draws a new run.
 */
export const SessionOwner = Schema.Struct({
  member: NodeId,
  run: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }))
})
export type SessionOwner = typeof SessionOwner.Type

/** A new lease for `ttl` milliseconds, which belongs to the credential `owner`, if any. */
const Grant = Schema.Struct({ lease: LeaseId, ttl: Ttl, owner: Schema.NullOr(LeaseOwner) })
export type Grant = typeof Grant.Type

const IndexId = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }))
const IndexStep = Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: maxIndexStep }))

/**
 * A command. One that changes at least one entry raises the store's revision by exactly 1. Each has a file in
 * `store/commands`.
 *
 * - `NoOp`: a new leader commits one first (thesis §6.4); never changes the revision.
 * - `Put`: `ifRevision` null is unconditional, 0 only creates, n compares with the entry's `modRevision`; `previous`
 *   asks for the replaced entry. The key is attached to the lease `leaseId` or lives for `ttl` milliseconds; with
 *   `keepLease` it keeps the lease or the rest of the time that it had, and with `keepValue` it keeps its value.
 * - `Delete`: `ifRevision` as for `Put`, but never 0; `previous` asks for the deleted entry.
 * - `DeleteRange`: deletes all entries of the range at one revision; if there are more than 10,000, it deletes nothing.
 *   With a `limit` it deletes the first ones in key order.
 * - `Txn`: several puts at one revision, no key twice.
 * - `GuardedTxn`: executes the operations of one of two branches at one revision: those of `whenHeld` if all guards
 *   hold. No key is set twice, nor both set and deleted. `pastReads` counts against the limits of the branch.
 *   If the guards hold, it also grants the lease `grant`, or is refused like a `GrantLease`, and ends with `claim`.
 * - `NestedTxn`: the same for a tree of txns. The `succeeded` of its outcome tells whether it has changed a key.
 * - `CutHistory`: drops the events of all revisions up to and including `revision`.
 * - `Compact`: the same for a caller, who is told if the revision does not exist or is already dropped.
 * - `Configure`: a config entry (thesis §4.1). The first one whose members all have `past` begins the readable past.
 * - `OpenSession`: opens a session (thesis §6.3), either a client's (`owner` null) or the only session of a member. A
 *   member's new session ends its old one; the same run gets the session that it has.
 * - `Seal`: settles the outcome of the session and sequence in its record: the result that was remembered, or that the
 *   write will never be executed.
 * - `GrantLease`: grants a lease, unless it exists or there are too many.
 * - `EndLease`: ends a lease and deletes its keys. A leader proposes it with `expired` if the lease has run out.
 * - `CreateToken`, `RevokeToken`: change the access tokens. `OpenOwnedSession`: a client's session for one credential.
 * - `AdvanceClock`: the store's clock shows `ms` milliseconds, by the clock of the leader of `term`. Deletes the first
 *   `most` keys whose time is over: of the whole store, or of `keys`.
 * - `MarkLeases`: leaders have served for `servedMs` in all. No keep-alive has reached the leases `marked` in this
 *   term, and one has reached those `cleared`.
 * - `DeclareIndex`, `DropIndex`: begin to fill or to drop an index. A leader continues with `AdvanceIndex`. Each step
 *   takes at most `most` keys. `owner` is the credential whose share the index counts against.
 */
export const Command = Schema.TaggedUnion({
  NoOp: {},
  Put: {
    key: Key,
    value: Schema.Uint8Array,
    ifRevision: Schema.NullOr(Revision),
    previous: Schema.Boolean,
    leaseId: Schema.NullOr(LeaseId),
    ttl: Schema.optionalKey(Ttl),
    keepLease: Schema.optionalKey(Schema.Literal(true)),
    keepValue: Schema.optionalKey(Schema.Literal(true))
  },
  Delete: {
    key: Key,
    ifRevision: Schema.NullOr(Revision.check(Schema.isGreaterThan(0))),
    previous: Schema.optionalKey(Schema.Literal(true))
  },
  DeleteRange: {
    range: KeyRange,
    limit: Schema.optionalKey(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: maxDeleteRange })))
  },
  Txn: {
    puts: Schema.Array(TxnPut).check(
      Schema.isMaxLength(maxWideTxnOperations),
      Schema.makeFilter((puts: ReadonlyArray<typeof TxnPut.Type>) =>
        new Set(puts.map((put) => put.key)).size === puts.length || "a key may be written only once"
      )
    )
  },
  GuardedTxn: {
    guards: Schema.Array(Schema.Union([TxnGuard, UnchangedGuard])).check(Schema.isMaxLength(maxWideTxnOperations)),
    whenHeld: Schema.Array(TxnOperation).check(Schema.isMaxLength(maxWideTxnOperations)),
    otherwise: Schema.Array(TxnOperation).check(Schema.isMaxLength(maxWideTxnOperations)),
    grant: Schema.optionalKey(Grant),
    claim: Schema.optionalKey(JobClaim),
    pastReads: Schema.optionalKey(PastReadSizes)
  },
  NestedTxn: { forks: Forks, steps: NestedSteps },
  CutHistory: { revision: Revision },
  Configure: { membership: Membership },
  OpenSession: { owner: Schema.NullOr(SessionOwner) },
  Seal: {},
  Compact: { revision: Revision },
  GrantLease: Grant.fields,
  EndLease: { lease: LeaseId, expired: Schema.Boolean },
  CreateToken: { token: Token },
  RevokeToken: { name: TokenName },
  OpenOwnedSession: { owner: LeaseOwner },
  AdvanceClock: {
    term: Term,
    ms: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER })),
    most: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: maxDeleteRange })),
    keys: Schema.optionalKey(Schema.Array(Key).check(Schema.isMinLength(1), Schema.isMaxLength(maxNamedKeys)))
  },
  MarkLeases: {
    servedMs: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER })),
    marked: Schema.Array(LeaseId).check(Schema.isMaxLength(maxLeasesAtOnce)),
    cleared: Schema.Array(LeaseId).check(Schema.isMaxLength(maxLeasesAtOnce))
  },
  DeclareIndex: { spec: IndexSpec, most: IndexStep, owner: Schema.optionalKey(LeaseOwner) },
  DropIndex: { id: IndexId, prefix: Key },
  AdvanceIndex: { id: IndexId, drops: Schema.Boolean, most: IndexStep }
})
export type Command = typeof Command.Type
export type CommandOf<Tag extends Command["_tag"]> = Extract<Command, { readonly _tag: Tag }>

/** The number of each kind of command, byte 5 of a record. Numbers are never reused. */
export const commandKind: Readonly<Record<Command["_tag"], number>> = {
  NoOp: 0,
  Put: 1,
  Delete: 2,
  DeleteRange: 3,
  Txn: 4,
  CutHistory: 5,
  Configure: 6,
  OpenSession: 7,
  Seal: 8,
  Compact: 9,
  GrantLease: 12,
  EndLease: 13,
  AdvanceClock: 14,
  CreateToken: 20,
  RevokeToken: 21,
  OpenOwnedSession: 22,
  GuardedTxn: 10,
  NestedTxn: 23,
  MarkLeases: 24,
  DeclareIndex: 25,
  DropIndex: 26,
  AdvanceIndex: 27
}

const count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0))

/**
 * The outcome of an applied command. `revision` is the store's revision right after it. `DeletedFirst` means that a
 * range delete has reached its limit and left entries in the range. `Deleted` has `previous` if the delete asked for
 * the entry; null if there was none.
 *
 * `CompareFailed` and `TooManyEntries` are refusals: nothing was changed and no revision was used. The `limit` of a
 * `TooManyEntries` is `maxTxnBytes` for a txn that would return more than that. `LeaseNotFound`, `LeaseExists`,
 * `TxnRefused`, `Compacted` and `Future` are refusals too, the last two for a `Compact` or a txn that names a revision
 * which is already dropped or does not exist yet, and so are the three for commands of a session. `SessionExpired`: the
 * session is not open or no longer remembers the sequence, so an earlier copy of the command may have been executed.
 * `SequenceReused`: the sequence belongs to another command. `Sealed`: the sequence was sealed before any copy was
 * executed. A copy of an executed command gets the first outcome again.
 */
export const Outcome = Schema.TaggedUnion({
  Done: { revision: Revision },
  Put: { revision: Revision, created: Schema.Boolean, previous: Schema.NullOr(Entry) },
  Deleted: { revision: Revision, deleted: count, previous: Schema.optionalKey(Schema.NullOr(Entry)) },
  DeletedFirst: { revision: Revision, deleted: count },
  CompareFailed: { revision: Revision, current: Schema.NullOr(Entry) },
  TooManyEntries: { revision: Revision, limit: count },
  /** `deleted` counts all entries that the branch has deleted, and those that its claim has returned. */
  TxnDone: {
    revision: Revision,
    succeeded: Schema.Boolean,
    deleted: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: maxTxnEntries }))
  },
  /** A txn has a `set` that cannot be done: the one at this place of the branch, counted from 0. */
  TxnRefused: {
    revision: Revision,
    succeeded: Schema.Boolean,
    place: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: maxWideTxnOperations - 1 })),
    flaw: SetFlaw
  },
  SessionOpened: { revision: Revision, session: SessionId },
  SessionExpired: { revision: Revision },
  SequenceReused: { revision: Revision },
  Sealed: { revision: Revision },
  Compacted: { revision: Revision, compactRevision: Revision },
  Future: { revision: Revision },
  LeaseNotFound: { revision: Revision },
  LeaseExists: { revision: Revision },
  /** A refusal by the indexes. `index` is the id modulo `indexNumbers`, or 0 if no single index is the cause. */
  IndexRefused: {
    revision: Revision,
    index: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: indexNumbers - 1 })),
    flaw: IndexFlaw
  }
})
export type Outcome = typeof Outcome.Type

/** The names of the formats: `DeletedEntry` is that of a `Deleted` with `previous`. */
export type FormatName = Outcome["_tag"] | "DeletedEntry"

/** The format of an outcome. Numbers are never reused. */
export interface OutcomeFormat {
  /** Its number in the reply to a forwarded write. */
  readonly reply: number
  /** Its number in the rows of a session, from which later copies of the write are answered. */
  readonly row: number
  readonly holds: "revision" | "number" | "entry"
}

export const outcomeFormat: Readonly<Record<FormatName, OutcomeFormat>> = {
  Done: { reply: 3, row: 1, holds: "revision" },
  Put: { reply: 4, row: 3, holds: "entry" },
  Deleted: { reply: 5, row: 4, holds: "number" },
  DeletedFirst: { reply: 13, row: 9, holds: "number" },
  CompareFailed: { reply: 6, row: 5, holds: "entry" },
  TooManyEntries: { reply: 7, row: 6, holds: "number" },
  SessionOpened: { reply: 8, row: 7, holds: "number" },
  // A session never remembers the next two. If it did, later copies would find a sealed write.
  SessionExpired: { reply: 9, row: 8, holds: "revision" },
  SequenceReused: { reply: 10, row: 8, holds: "revision" },
  Sealed: { reply: 11, row: 8, holds: "revision" },
  Compacted: { reply: 14, row: 10, holds: "number" },
  Future: { reply: 15, row: 11, holds: "revision" },
  DeletedEntry: { reply: 16, row: 12, holds: "entry" },
  LeaseNotFound: { reply: 24, row: 20, holds: "revision" },
  LeaseExists: { reply: 25, row: 21, holds: "revision" },
  TxnDone: { reply: 17, row: 13, holds: "number" },
  TxnRefused: { reply: 18, row: 14, holds: "number" },
  IndexRefused: { reply: 26, row: 22, holds: "number" }
}

export const formatOf = (outcome: Outcome): OutcomeFormat =>
  outcomeFormat[outcome._tag === "Deleted" && outcome.previous !== undefined ? "DeletedEntry" : outcome._tag]

/** The row number of a `Put` that created its key. */
export const createdRow = 2

const names = Object.keys(outcomeFormat) as ReadonlyArray<FormatName>
const byReply = new Map(names.map((name) => [outcomeFormat[name].reply, name]))
const byRow = new Map<number, FormatName>([
  ...names.map((name) => [outcomeFormat[name].row, name] as const),
  [createdRow, "Put"],
  [outcomeFormat.Sealed.row, "Sealed"]
])

export const outcomeOfReply = (reply: number): FormatName | undefined => byReply.get(reply)

export const outcomeOfRow = (row: number): FormatName => byRow.get(row) ?? "Sealed"

/** The flaws of a `set` in the order of their numbers. */
const flaws = SetFlaw.literals
/** These flaws share their numbers with the index. Those of `tooDeep`, which came later, follow all of theirs. */
const indexFlaws = IndexFlaw.literals.filter((flaw) => flaw !== "tooDeep")
const firstTooDeep = indexFlaws.length * indexNumbers

/** The highest number in an outcome that packs several into it. */
export const maxNumberIn: Readonly<Partial<Record<FormatName, number>>> = {
  TxnDone: 2 * maxTxnEntries + 1,
  TxnRefused: 2 * flaws.length * maxWideTxnOperations - 1,
  IndexRefused: firstTooDeep + indexNumbers - 1
}

/**
 * The number in an outcome: of entries deleted, the limit exceeded, the session opened, or the compact revision. For a
 * txn, it is twice the number of entries deleted, or the place and flaw of a `set`, plus 1 if its guards held.
 */
export const numberIn = (outcome: Outcome): number => {
  switch (outcome._tag) {
    case "Deleted":
    case "DeletedFirst":
      return outcome.deleted
    case "TooManyEntries":
      return outcome.limit
    case "SessionOpened":
      return outcome.session
    case "Compacted":
      return outcome.compactRevision
    case "TxnDone":
      return 2 * outcome.deleted + (outcome.succeeded ? 1 : 0)
    case "TxnRefused":
      return 2 * (flaws.length * outcome.place + flaws.indexOf(outcome.flaw)) + (outcome.succeeded ? 1 : 0)
    case "IndexRefused":
      return outcome.flaw === "tooDeep"
        ? firstTooDeep + outcome.index
        : indexFlaws.length * outcome.index + indexFlaws.indexOf(outcome.flaw)
    default:
      return 0
  }
}

/** The entry in an outcome: the one that was replaced or deleted, or that did not pass a guard. */
export const entryIn = (outcome: Outcome): Entry | null => {
  switch (outcome._tag) {
    case "Put":
      return outcome.previous
    case "Deleted":
      return outcome.previous ?? null
    case "CompareFailed":
      return outcome.current
    default:
      return null
  }
}

/** Puts an outcome together. Parts that it does not hold are ignored. */
export const outcomeFrom = (
  name: FormatName,
  revision: Revision,
  number: number,
  entry: Entry | null,
  created: boolean
): Outcome => {
  switch (name) {
    case "Put":
      return { _tag: name, revision, created, previous: entry }
    case "CompareFailed":
      return { _tag: name, revision, current: entry }
    case "DeletedEntry":
      // The answer to a seal lacks the entry, but has its revision as the number.
      return entry === null && number > 0
        ? { _tag: "Deleted", revision, deleted: 1 }
        : { _tag: "Deleted", revision, deleted: entry === null ? 0 : 1, previous: entry }
    case "Deleted":
    case "DeletedFirst":
      return { _tag: name, revision, deleted: number }
    case "TooManyEntries":
      return { _tag: name, revision, limit: number }
    case "SessionOpened":
      return { _tag: name, revision, session: number as SessionId }
    case "Compacted":
      return { _tag: name, revision, compactRevision: number as Revision }
    case "TxnDone":
      return { _tag: name, revision, succeeded: number % 2 === 1, deleted: Math.floor(number / 2) }
    case "TxnRefused": {
      const rest = Math.floor(number / 2)
      const flaw = flaws[rest % flaws.length]!
      return { _tag: name, revision, succeeded: number % 2 === 1, place: Math.floor(rest / flaws.length), flaw }
    }
    case "IndexRefused": {
      if (number >= firstTooDeep) return { _tag: name, revision, index: number - firstTooDeep, flaw: "tooDeep" }
      const flaw = indexFlaws[number % indexFlaws.length]!
      return { _tag: name, revision, index: Math.floor(number / indexFlaws.length), flaw }
    }
    default:
      return { _tag: name, revision }
  }
}
