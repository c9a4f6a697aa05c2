/**
 * What a program can read, as nodes announce it when they connect and as a membership records it.
 *
 * A release that adds a format gets the next level. Two rules let a cluster be upgraded node by node:
 *
 * - Anything new in the log, such as a kind of command or a field in a record, is used only once the membership in
 *   force has its level. The leader raises the level with a config entry when every member has announced it
 *   (`raft/membership/Upgrade.ts`). It never falls. So every node that reads such an entry knows it.
 * - A new kind of message to a peer is sent under the same condition, or if that peer has announced its level. An older
 *   program closes the connection when it receives an unknown message.
 *
 * A node that lacks the level of the membership refuses to take part, and reports that its program is too old.
 *
 * The bits are older than the levels. Every supported peer has them all, so only `LogRules.ts` asks for one. They are
 * still announced and stored, because nodes of 0.9.0 check them.
 */

/** The bit of each feature. Numbers are never reused. */
export const feature = {
  /** Sessions: their commands, and session and sequence in the records of writes. */
  sessions: 1,
  /** Snapshots over the wire, for followers behind a compacted log. */
  snapshots: 2,
  /** Digests of the applied state, compared between replicas. */
  digests: 4,
  /** Administrative requests beyond `Join`, `AddMember` and `Transfer`. */
  administration: 8,
  /** Asking the leader about forwarded writes that have no answer yet. */
  inquiries: 16,
  /** Leaders send their view of the cluster to members that ask (`Report`). */
  reports: 32,
  /** Copies of a command are answered from any event of a revision, not only from its first one. */
  answers: 64,
  /** Range deletes with a limit: their command, and the outcome for a range that has more entries. */
  limitedDeletes: 128,
  /** The readable past: the entries that events replaced, and the commands and outcomes that need them. */
  past: 256,
  /** Transactions with guards and two branches: their command and its outcome. */
  txn: 512,
  /** Leases and times to live: their commands, tables and outcomes, and the store's clock in appends. */
  leases: 1024,
  /** Followers can ask to be told of commits at once, for their watches. */
  watches: 2048,
  /** Access tokens and the owners of sessions: their commands and tables. */
  tokens: 4096,
  /** Forwarded writes name the span that they belong to (`trace` in `ForwardRequest`). */
  traces: 8192,
  /** Entries hold their time to live, in rows, events, snapshots and replies (`formats/EntryEnd.ts`). */
  entryTtls: 16384,
  /** The record of a txn has the sizes of its reads of the past, which count against its limits when it is applied. */
  measuredTxns: 32_768,
  /** Copies of a command are also answered from the past, after the event that set their entry was cut. */
  pastAnswers: 65_536,
  /** A new session replaces one of the credential that has the most, not the least recently used one of all. */
  sessionShares: 131_072,
  /** A grant is refused if the cluster has too many leases, or the credential has its share of them. */
  leaseLimit: 262_144,
  /** The leader keeps a number of voters (`upkeep` in a membership), and members say when they close (`leaving`). */
  upkeep: 524_288,
  /** A txn can grant a lease (`grant` in its record). */
  txnGrants: 1_048_576,
  /** A follower takes a larger window of a snapshot's pieces (`raft/rules/SnapshotWindow.ts`). */
  wideSnapshots: 2_097_152,
  /** Followers tell their disk space (`space` in `LinkReport`), and the leader acts on it (`raft/space`). */
  space: 4_194_304,
  /** Members tell their `zone` and that they are `ephemeral`; leaders keep `zones`, and send `LeavingReply`. */
  placement: 8_388_608,
  /** A set in a txn can add to a counter (`increment`). */
  counters: 16_777_216,
  /** Txns with nested txns, and with guards over ranges: their command. */
  nestedTxns: 33_554_432,
  /** Replicas found a cluster at a revision from the clock (`origin` in a membership). */
  origin: 67_108_864,
  /** The membership has a level. Without this bit, that is 0. */
  level: 134_217_728
} as const

/** The features of this program. */
export const ownFeatures: number = Object.values(feature).reduce((all, bit) => all | bit, 0)

/** The lowest supported level. Peers below it are refused, and a cluster below it is raised to it before it serves. */
export const floorLevel = 5

/** The first release of each level from `floorLevel` on. Add one to begin a new level. */
const firstReleases: ReadonlyArray<string> = ["0.9.0", "0.10.0"]

/** The level of this program. */
export const ownLevel: number = floorLevel + firstReleases.length - 1

/** The oldest supported release that can run a cluster of this level. */
export const firstReleaseOf = (level: number): string => firstReleases[Math.max(0, level - floorLevel)]!

/** The release that began `floorLevel`. */
export const floorRelease: string = firstReleaseOf(floorLevel)

/** Why a peer below `floorLevel` is refused, and the two ways to upgrade it. */
export const belowFloorRefusal: string = `it runs a version before ${floorRelease}, which cannot share a cluster ` +
  `with this one. Upgrade all members to ${floorRelease} first, or stop all and start them with this version`

/** The names of the bits of `needed` that `known` lacks. A bit that this program does not know has a number instead. */
export const missingFeatures = (needed: number, known: number): ReadonlyArray<string> => {
  const missing = needed & ~known
  const named = Object.entries(feature).filter(([, bit]) => (missing & bit) !== 0).map(([name]) => name)
  const unnamed = missing & ~ownFeatures
  return unnamed === 0 ? named : [...named, `0x${unnamed.toString(16)}`]
}

/** Why this program must not take part in a cluster that uses these features; null if it may. */
export const flawOfFeatures = (needed: number, level = 1, knownLevel: number = ownLevel): string | null => {
  const missing = [...missingFeatures(needed, ownFeatures), ...(level > knownLevel ? [`level ${level}`] : [])]
  return missing.length === 0
    ? null
    : `this version of distkv is too old for its cluster, which uses features it does not support (${
      missing.join(", ")
    }): start this node with the version that the other members run. Its data is unchanged`
}
