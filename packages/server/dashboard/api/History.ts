/**
 * The history of a key, newest first. Each version is read at the revision before the next one. If the key did not
 * exist then, only a watch can find its deletion.
 */
import { entryAt } from "./Entries.ts"
import { hasCode } from "./Http.ts"
import { type Change, changesOf, watch } from "./Watch.ts"

const pageChanges = 10

export interface HistoryPage {
  readonly changes: ReadonlyArray<Change>
  /** The revision from which to go further back, or why there is nothing older. */
  readonly next: number | "complete" | "compacted"
}

const lastBetween = async (key: string, from: number, to: number, signal: AbortSignal): Promise<Change | undefined> => {
  let last: Change | undefined
  for await (const message of watch({ key, sinceRevision: from, progress: "20ms" }, signal)) {
    last = changesOf(message).findLast(({ revision }) => revision <= to) ?? last
    if (message.type !== "started" && Number(message.revision) >= to) break
  }
  return last
}

/** The last change up to a revision. The search widens step by step, since a watch sends every value that it passes. */
const lastUpTo = async (
  key: string,
  revision: number,
  signal: AbortSignal
): Promise<Change | "complete" | "compacted"> => {
  let oldest = 1
  for (let to = revision, width = 64; to >= oldest;) {
    const from = Math.max(oldest, to - width)
    try {
      const found = await lastBetween(key, from, to, signal)
      if (found !== undefined) return found
      to = from - 1
      width *= 8
    } catch (error) {
      if (!hasCode(error, "Compacted")) throw error
      oldest = Math.max(from, Number(error.problem["compactRevision"])) + 1
    }
  }
  return oldest === 1 ? "complete" : "compacted"
}

/** The changes up to a revision. A page ends at the key's creation, because looking beyond it is more expensive. */
export const historyOf = async (key: string, revision: number, signal: AbortSignal): Promise<HistoryPage> => {
  const changes: Array<Change> = []
  try {
    for (let at = revision; at > 0;) {
      if (changes.length === pageChanges || changes.at(-1)?.entry?.version === 1) return { changes, next: at }
      const entry = await entryAt(key, at, signal)
      const change = entry === null
        ? await lastUpTo(key, at, signal)
        : { revision: Number(entry.modRevision), type: "put" as const, key, entry }
      if (typeof change === "string") return { changes, next: change }
      changes.push(change)
      at = change.revision - 1
    }
    return { changes, next: "complete" }
  } catch (error) {
    if (hasCode(error, "Compacted")) return { changes, next: "compacted" }
    throw error
  }
}
