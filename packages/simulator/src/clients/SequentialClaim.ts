/** The claim of jobs in the simplest form, written independently of the production rule, and without its bounds. */
import type { JobClaim } from "@distkv/core/internal/simulator"
import { byBytes, type StoredEntry } from "./StoredEntries.ts"

type Entries = ReadonlyMap<string, StoredEntry>

const rewrite = (text: string, isSole: boolean): { readonly value: string; readonly isSuspect: boolean } => {
  const job = JSON.parse(text)
  if (job.claimed) {
    const ranAlone = job.losses > 0 || job.sole
    if (ranAlone || job.lostOnce) job.losses = (job.losses ?? 0) + 1
    if (!ranAlone) Object.assign(job, { attempts: job.attempts - 1, excused: (job.excused ?? 0) + 1 })
    job.lostOnce = true
  }
  const next = { ...job, attempts: job.attempts + 1, claimed: true, sole: isSole || undefined }
  const fields = ["attempts", "bytes", "cause", "claimed", "excused", "losses", "lostOnce", "sole"]
  return { value: JSON.stringify(next, fields), isSuspect: job.losses === 1 || job.losses === 2 }
}

/** The entries that a claim sets, given the store before its txn and after the other operations of that. */
export const listClaimSets = (
  { after, claimant, lease, limit, maxRunning, now, queue, sole, suspects }: JobClaim,
  before: Entries,
  entries: Entries
): ReadonlyArray<{ readonly key: string; readonly value: string; readonly isLeased: boolean }> => {
  if (lease === null || entries.has(`${queue}/paused`)) return []
  const list = (prefix: string) => [...entries.keys()].filter((key) => key.startsWith(prefix)).sort(byBytes)
  const room = maxRunning === 0 ? limit : Math.min(limit, maxRunning - list(`${queue}/claim/`).length)
  const sets = []
  for (const prefix of ["1", "2", "0", "4", "5"].map((digit) => `${queue}/ready/${digit}`)) {
    const cursor = after.find((key) => key.startsWith(prefix)) ?? ""
    for (const key of list(prefix).filter((key) => byBytes(key, cursor) > 0)) {
      const [due, , id] = key.slice(prefix.length).split("/")
      const claim = `${queue}/claim/${id}`
      if (entries.has(claim) || Number(due) > now) continue
      if (sets.length >= 2 * room || before.has(claim)) return sets
      const { isSuspect, value } = rewrite(entries.get(key)!.value, sole)
      if (isSuspect && suspects === "stop") return sets
      if (isSuspect && suspects === "skip") continue
      if (!isSuspect && suspects === "take") break
      sets.push({ key, value, isLeased: false }, { key: claim, value: claimant, isLeased: true })
    }
  }
  return sets
}
