/**
 * The rules that changed how a log is applied, each as a question to the membership in force.
 *
 * Every cluster that serves has all of them. But a log, snapshot, backup or bucket may hold entries from before a rule.
 * Such an entry must have the effect that it had when it was acknowledged, or else replicas would differ.
 */
import { feature } from "./Features.ts"
import { levelOf, type Membership } from "./Membership.ts"

const has = ({ features = 0 }: Membership, bit: number): boolean => (features & bit) !== 0

/** True if a repeated command is answered from any event of a revision. Before, only the first event was searched. */
export const answersFromAnyEvent = (membership: Membership): boolean => has(membership, feature.answers)

/** True if the history keeps the entries that events replaced, so that earlier revisions can be read. */
export const keepsPast = (membership: Membership): boolean => has(membership, feature.past)

/** True if an entry holds its time to live, in rows, events and snapshots. Before, only the table of TTLs had it. */
export const storesTtlInEntry = (membership: Membership): boolean => has(membership, feature.entryTtls)

/** True if a repeated command is answered from the past, once the event that set its entry was cut. */
export const answersFromPast = (membership: Membership): boolean => has(membership, feature.pastAnswers)

/** True if a new session replaces one of the credential that has the most. Before, the least recently used one went. */
export const sharesSessions = (membership: Membership): boolean => has(membership, feature.sessionShares)

/** True if a grant is refused beyond the limit of leases. */
export const limitsLeases = (membership: Membership): boolean => has(membership, feature.leaseLimit)

/** True if the cluster chose its first revision from the clock in today's unit (`order/FirstRevision.ts`). */
export const knowsOrigin = (membership: Membership): boolean => has(membership, feature.origin)

/** True if the state notes the first index of each term. */
export const notesTermStarts = (membership: Membership): boolean => levelOf(membership) >= 5

/** True if only the state machine changes the keys of indexes. Before, they were ordinary keys. */
export const closesIndexKeys = (membership: Membership): boolean => levelOf(membership) >= 5

/**
 * True if an index can have defaults, nulls and an owner, the wider limits apply, and a unique index refuses a record
 * that is too deep for it. Before, such a record was stored, and was in no index.
 */
export const extendsIndexes = (membership: Membership): boolean => levelOf(membership) >= 6

/** True if the leader can delete ended keys out of their order, by naming them in an `AdvanceClock`. */
export const endsNamedKeys = (membership: Membership): boolean => levelOf(membership) >= 6

/** True if a leader may hold commits back for the bucket. A leader of 0.9.0 would not, and so break that promise. */
export const mayAwaitUploads = (membership: Membership): boolean => levelOf(membership) >= 6
