/** Frees memory without a command: deletes expired keys, and evicts others. */
import type { Database } from "./Database.ts"
import type { Keyspace } from "./Keyspace.ts"
import type { Entry } from "./Values.ts"

const samplesPerDatabase = 16

/** The first time at which some key is expired, or `Infinity`. */
export const nextExpiry = ({ used }: Keyspace): number => {
  let first = Infinity
  for (const { table: { expiring } } of used) {
    if (expiring.size > 0) first = Math.min(first, expiring.at(0)!.deadline + 1)
  }
  return first
}

/** Returns how many keys it has deleted. */
export const deleteExpired = ({ databases }: Keyspace, limit: number): number => {
  let deleted = 0
  for (const db of databases) {
    const { expiring } = db.table
    while (deleted < limit && expiring.size > 0 && !db.has(expiring.at(0)!.key)) deleted++
  }
  return deleted
}

/** Deletes the least recently used of some random keys. Returns false if there is none. */
export const evictOne = ({ databases }: Keyspace, onlyExpiring: boolean, pick: (size: number) => number): boolean => {
  let oldest: { db: Database; entry: Entry } | undefined
  for (const db of databases) {
    const { entries, expiring } = db.table
    const { size } = onlyExpiring ? expiring : entries
    for (let i = 0; i < Math.min(size, samplesPerDatabase); i++) {
      const entry = size <= samplesPerDatabase
        ? (onlyExpiring ? expiring : entries.values).at(i)!
        : onlyExpiring
        ? expiring.pickAny(pick)
        : entries.values[pick(size)]!
      if (oldest === undefined || entry.usedAt < oldest.entry.usedAt) oldest = { db, entry }
    }
  }
  oldest?.db.change(["delete", oldest.entry.key])
  oldest?.db.notify("evicted", oldest.entry.key)
  return oldest !== undefined
}
